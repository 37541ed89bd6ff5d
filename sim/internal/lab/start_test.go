package lab

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// A startingGuest acts only when it starts: it becomes a candidate in the next term, appends an
// entry, and sends a vote request.
type startingGuest struct {
	view guest.View
	log  []raft.Entry
}

func init() {
	guest.Register(guest.Protocol{Name: "acts-in-start", Start: func(s *guest.Start, out *raft.Output) guest.Guest {
		term := s.Disk.CurrentTerm + 1
		entry := raft.Entry{Term: term, Kind: raft.NoOp}
		g := &startingGuest{log: append(append([]raft.Entry{}, s.Disk.Entries...), entry)}
		g.view = guest.View{
			Role: raft.Candidate, HardState: raft.HardState{CurrentTerm: term, VotedFor: s.ID},
			First: 1, Last: raft.LogState{Index: raft.Index(len(g.log)), Term: term}, Membership: s.Founders,
		}
		out.SaveHardState = true
		out.HardState = g.view.HardState
		out.SaveFrom = g.view.Last.Index
		out.Entries = []raft.Entry{entry}
		out.Messages = append(out.Messages, raft.Message{Type: raft.RequestVote, From: s.ID, To: 3 - s.ID, Term: term})
		return g
	}})
}

func (*startingGuest) Step(*raft.Input, *raft.Output)  {}
func (g *startingGuest) View() guest.View              { return g.view }
func (g *startingGuest) Entry(i raft.Index) raft.Entry { return g.log[i-1] }

// TestGuest_OutputOfStartTakesEffect checks that a guest's writes, messages, and state take effect
// at its first start and at each restart.
func TestGuest_OutputOfStartTakesEffect(t *testing.T) {
	s, err := scenario.Parse("start.toml", []byte(`protocol = "acts-in-start"
num_nodes = 2
num_clients = 0
duration = "3s"
fault = [
  {at = "1s", do = "crash", node = "n1", for = "100ms"},
  {at = "2s", do = "crash", node = "n1", for = "100ms"},
]`))
	if err != nil {
		t.Fatal(err)
	}
	counts := map[record.Kind]int{}
	var restarted record.Record
	r := new(Lab).Run(s, 1, func(r *record.Record) {
		if r.Server == 1 {
			counts[r.Kind]++
		}
		if r.Kind == record.Restarted {
			restarted = *r
		}
	})
	for _, kind := range []record.Kind{
		record.BecameCandidate, record.Appended, record.Persisted, record.Held, record.Delivered,
	} {
		if counts[kind] != 3 {
			t.Errorf("n1 has %d %v records, want 3", counts[kind], kind)
		}
	}
	if restarted.Term != 2 || restarted.Index != 2 || counts[record.Recovered] != 1+2 {
		t.Errorf("n1 last restarted with %+v and recovered %d entries in all, want term 2, index 2, and 3",
			restarted, counts[record.Recovered])
	}
	for _, v := range r.Violations {
		if v.Record != record.Finished { // the guest never elects a leader
			t.Errorf("violation: %+v", v)
		}
	}
}
