package rehearse

import (
	"strings"
	"testing"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// rehearsed returns a plan that was rehearsed with some seeds.
func rehearsed(t *testing.T, file, seeds string, workers int) *Rehearsal {
	t.Helper()
	s, err := scenario.Read(scenario.Input{Name: "plan.toml", Data: []byte(file)})
	if err != nil {
		t.Fatal(err)
	}
	r, err := New(s)
	if err != nil {
		t.Fatal(err)
	}
	set, err := campaign.ParseSeeds(seeds)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []func(campaign.Options) error{
		func(o campaign.Options) error { return r.Run(set, o) }, r.FindCures,
	} {
		if err := step(campaign.Options{Workers: workers}); err != nil {
			t.Fatal(err)
		}
	}
	return r
}

func told(t *testing.T, r *Rehearsal) string {
	t.Helper()
	var b strings.Builder
	o := TextOptions{All: true, Again: func(seeds string) string { return seeds }}
	o.Replay = func(_ uint64, set []string) string { return strings.Join(set, " ") }
	if err := r.WriteText(&b, o); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// TestMajorities: what is an outage follows from counting. While a server is down, another can fail if a majority is
// left of all; the same one can always fail.
func TestMajorities(t *testing.T) {
	const slow = "\nraft = {heartbeat = \"100ms\", election_timeout = \"1s..2s\"}" // than the restarts
	for _, test := range []struct {
		nodes string
		spare bool
	}{{"3", false}, {"4", false}, {"5", true}, {"3" + slow, false}, {"5" + slow, true}} {
		r := rehearsed(t, "num_nodes = "+test.nodes+restarts, "1-3", 2)
		for _, one := range r.trials {
			isStep := one.kind() == failure && one.step < len(r.steps)
			want := isStep && !test.spare && r.fault(one.step).Node.Servers != r.victims[one.victim].servers
			if one.outage != want {
				t.Errorf("%s servers: %s: %v, want outage = %v", test.nodes, r.describe(one), one.outage, want)
			}
		}
	}
}

// restarts are two restarts, one after the other.
const restarts = `
fault = [
  {at = "500ms", do = "crash", node = "n1", for = "1s", as = "first"},
  {after = "first", do = "crash", node = "n2", for = "1s"},
]`

// TestAnswers: what is an outage, and what helps, is what people who run clusters know.
func TestAnswers(t *testing.T) {
	const (
		late = `{at = "1s", do = "crash", node = "n1", for = "9s"}, {at = "3s", do = "transfer_leader"},` +
			`{at = "4s", do = "crash", node = "n2", for = "9s"}`
		remove = `{at = "1s", do = "remove_node", node = "n1", as = "a"}, {after = "a", do = "add_node"}`
		dead   = `{at = "1s", do = "crash", node = "n4"}, {at = "1500ms", do = "crash", node = "n5"},` +
			`{at = "2s", do = "replace_node", node = "n4"}, {at = "4s", do = "replace_node", node = "n5"}`
		ended = `{at = "1s", do = "crash", node = "n1"}, {at = "2s", do = "transfer_leader", as = "h"},` +
			`{after = "h", do = "restart", node = "n1"}`
		gone  = `{at = "1s", do = "crash", node = "n1"}, {at = "4s", do = "restart", node = "n2"}`
		zones = "\nregions = {n1 = \"a\", n2 = \"a\", n3 = \"a\", n4 = \"b\", n5 = \"b\"}"
	)
	for _, test := range []struct{ nodes, plan, want string }{
		{"2", `{at = "1s", do = "crash", node = "n1", for = "1s"}`, "With the plan or without it, if n1 loses its " +
			"machine, nobody can be answered again. What helps: have 3 servers, "},
		{"4", `{at = "1s", do = "crash", node = "n1", for = "1s"}`, "What helps: have 5 servers, "},
		{"5" + zones, `{at = "1s", do = "crash", node = "n5", for = "1s"}`, "if region a loses all its machines, "},
		{"5", late, "Step 3 is one "},
		{"5", late, "What helps: wait before each step until all servers are back and have caught up, "},
		{"3", late, "Step 3 is an outage even if nothing else fails: nobody can be answered for 6."},
		{"3", remove, "Steps 1 and 2 are one "},
		{"3", remove, "What helps at step 1: take it only after step 2, "},
		{"3", `{at = "1s", do = "add_node", as = "a"}, {after = "a", do = "remove_node", node = "n1"}`, "No step is "},
		{"5", dead, "Steps 2 and 3 are one "},
		{"3", `{at = "1s", do = "stall_store", node = "leader", for = "2s"}`, "What helps at step 1: hand over "},
		{"3", `{at = "1s", do = "crash", node = "n3", for = "500ms", as = "first"}, {after = "first", ` +
			`do = "stall_store", node = "leader", for = "2s"}`, "What helps at step 2: hand over "},
		{"3", ended, "loses its machine after step 1 has begun, nobody can be answered for 1."},
		{"3", gone, "Nothing comes of restart n2, at 4s: it finds nobody who is down (with for = "},
		{"3", gone, "nobody can be answered again. Without the plan it is 0."},
	} {
		file := "num_nodes = " + test.nodes + "\nfault = [" + test.plan + "]"
		if got := rehearsed(t, file, "1", 2).Answer(); !strings.Contains(got, test.want) {
			t.Errorf("%s\n%s\nwant in it: %s", file, got, test.want)
		}
	}
}

// TestReplays: what is printed for a cell is its run again; and any number of workers gives the same report.
func TestReplays(t *testing.T) {
	const file = "num_nodes = 3" + restarts
	r := rehearsed(t, file, "5,7", 3)
	if one := rehearsed(t, file, "5,7", 1); told(t, one) != told(t, r) {
		t.Errorf("with one worker it is\n%s\nwant\n%s", told(t, one), told(t, r))
	}
	for i := range r.worst {
		in := scenario.Input{Name: "plan.toml", Data: []byte(file)}
		for _, set := range r.settings(&r.worst[i]) {
			a, err := scenario.ParseAssignment(set, "-set")
			if err != nil {
				t.Fatal(err)
			}
			in.Set = append(in.Set, a)
		}
		s, err := scenario.Read(in)
		if err != nil {
			t.Fatal(err)
		}
		world := lab.Lab{Unread: lab.Unread{Until: r.worst[i].since}}
		result := world.Run(s.Scenario, r.worst[i].seed, nil)
		if got, want := outageOf(&result), r.worst[i].outage; got != want {
			t.Errorf("%s: again it is %v, want %v", r.describe(r.trials[i]), got, want)
		}
	}
}
