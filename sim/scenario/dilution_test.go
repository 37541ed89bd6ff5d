package scenario

import "testing"

func TestDilution_IsAnErrorOnlyWithTheDefaultDuration(t *testing.T) {
	const (
		rate  = "workload.arrivals.rate = 50\n"
		crash = "fault = [{at = '1s', do = 'crash', node = 'leader', for = '1s'}]\n"
		pool  = "workload.pool = [{name = 'a', num_clients = 1, arrivals = {rate = 50}}]\n"
		p99   = "expect.max_cost.p99 = '1s'\n"
	)
	for _, test := range []struct {
		text string
		set  []string
		want int
	}{
		{rate + crash + p99, nil, 1},
		{pool + crash + p99, nil, 1},
		{rate + crash + "expect.max_cost.p50 = '1s'", nil, 1},
		{rate + crash + "expect.min_answered_ratio = 0.99", nil, 1},
		{rate + crash, []string{"expect.max_cost.p99=1s"}, 1},
		{rate + p99 + "fault = [{at = '2m', do = 'crash', node = 'n1'}]", nil, 1}, // the default grows

		{rate + crash + "expect.min_answered_ratio = 0", nil, 0},
		{rate + crash + "expect.min_answered_ratio = 1", nil, 0},
		{rate + crash + "expect.max_unavailable = '1s'", nil, 0},
		{rate + crash + p99 + "duration = '60s'", nil, 0},
		{rate + crash + p99, []string{"duration=60s"}, 0},
		{rate + crash + p99 + "workload.stop = '3s'", nil, 0},
		{rate + crash + p99 + "workload.stop = 'end'", nil, 0},
		{rate + crash + p99 + "workload.requests_per_client = 100", nil, 0},
		{rate + p99, nil, 0},
		{rate + p99 + "nemesis.every = '1s'", nil, 0},
		{crash + p99, nil, 0},
		{VersionLine() + rate + crash + p99, nil, 0},
	} {
		if got, _ := problemsOf(inputOfText(t, test.text, test.set...)); len(got) != test.want {
			t.Errorf("%s\nwith %q: got the errors %v, want %d", test.text, test.set, got, test.want)
		}
	}
}

func TestDilution_AcceptsTheDurationOfABuiltInScenario(t *testing.T) {
	set := inputOfText(t, "", "workload={arrivals={rate=50}}", "expect.max_cost.p99=1s").Set
	for name, isAccepted := range map[string]bool{"stale-leader": true, "failover": false} {
		if _, err := Find(name, set...); (err == nil) != isAccepted {
			t.Errorf("%s: got the error %v, want accepted = %v", name, err, isAccepted)
		}
	}
}
