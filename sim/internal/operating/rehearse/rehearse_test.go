package rehearse

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// rehearsed rehearses the plan in file with the given seeds and searches for remedies.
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
		func(o campaign.Options) error { return r.Run(set, o) }, r.FindRemedies,
	} {
		if err := step(campaign.Options{Workers: workers}); err != nil {
			t.Fatal(err)
		}
	}
	return r
}

func reportText(t *testing.T, r *Rehearsal) string {
	t.Helper()
	var b strings.Builder
	o := TextOptions{All: true, Reproduce: func(seeds string) string { return seeds }}
	o.Replay = func(_ uint64, set []string) string { return strings.Join(set, " ") }
	if err := r.WriteText(&b, o); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// TestMajorities checks the outages against quorum arithmetic. While one server is down, a second
// may fail only if the rest form a majority. A failure of the server that is already down is never
// an outage.
func TestMajorities(t *testing.T) {
	const slow = "\nraft = {heartbeat = \"100ms\", election_timeout = \"1s..2s\"}" // slower than the restarts
	for _, test := range []struct {
		nodes string
		spare bool
	}{{"3", false}, {"4", false}, {"5", true}, {"3" + slow, false}, {"5" + slow, true}} {
		r := rehearsed(t, "num_nodes = "+test.nodes+restarts, fmt.Sprint("1-", deeptest.Of(1, 3)), 2)
		for _, tr := range r.trials {
			isStep := tr.kind() == extraFailure && tr.step < len(r.steps)
			want := isStep && !test.spare && r.fault(tr.step).Node.Servers != r.victims[tr.victim].servers
			if tr.outage != want {
				t.Errorf("%s servers: %s: %v, want outage = %v", test.nodes, r.describe(tr), tr.outage, want)
			}
		}
	}
}

// restarts is a plan that restarts two servers in sequence.
const restarts = `
fault = [
  {at = "500ms", do = "crash", node = "n1", for = "1s", as = "first"},
  {after = "first", do = "crash", node = "n2", for = "1s"},
]`

// A finding summarizes the worst trial of one [trialKind]. Steps are counted from 1, as in the
// report.
type finding struct {
	outages []int // steps that have an outage of this kind
	step    int   // step of the worst trial; 0 for a failure without the plan
	victim  string
	outage  bool
	outcome
	remedy remedy
}

func findingOf(r *Rehearsal, k trialKind) finding {
	i := r.worstOf(k.has)
	t := r.trials[i]
	f := finding{
		step: t.step + 1, victim: r.victims[t.victim].name, outage: t.outage,
		outcome: r.worst[i], remedy: r.remedies[i],
	}
	for _, step := range r.outages(k) {
		if step != noStep && step < len(r.steps) {
			f.outages = append(f.outages, step+1)
		}
	}
	return f
}

// isAt reports whether outages occur at the given steps and no others.
func (f *finding) isAt(steps ...int) bool { return f.outage && slices.Equal(f.outages, steps) }

// seconds returns the length of the worst outage in whole seconds, or -1 if it is permanent.
func (f *finding) seconds() int {
	if f.permanent {
		return -1
	}
	return int(f.outcome.outage / vtime.Second)
}

// fixesPlan reports whether the remedy is of kind k and removes all the outages.
func (f *finding) fixesPlan(k remedyKind) bool {
	return f.remedy.kind == k && f.remedy.isPlan && f.remedy.fixesAll
}

// growsTo reports whether the remedy is a cluster of n servers.
func (f *finding) growsTo(n int) bool {
	return f.fixesPlan(remedyGrow) && f.remedy.residual.run.Cluster.Servers == n
}

// TestAnswers checks that the outages and remedies found agree with operational experience.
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
		etcd  = "\nraft = {join_as = \"voter\", join_delay = \"3s\"}"
		add   = `{at = "1s", do = "add_node", as = "a"}, {after = "a", do = "remove_node", node = "n3"}`
		slow  = "\nraft = {heartbeat = \"500ms\", election_timeout = \"5s..6s\"}"
		hasty = `{at = "1s", do = "crash", node = "n1", for = "1s", as = "a"}, ` +
			`{after = "a", do = "crash", node = "n2", for = "1s"}`
		zones = "\nregions = {n1 = \"a\", n2 = \"a\", n3 = \"a\", n4 = \"b\", n5 = \"b\"}"
	)
	for _, test := range []struct {
		name, nodes, plan string
		kind              trialKind
		ok                func(*Rehearsal, *finding) bool
	}{
		{"two servers", "2", `{at = "1s", do = "crash", node = "n1", for = "1s"}`, withoutPlan,
			func(_ *Rehearsal, f *finding) bool {
				return f.outage && f.victim == "n1" && f.permanent && f.growsTo(3)
			}},
		{"four servers", "4", `{at = "1s", do = "crash", node = "n1", for = "1s"}`, extraFailure,
			func(_ *Rehearsal, f *finding) bool { return f.isAt(1) && f.growsTo(5) }},
		{"majority in one region", "5" + zones, `{at = "1s", do = "crash", node = "n5", for = "1s"}`, withoutPlan,
			func(_ *Rehearsal, f *finding) bool { return f.outage && f.victim == "a" }},
		{"overlap with five servers", "5", late, extraFailure,
			func(_ *Rehearsal, f *finding) bool { return f.isAt(3) && f.fixesPlan(remedyWait) }},
		{"overlap with three servers", "3", late, planOnly,
			func(_ *Rehearsal, f *finding) bool { return f.isAt(3) && f.seconds() == 6 }},
		{"remove before add", "3", remove, extraFailure, func(_ *Rehearsal, f *finding) bool {
			return f.isAt(1, 2) && f.step == 1 && f.remedy.kind == remedyPostpone &&
				strings.Contains(f.remedy.advice, "2")
		}},
		{"add before remove", "3",
			`{at = "1s", do = "add_node", as = "a"}, {after = "a", do = "remove_node", node = "n1"}`, extraFailure,
			func(r *Rehearsal, f *finding) bool {
				return !f.outage && !f.permanent && f.violation == "" && f.run != nil && !findingOf(r, planOnly).outage
			}},
		{"add a voter that starts late", "3" + etcd, add, extraFailure, func(_ *Rehearsal, f *finding) bool {
			return f.isAt(1) && f.seconds() == 3 && f.remedy.kind == remedyLearner && f.remedy.fixesAll &&
				f.remedy.shortens(&f.outcome)
		}},
		{"remove before a late voter", "3" + etcd, remove, extraFailure, func(r *Rehearsal, f *finding) bool {
			return f.isAt(1, 2) && f.remedy.kind == remedyPostpone && f.remedy.fixesAll &&
				slices.Contains(r.settings(&f.remedy.residual), "raft.join_as=learner")
		}},
		{"restarts during a slow election", "3" + slow, hasty, extraFailure, func(r *Rehearsal, f *finding) bool {
			return f.growsTo(5) && !f.remedy.shortens(&f.outcome) && slices.Equal(r.hastySteps(), []int{1})
		}},
		{"replace two", "5", dead, extraFailure, func(_ *Rehearsal, f *finding) bool { return f.isAt(2, 3) }},
		{"stalled leader", "3", `{at = "1s", do = "stall_store", node = "leader", for = "2s"}`, planOnly,
			func(_ *Rehearsal, f *finding) bool { return f.step == 1 && f.remedy.kind == remedyTransfer }},
		{"stalled leader after a crash", "3", `{at = "1s", do = "crash", node = "n3", for = "500ms", as = "first"}, ` +
			`{after = "first", do = "stall_store", node = "leader", for = "2s"}`, planOnly,
			func(_ *Rehearsal, f *finding) bool { return f.step == 2 && f.remedy.kind == remedyTransfer }},
		{"restart ends the outage", "3", ended, extraFailure, func(r *Rehearsal, f *finding) bool {
			mode := failureModes[r.trials[r.worstOf(extraFailure.has)].mode]
			return f.outage && f.step == 1 && mode.do == record.PowerLoss && f.seconds() == 1
		}},
		{"restart of the wrong server", "3", gone, extraFailure, func(r *Rehearsal, f *finding) bool {
			begins, effective := r.effectOf(1)
			baseline := r.baseline(r.trials[r.worstOf(extraFailure.has)].victim)
			return begins && !effective && r.unapplied().Runs == 1 && f.outage && f.permanent &&
				0 < baseline && baseline < vtime.Second
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			file := "num_nodes = " + test.nodes + "\nfault = [" + test.plan + "]"
			r := rehearsed(t, file, "1", 2)
			f := findingOf(r, test.kind)
			answer := r.Summary()
			if !test.ok(r, &f) || !strings.Contains(answer, f.remedy.advice) {
				t.Errorf("%s\n%s\n%+v", file, answer, f)
			}
			golden.Printf(t, "%s\n\n%s", file, text.Paragraph(text.Width, answer))
		})
	}
}

// TestReplays checks that the overrides printed for each trial reproduce its run, and that the
// report is independent of the number of workers.
func TestReplays(t *testing.T) {
	const file = "num_nodes = 3" + restarts
	r := rehearsed(t, file, "5,7", 3)
	if one := rehearsed(t, file, "5,7", 1); reportText(t, one) != reportText(t, r) {
		t.Errorf("with one worker it is\n%s\nwant\n%s", reportText(t, one), reportText(t, r))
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
		if got, want := OutageOf(&result), r.worst[i].outage; got != want {
			t.Errorf("%s: again it is %v, want %v", r.describe(r.trials[i]), got, want)
		}
	}
}
