package trial

import (
	"strings"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/apps/live"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// factoryFrom is like [From] for a scenario's input.
func factoryFrom(t *testing.T, in scenario.Input) (*live.Factory, scenario.Resolved, error) {
	t.Helper()
	toml.Tolerate(&in)
	s := readInput(t, in)
	f, err := live.From(in, s)
	if err == nil {
		t.Cleanup(f.Close)
	}
	return f, s, err
}

// getAndFinish sends a get with the last client, waits for a moment, and checks that the saved
// scenario replays with the same hash and status.
func getAndFinish(t *testing.T, f *live.Factory, s scenario.Resolved) (*live.Cluster, lab.Result) {
	t.Helper()
	c := f.Start(3)
	_, err := c.Send(live.Call{}, record.ClientName(s.Cluster.Clients), `get = "own"`)
	if err == nil {
		err = c.Advance(live.Call{}, 300*vtime.Millisecond)
	}
	if err != nil && err != live.ErrFailed {
		t.Fatal(err)
	}
	r := c.Finish()
	if c.Diverged() {
		t.Error("the finished run differs from the one that the calls saw")
	}
	saved, err := scenario.Parse("saved.toml", r.Record(c.Scenario()))
	if err != nil {
		t.Fatal(err)
	}
	if again := new(lab.Lab).Run(saved, *saved.Seed, nil); again.Hash != r.Hash || again.Status != r.Status {
		t.Errorf("the replay has hash %v and status %v, want %v and %v", again.Hash, again.Status, r.Hash, r.Status)
	}
	return c, r
}

func TestFrom_BuiltInScenariosReplayOrAreRefused(t *testing.T) {
	for _, name := range scenarios.All() {
		t.Run(name, func(t *testing.T) {
			f, s, err := factoryFrom(t, named(t, name, nil))
			if err != nil {
				if !strings.Contains(err.Error(), "Run") {
					t.Errorf("the refusal has no remedy: %v", err)
				}
				isPlain := !s.Generates() && s.Cluster.Nemesis == nil && s.Cluster.ByHand.After == 0 &&
					s.Cluster.Client.Route != client.Challenge && s.Expect.Result != "fail"
				if isPlain {
					t.Errorf("it is refused without a reason: %v", err)
				}
				return
			}
			// The test's get finds no key, which a few scenarios forbid.
			isOwn := func(r *lab.Result) bool {
				return len(r.Unmet) == 1 && strings.Contains(r.Unmet[0], "request_key_missing at most 0")
			}
			if _, r := getAndFinish(t, f, s); r.Status != lab.Pass && !isOwn(&r) {
				t.Errorf("got %v %q %v, want a pass", r.Status, r.Unmet, r.Caveats)
			}
		})
	}
}

func TestFrom_CaseIsNoLongerThanItHasToBe(t *testing.T) {
	const ms = vtime.Millisecond
	const crash = `do = "crash", node = "n2", for = "500ms"`
	for _, c := range []struct {
		file        string
		least, most vtime.Duration
	}{
		{`num_nodes = 3`, 300 * ms, 301 * ms},
		{`workload.arrivals.rate = 200`, 300 * ms, 301 * ms},
		{`workload = {start = "1s", stop = "90s"}`, 300 * ms, 301 * ms},
		{`workload = {requests_per_client = 10, think_time = "100ms"}`, 300 * ms, 301 * ms},
		{`workload = {requests_per_client = 10, think_time = "100ms"}
expect.min_answered_ratio = 1.0`, 1000 * ms, 2100 * ms},
		{`duration = "2s"`, 2000 * ms, 2000 * ms},
		{`workload.script = [{at = "2s", client = "c1", get = "y", expect = "key missing"}]`, 2000 * ms, 2100 * ms},
		{`fault = [{at = "1s", ` + crash + `}]`, 1500 * ms, 1520 * ms},
		{`fault = [{at = "1s", do = "crash", node = "n2"}]`, 1000 * ms, 1020 * ms},
		{`fault = [{at = "1s..2s", ` + crash + `}]`, 1500 * ms, 2520 * ms},
		{`fault = [{at = "1s", as = "a", ` + crash + `}, {after = "a", wait = "1s", ` + crash + `}]`,
			3000 * ms, 3020 * ms},
	} {
		t.Run(c.file, func(t *testing.T) {
			f, s, err := factoryFrom(t, scenario.Input{Name: "load.toml", Data: []byte(c.file)})
			if err != nil {
				t.Fatal(err)
			}
			cluster, r := getAndFinish(t, f, s)
			if d := cluster.Scenario().Cluster.Duration; d < c.least || d > c.most || r.Status != lab.Pass {
				t.Errorf("got %v after %v, want a pass after %v to %v", r.Status, d, c.least, c.most)
			}
		})
	}
}

// A case with expectations lasts until its last fault has had its effect, and a short one does not
// end before the first election.
func TestFrom_ExpectationsGetTheVerdictOfTheScenario(t *testing.T) {
	const leader = `{at = "1s", do = "isolate", node = "leader"}`
	for file, want := range map[string]lab.Status{
		"fault = [" + leader + "]\nexpect.max_unavailable = '50ms'":      lab.Unmet,
		"fault = [" + leader + "]\nexpect.min_leaders = 2":               lab.Pass,
		"workload.arrivals.rate = 200\nexpect.min_answered_ratio = 0.99": lab.Pass,
		"fault = [{at = '1s', do = 'crash', nodes = ['n1', 'n2', 'n3']}]\n" +
			"expect.max_unavailable = '2s'": lab.Unmet,
	} {
		f, _, err := factoryFrom(t, scenario.Input{Name: "load.toml", Data: []byte(file)})
		if err != nil {
			t.Fatal(err)
		}
		if r := f.Start(1).Finish(); r.Status != want {
			t.Errorf("%s: got %v %q, want %v", file, r.Status, r.Unmet, want)
		}
	}
}
