package wasm

import (
	"fmt"

	raft "raftkv/raft/api"
	guest "raftkv/sim/guest/api"
	"raftkv/sim/guest/wasm/layout"
)

// simImport returns the implementation of the named import of sim.h, or nil if there is none.
func simImport(name string) hostFunction {
	var impl func(s *moduleServer, stack []uint64)
	switch name {
	case "send":
		impl = send
	case "save_vote":
		impl = saveVote
	case "save_log":
		impl = saveLog
	case "state":
		impl = setState
	case "arm":
		impl = arm
	case "accept":
		impl = func(s *moduleServer, stack []uint64) {
			s.answer(guest.Answer{Request: stack[0], Proposed: raft.LogState{
				Index: raft.Index(stack[1]), Term: raft.Term(stack[2]),
			}})
		}
	case "refuse":
		impl = refuse
	case "read":
		impl = func(s *moduleServer, stack []uint64) {
			out := s.currentStep()
			if stack[0] <= firstRead {
				panic(breach("sim_read must be passed an ID from read_index, but got %d", stack[0]))
			}
			through := stack[0] - firstRead
			if through > out.ReadThrough { // ignore reads that are already confirmed
				out.ReadThrough = through
				out.ReadIndex = raft.Index(stack[1])
			}
		}
	case "cut_log":
		impl = func(s *moduleServer, stack []uint64) {
			s.stepForWrite().CutThrough = raft.Index(stack[0])
		}
	case "install":
		impl = install
	case "take_snapshot":
		impl = func(s *moduleServer, _ []uint64) { s.stepForChange().takesSnapshot = true }
	case "inner":
		impl = func(s *moduleServer, stack []uint64) {
			s.inner = append(s.inner, s.slice(stack[0], stack[1])...)
		}
	case "stall":
		impl = stall
	default:
		if f := sharedImport(name); f != nil {
			return f
		}
		return blackBoxImport(name)
	}

	return func(i *instance, stack []uint64) {
		if i.server == nil {
			panic(breach("sim_%s must not be called before start, as from a constructor", name))
		}
		if i.server.box != nil && name != "stall" {
			panic(breach("sim_%s belongs to the typed level of sim.h; a module that defines "+
				"sim_on_boot must use the black-box functions", name))
		}
		impl(i.server, stack)
	}
}

// read reads a struct from the module's memory.
func (i *instance) read(at uint64, into layout.Struct) {
	layout.Read(i.bytes(), 0, uint32(at), into)
}

func arm(s *moduleServer, stack []uint64) {
	timer := raft.Timer(stack[0])
	switch timer {
	case raft.ElectionTimer, raft.HeartbeatTimer, raft.MinElectionTimer:
	default:
		panic(breach("sim_arm must be passed SIM_ELECTION, SIM_HEARTBEAT, or SIM_MIN_ELECTION, "+
			"but got %d", stack[0]))
	}
	out := s.currentStep()
	out.Arm |= 1 << timer
	if timer == raft.ElectionTimer {
		out.Draw |= 1 << timer
	}
}

func install(s *moduleServer, stack []uint64) {
	out := s.stepForWrite()
	s.read(stack[0], (*layout.Snapshot)(&out.Snapshot))
	out.InstallSnapshot = true
	out.DiscardLog = uint32(stack[1]) != 0
	if s.program.threads { // the module may have reported a commit index beyond an old snapshot
		out.state.commit = out.Snapshot.Index
	}
}

// messagesMax is the maximum number of messages that a module may send in one step.
const messagesMax = 100_000

func send(s *moduleServer, stack []uint64) {
	out := s.currentStep()
	if len(out.Messages) == messagesMax {
		message := fmt.Sprintf("it does not return: it has sent %d messages", messagesMax)
		panic(moduleBug{kind: endlessStep, message: message})
	}
	out.Messages = append(out.Messages, raft.Message{})
	s.read(stack[0], (*layout.Message)(&out.Messages[len(out.Messages)-1]))
}

// stepForWrite counts a disk write and returns the step that carries it.
func (s *moduleServer) stepForWrite() *step {
	out := s.stepForChange()
	s.writes++
	out.writes = s.writes
	return out
}

func saveVote(s *moduleServer, stack []uint64) {
	out := s.stepForWrite()
	out.SaveHardState = true
	out.HardState = raft.HardState{
		CurrentTerm: raft.Term(stack[0]), VotedFor: raft.ServerID(stack[1]),
	}
}

func saveLog(s *moduleServer, stack []uint64) {
	if stack[2] > uint64(len(s.bytes())) {
		panic(breach("sim_save_log must be passed the number of entries, but got %d, more than "+
			"fit in the module's memory", stack[2]))
	}
	from := raft.Index(stack[0])
	saved := make([]raft.Entry, stack[2])
	s.read(stack[1], layout.Entries(saved))
	out := s.stepForWrite()
	switch {
	case out.SaveFrom == 0 || from <= out.SaveFrom:
		out.SaveFrom = from
		out.Entries = saved
	case from <= out.SaveFrom+raft.Index(len(out.Entries)):
		out.Entries = append(out.Entries[:from-out.SaveFrom], saved...)
	default:
		panic(breach("sim_save_log must not leave a gap, but got index %d when the log ends at "+
			"index %d", from, out.SaveFrom+raft.Index(len(out.Entries))-1))
	}
}

func setState(s *moduleServer, stack []uint64) {
	now := state{
		raft.Role(stack[0]), raft.Term(stack[1]), raft.ServerID(stack[2]), raft.Index(stack[3]),
	}
	if len(s.steps) == 0 || s.steps[len(s.steps)-1].state != now {
		s.stepForChange().state = now
	}
}

// refuse rejects a proposal, a read, or an operator request. Operator requests have the number 0.
func refuse(s *moduleServer, stack []uint64) {
	request := stack[0]
	refusal := raft.Refusal(stack[1])
	switch out := s.currentStep(); {
	case request == 0:
		out.Refusal = refusal
	case request <= firstRead:
		s.answer(guest.Answer{Request: request, Refusal: refusal})
	case request == firstRead+out.Reading:
		out.Reading = 0
		out.Refusal = refusal
	default:
		panic(breach("sim_refuse must be called for a read before its read_index call returns"))
	}
}

// answer records the module's response to a proposal.
func (s *moduleServer) answer(a guest.Answer) {
	switch {
	case a.Request > s.requests:
		panic(breach("sim_accept and sim_refuse must be passed a request from propose, but got %d "+
			"when the last request is %d", a.Request, s.requests))
	case !s.open[a.Request]:
		panic(breach("sim_accept or sim_refuse must be called only once for each request, but "+
			"request %d already has a response", a.Request))
	case a.Refusal == 0 && a.Proposed.Term == 0:
		panic(breach("sim_accept must be passed the term of the new entry, but got 0"))
	}
	delete(s.open, a.Request)
	step := s.currentStep()
	step.answers = append(step.answers, a)
}
