package lab

import (
	"slices"
	"testing"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/guest"
)

// TestCommitsWithoutALeaderAreCounted lets a leader of five reach only n2, and then only n3.
func TestCommitsWithoutALeaderAreCounted(t *testing.T) {
	r := new(Lab).Run(parse(t, "in turn", `raft = {check_quorum = false, election_timeout = "5s..6s"}
fault = [
  {at = "1s", do = "partition", groups = [["n1", "n2"], ["n3", "n4", "n5"]], for = "100ms"},
  {at = "1100ms", do = "partition", groups = [["n1", "n3"], ["n2", "n4", "n5"]], for = "1s"},
]
workload.script = [{at = "1010ms", client = "c1", put = "x", value = "1", via = "n1", expect = "ok"}]`), 1, nil)
	if got := r.jsonNumbers().LeaderlessCommits; r.Status != Pass || got != 1 {
		t.Errorf("%s with %d commits without a leader, want 1", r.Status, got)
	}
	if got := runFigure(t, "wan").jsonNumbers().LeaderlessCommits; got != 0 {
		t.Errorf("wan has %d commits without a leader, want 0", got)
	}
}

// A selfProposer proposes a command of its own instead of its first heartbeat.
type selfProposer struct{ *wrapped }

func (g selfProposer) Step(in *raft.Input, out *raft.Output) {
	if g.Role() == raft.Leader && in.Type == raft.Timeout && in.Timer == raft.HeartbeatTimer && g.LastIndex() == 1 {
		g.wrapped.Step(&raft.Input{Type: raft.Propose, Command: kv.Command{Op: kv.Noop}.Encode()}, out)
		out.Proposed = raft.LogState{}
		out.Arm = 1 << raft.HeartbeatTimer
		return
	}
	g.wrapped.Step(in, out)
}

func TestChecksThatNeedValidityAreIncomplete(t *testing.T) {
	guest.Register(guest.Protocol{Name: "self-proposer", Start: func(s *guest.Start, out *raft.Output) guest.Guest {
		return selfProposer{startWrapped(s, out).(*wrapped)}
	}})
	const text = `checks.validity = false
workload.script = [{at = "1s", client = "c1", put = "x", value = "1", expect = "ok"}]
`
	r := new(Lab).Run(parse(t, "own", text+`protocol = "self-proposer"`), 1, nil)
	want := []string{"state_machine_safety", "acknowledged", "sessions"}
	if r.Status != Pass || r.Exempt.Unmodeled != 2 || !slices.Equal(r.incomplete(), want) {
		t.Errorf("got %s (%v) with %#v and the incomplete checks %v, want a pass with 2 unmodeled and %v",
			r.Status, r.Violation, r.Exempt, r.incomplete(), want)
	}
	if status := r.statuses()["sessions"]; status != "ok" {
		t.Errorf("sessions has the status %q, want ok", status)
	}
	if r = new(Lab).Run(parse(t, "plain", text), 1, nil); r.incomplete() != nil {
		t.Errorf("without a command from the leader, got the incomplete checks %v, want none", r.incomplete())
	}
}
