package scenario

import (
	"testing"

	"raftkv/sim/internal/testutil/golden"
)

func TestRenumbering_IsAnError(t *testing.T) {
	// c1 to c3 are in no pool, c4 and c5 in a, and c6 and c7 in b.
	const pools = "\nworkload = {stop = 'end', pool = [{name = 'a', num_clients = 2}, {name = 'b', num_clients = 2}]}"
	const crash = "fault = [{at = '1s', do = 'crash', nodes = ['n1', 'c6']}]"
	for _, test := range []struct {
		text   string
		set    []string
		errors int
	}{
		{"regions = {c4 = 'eu', c5 = 'eu'}", []string{"num_clients=5"}, 1},
		{"regions.c3 = 'us'", []string{"num_clients=2"}, 1},
		{"regions.c4 = 'eu'", []string{"num_clients=3"}, 0},
		{"regions.c5 = 'eu'\nnum_clients = 4", []string{"num_clients=4"}, 0},
		{"regions.c1 = 'us'", []string{"num_clients=5"}, 0},
		{"regions.c4 = 'eu'", []string{"num_clients=5", "regions={c6='eu'}"}, 0},
		{crash, []string{"workload.pool[0].num_clients=3"}, 1},
		{crash, []string{"workload.pool[1].num_clients=3"}, 0},
		{"fault = [{when = 'returned c4', do = 'crash', node = 'n1'}]", []string{"num_clients=4"}, 1},
	} {
		got, _ := problemsOf(inputOfText(t, test.text+pools, test.set...))
		if len(got) != test.errors {
			t.Errorf("%s with %s has the errors %v, want %d", test.text, test.set, got, test.errors)
		}
		for _, err := range got {
			golden.Printf(t, "%v", err)
		}
	}
}
