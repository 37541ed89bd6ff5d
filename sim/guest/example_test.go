package guest_test

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// solo is a protocol for a one-server cluster. The server becomes leader once its vote for itself
// is durable, and commits each entry once the entry is durable.
type solo struct {
	id     raft.ServerID
	role   raft.Role
	hard   raft.HardState
	log    []raft.Entry // log[0] is a sentinel
	commit raft.Index
}

func startSolo(s *guest.Start, out *raft.Output) guest.Guest {
	out.Arm = 1 << raft.ElectionTimer
	out.Draw = 1 << raft.ElectionTimer
	return &solo{
		id: s.ID, role: raft.Follower, hard: s.Disk.HardState, log: append([]raft.Entry{{}}, s.Disk.Entries...),
	}
}

func (a *solo) Step(in *raft.Input, out *raft.Output) {
	switch {
	case in.Type == raft.Timeout && in.Timer == raft.ElectionTimer:
		a.role = raft.Candidate
		a.hard = raft.HardState{CurrentTerm: a.hard.CurrentTerm + 1, VotedFor: a.id}
		out.SaveHardState = true
		out.HardState = a.hard
	case in.Type == raft.Propose && a.role == raft.Leader:
		a.log = append(a.log, raft.Entry{Term: a.hard.CurrentTerm, Kind: raft.Command, Command: in.Command})
		out.Proposed = a.at(len(a.log) - 1)
		out.SaveFrom = out.Proposed.Index
		out.Entries = a.log[out.Proposed.Index:]
	case in.Type == raft.Propose:
		out.Refusal = raft.NotLeader
	case in.Type == raft.Persisted:
		a.role = raft.Leader
		a.commit = in.Persistence.Index
		out.ApplyThrough = a.commit
	}
}

func (a *solo) at(i int) raft.LogState {
	return raft.LogState{Index: raft.Index(i), Term: a.log[i].Term}
}

func (a *solo) Entry(i raft.Index) raft.Entry { return a.log[i] }

func (a *solo) View() guest.View {
	return guest.View{
		Role: a.role, Leader: a.hard.VotedFor, HardState: a.hard,
		First: 1, Last: a.at(len(a.log) - 1), Commit: a.at(int(a.commit)),
		Membership: raft.Membership{Voters: raft.SetOf(a.id)},
	}
}

// This example registers a minimal protocol and runs the default workload against it.
func Example() {
	guest.Register(guest.Protocol{Name: "alone", Start: startSolo})
	s, err := scenario.Parse("example.toml", []byte("num_nodes = 1\nprotocol = \"alone\""))
	if err != nil {
		panic(err)
	}
	result := new(lab.Lab).Run(s, 42, nil)
	fmt.Println(result.Status, result.Ops.Answered(), "of", result.Ops.Total, "requests answered")
	// Output:
	// pass 15 of 15 requests answered
}
