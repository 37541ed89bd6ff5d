package rehearse

import (
	"testing"

	"raftkv/sim/internal/vtime"
)

// TestRecommendation_KeepsItsPromise follows each kind of recommendation, rehearses the new plan, and
// compares its worst case with the promised one. Elections are slow, so a promise is far too low if
// it lets a follower fail instead of the leader.
func TestRecommendation_KeepsItsPromise(t *testing.T) {
	const (
		timers = "\nraft.heartbeat = \"200ms\"\nraft.election_timeout = \"2s..3s\"\n"
		three  = "num_nodes = 3" + timers
		five   = "num_nodes = 5" + timers
		voter  = "raft.join_as = \"voter\"\n"
		late   = "raft.join_delay = \"9s\"\n"

		rolling = `raft.graceful_shutdown = true
			fault = [{at = "4s", do = "crash", node = "n1", planned = true, for = "9s", as = "a"},
				{after = "a", wait = "2s", do = "crash", node = "n2", planned = true, for = "9s", as = "b"},
				{after = "b", wait = "2s", do = "crash", node = "n3", planned = true, for = "20s"}]`
		crash = `fault = [{at = "4s", do = "crash", node = "n1", for = "9s"}]`
		add   = `fault = [{at = "4s", do = "add_node"}]`
	)
	for _, test := range []struct {
		name           string
		remedy         remedyKind
		kind           trialKind
		plan, followed string
	}{
		{"grow", remedyGrow, extraFailure, three + rolling, five + rolling},
		{"grow without a plan", remedyGrow, withoutPlan, "num_nodes = 2" + timers + crash, three + crash},
		{"learner", remedyLearner, extraFailure, three + late + voter + add, three + late + add},
		{"wait", remedyWait, extraFailure,
			five + `fault = [{at = "4s", do = "crash", node = "n1", for = "9s"},
				{at = "8s", do = "crash", node = "n2", for = "9s"}]`,
			five + `fault = [{at = "4s", do = "crash", node = "n1", for = "9s"},
				{at = "14s", do = "crash", node = "n2", for = "9s"}]`},
		{"postpone", remedyPostpone, extraFailure,
			three + `fault = [{at = "4s", do = "remove_node", node = "n3", as = "a"}, {after = "a", do = "add_node"}]`,
			three + `fault = [{at = "4s", do = "add_node", as = "a"}, {after = "a", do = "remove_node", node = "n3"}]`},
		{"replace", remedyReplace, extraFailure,
			five + `fault = [{at = "4s", do = "crash", node = "n5"},
				{at = "8s", do = "crash", node = "n4", for = "9s"}]`,
			five + `fault = [{at = "4s", do = "crash", node = "n5"},
				{at = "8s", do = "replace_node", node = "n5", as = "a"},
				{after = "a", do = "crash", node = "n4", for = "9s"}]`},
		{"transfer", remedyTransfer, planOnly, three + crash,
			three + `fault = [{at = "4s", do = "transfer_leader", node = "follower", as = "a"},
				{after = "a", do = "crash", node = "n1", for = "9s"}]`},
	} {
		t.Run(test.name, func(t *testing.T) {
			promise := findingOf(rehearsed(t, test.plan, "1", 2), test.kind).remedy
			if promise.kind != test.remedy {
				t.Fatalf("got the advice %q of kind %d, want kind %d", promise.advice, promise.kind, test.remedy)
			}
			r := rehearsed(t, test.followed, "1", 2)
			worst := r.worstOf(func(tr trial) bool { // each new plan ends with the step that was at risk
				return test.kind.has(tr) && (promise.coversPlan() || tr.step < len(r.steps))
			})
			if r.isBad(worst) {
				t.Fatalf("the new plan still has an outage: %s", r.Summary())
			}
			// The times of the steps may differ slightly, and with them the random timeouts.
			got := r.worst[worst].outage
			want := promise.residual.outage
			if tolerance := got/10 + 10*vtime.Millisecond; max(got-want, want-got) > tolerance {
				t.Errorf("the new plan is unavailable for %v, but the recommendation promises %v", got, want)
			}
		})
	}
}
