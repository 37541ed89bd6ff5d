package wasm

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/guest/wasm/layout"
)

// simulator returns what a module calls to do something as a server: the imports of sim.h.
func simulator(name string) function {
	var does func(s *server, stack []uint64)
	switch name {
	case "send":
		does = send
	case "save_vote":
		does = saveVote
	case "save_log":
		does = saveLog
	case "state":
		does = become
	case "arm":
		does = arm
	case "accept":
		does = func(s *server, stack []uint64) {
			s.answer(guest.Answer{Request: stack[0], Proposed: raft.LogState{
				Index: raft.Index(stack[1]), Term: raft.Term(stack[2]),
			}})
		}
	case "refuse":
		does = refuse
	case "read":
		does = func(s *server, stack []uint64) {
			out := s.next()
			if stack[0] <= firstRead {
				panic(fmt.Sprintf("it answers read %d, and there is no such", stack[0]))
			}
			through := stack[0] - firstRead
			if through > out.ReadThrough { // else it is answered already
				out.ReadThrough, out.ReadIndex = through, raft.Index(stack[1])
			}
		}
	case "cut_log":
		does = func(s *server, stack []uint64) {
			s.write().CutThrough = raft.Index(stack[0])
		}
	case "install":
		does = install
	case "take_snapshot":
		does = func(s *server, _ []uint64) { s.nextAlone().takes = true }
	case "inner":
		does = func(s *server, stack []uint64) {
			s.inner = append(s.inner, s.part(stack[0], stack[1])...)
		}
	case "stall":
		does = hold
	default:
		return nil
	}
	return func(i *instance, stack []uint64) {
		if i.server == nil {
			panic("it does something before it has started")
		}
		does(i.server, stack)
	}
}

// read reads a struct from the module's memory.
func (i *instance) read(at uint64, into layout.Struct) {
	layout.Read(i.all(), 0, uint32(at), into)
}

func arm(s *server, stack []uint64) {
	timer := raft.Timer(stack[0])
	switch timer {
	case raft.ElectionTimer, raft.HeartbeatTimer, raft.MinElectionTimer:
	default:
		panic(fmt.Sprintf("it arms timer %d, and there is no such", stack[0]))
	}
	out := s.next()
	out.Arm |= 1 << timer
	if timer == raft.ElectionTimer {
		out.Draw |= 1 << timer
	}
}

func install(s *server, stack []uint64) {
	out := s.write()
	s.read(stack[0], (*layout.Snapshot)(&out.Snapshot))
	out.InstallSnapshot, out.DiscardLog = true, uint32(stack[1]) != 0
	if s.threads { // one may still count more as committed, if the snapshot is old
		out.state.commit = out.Snapshot.Index
	}
}

// messagesMax is how many messages a module may send in a step.
const messagesMax = 100_000

func send(s *server, stack []uint64) {
	out := s.next()
	if len(out.Messages) == messagesMax {
		message := fmt.Sprintf("it does not return: it has sent %d messages", messagesMax)
		panic(moduleBug{endlessStep, message})
	}
	out.Messages = append(out.Messages, raft.Message{})
	s.read(stack[0], (*layout.Message)(&out.Messages[len(out.Messages)-1]))
}

// write returns the step in which the module writes now.
func (s *server) write() *step {
	out := s.nextAlone()
	s.writes++
	out.writes = s.writes
	return out
}

func saveVote(s *server, stack []uint64) {
	out := s.write()
	out.SaveHardState = true
	out.HardState = raft.HardState{
		CurrentTerm: raft.Term(stack[0]), VotedFor: raft.ServerID(stack[1]),
	}
}

func saveLog(s *server, stack []uint64) {
	if stack[2] > uint64(len(s.all())) {
		panic(fmt.Sprintf("it saves %d entries, more than its memory can have", stack[2]))
	}
	from, saved := raft.Index(stack[0]), make([]raft.Entry, stack[2])
	s.read(stack[1], layout.Entries(saved))
	out := s.write()
	switch {
	case out.SaveFrom == 0 || from <= out.SaveFrom:
		out.SaveFrom, out.Entries = from, saved
	case from <= out.SaveFrom+raft.Index(len(out.Entries)):
		out.Entries = append(out.Entries[:from-out.SaveFrom], saved...)
	default:
		panic(fmt.Sprintf("it saves entries from %d on, after entry %d", from,
			out.SaveFrom+raft.Index(len(out.Entries))-1))
	}
}

func become(s *server, stack []uint64) {
	now := state{
		raft.Role(stack[0]), raft.Term(stack[1]), raft.ServerID(stack[2]), raft.Index(stack[3]),
	}
	if len(s.steps) == 0 || s.steps[len(s.steps)-1].state != now {
		s.nextAlone().state = now
	}
}

// refuse refuses what a client proposes or reads, or what an operator asks for: that has number 0.
func refuse(s *server, stack []uint64) {
	request, why := stack[0], raft.Refusal(stack[1])
	switch out := s.next(); {
	case request == 0:
		out.Refusal = why
	case request <= firstRead:
		s.answer(guest.Answer{Request: request, Refusal: why})
	case request == firstRead+out.Reading:
		out.Reading, out.Refusal = 0, why
	default:
		panic("it refuses a read, but read_index has returned")
	}
}

// answer notes what the module says to a request.
func (s *server) answer(a guest.Answer) {
	switch {
	case a.Request > s.requests:
		panic(fmt.Sprintf("it answers request %d, and has got %d", a.Request, s.requests))
	case !s.open[a.Request]:
		panic(fmt.Sprintf("it answers request %d twice", a.Request))
	case a.Refusal == 0 && a.Proposed.Term == 0:
		panic("it accepts a request as an entry without a term")
	}
	delete(s.open, a.Request)
	step := s.next()
	step.answers = append(step.answers, a)
}
