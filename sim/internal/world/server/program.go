package server

import (
	"slices"
	"strings"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// What guests need besides that are programs of their own: see [guest.Program].

// WakeTimer runs until such a guest has something to do by itself. It leaves no record: what the
// guest does then has its own.
const WakeTimer = raft.TimerCount

// planWake arms the timer for when the program wants to run again.
func (s *Server) planWake() {
	if s.program == nil {
		return
	}
	s.timers.wakeAt(s.program.Wake(), s.recorder.Now())
}

// stepOn gives the program a step in which nothing has happened to it.
func (s *Server) stepOn() {
	s.in.Type = 0
	s.step()
}

// Statement is one that a thread of the program is about to run.
type Statement = guest.Statement

// HeldBy has the threads of the program ask s from its next start on where they stall; nil for
// nowhere.
func (s *Server) HeldBy(stalls guest.Stalls) { s.stalls = stalls }

// ByClock returns by how much the server's clock goes on in a span of time.
func (s *Server) ByClock(span vtime.Duration) vtime.Duration { return s.timers.clock.shown(span) }

// recordPrinted records the lines that the program has printed in its last step.
func (s *Server) recordPrinted() {
	if s.program == nil {
		return
	}
	for line := range strings.Lines(s.program.Printed()) {
		s.emit(record.Record{Kind: record.Printed, Text: strings.TrimRight(line, "\r\n")})
	}
}

func (s *Server) hasMore() bool { return s.program != nil && s.program.HasMore() }

// ask keeps a request until the program answers it.
func (s *Server) ask(r Request) {
	s.asked = append(s.asked, r)
	s.step()
}

// appliedMax is how many entries a program may apply before it says whose they were.
const appliedMax = 1024

// applied is an applied entry, and what came of it.
type applied struct {
	raft.LogState
	result kv.Result
}

// heed handles what the last output of the program says to requests, and whether it wants a
// snapshot.
func (s *Server) heed() {
	if p, decides := s.program.(guest.Snapshotter); decides && p.TakesSnapshot() {
		s.snapshot.due = s.through
	}
	for _, a := range s.program.Answers() {
		r := s.asked[a.Request-1]
		switch at := s.resultOf(a.Proposed); {
		case a.Refusal != 0:
			s.late = append(s.late, s.refusal(r, a.Refusal))
		case at != nil:
			s.recordProposed(&r, a.Proposed)
			s.late = append(s.late, answerTo(r, a.Proposed, at.result))
		default:
			s.recordProposed(&r, a.Proposed)
			s.waiting = append(s.waiting, Proposal{Request: r, Position: a.Proposed})
		}
	}
}

// noteResult keeps what came of an entry, since its program may not have said yet whose it is.
func (s *Server) noteResult(entry raft.LogState, result kv.Result) {
	if len(s.results) == appliedMax {
		s.results = slices.Delete(s.results, 0, appliedMax/2)
	}
	s.results = append(s.results, applied{entry, result})
}

func (s *Server) resultOf(entry raft.LogState) *applied {
	for i := len(s.results) - 1; i >= 0; i-- {
		if s.results[i].LogState == entry {
			return &s.results[i]
		}
	}
	return nil
}

// decidesSnapshots reports whether the program says when a snapshot is due.
func (s *Server) decidesSnapshots() bool {
	_, decides := s.program.(guest.Snapshotter)
	return decides
}

// unwritten returns how many of the program's writes the disk lacks. A snapshot is the server's.
func (s *Server) unwritten(stable uint64) uint64 {
	count := s.disk.Issued() - stable
	if s.snapshot.write > stable {
		count--
	}
	return count
}

// EndProgram ends the program, if the guest is one, with the server or the run. What the server
// shows stays.
func (s *Server) EndProgram() {
	if s.program != nil {
		s.program.Close()
	}
	s.program, s.asked, s.late, s.results = nil, s.asked[:0], s.late[:0], s.results[:0]
}
