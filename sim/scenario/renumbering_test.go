package scenario

import (
	"testing"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/testutil/golden"
)

func TestWarningsOfRenumbering(t *testing.T) {
	// c1 to c3 are in no pool, c4 and c5 in a, and c6 and c7 in b.
	const pools = "\nworkload = {stop = 'end', pool = [{name = 'a', num_clients = 2}, {name = 'b', num_clients = 2}]}"
	const crash = "fault = [{at = '1s', do = 'crash', nodes = ['n1', 'c6']}]"
	for _, test := range []struct {
		text     string
		set      []string
		warnings int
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
		in := Input{Name: "load.toml", Data: []byte(test.text + pools)}
		for _, one := range test.set {
			a, err := ParseAssignment(one, "-set")
			if err != nil {
				t.Fatal(err)
			}
			in.Set = append(in.Set, a)
		}
		s, err := Read(in)
		if err != nil {
			t.Fatal(err)
		}
		got := toml.WarningsOf(s)
		if len(got) != test.warnings {
			t.Errorf("%s with %s has the warnings %v, want %d", test.text, test.set, got, test.warnings)
		}
		for _, warning := range got {
			golden.Printf(t, "%v", warning)
		}
	}
}
