package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A script builds a sequence of records for a test. Most methods are named after what a server or
// client does, and add the corresponding records. A command is an arbitrary string; the empty
// string is a no-op.
type script struct {
	records []record.Record
	terms   [raft.MaxServers + 1]raft.Term
	disks   [raft.MaxServers + 1]syncReport
	waited  vtime.Duration
	members raft.Membership // initial configuration: the servers that start before any other record
}

const (
	n1 raft.ServerID = iota + 1
	n2
	n3
	n4
	n5
)

func build(steps func(*script)) []record.Record {
	var s script
	steps(&s)
	return s.records
}

func (s *script) add(r record.Record) {
	if r.Server != raft.None && r.Term == 0 {
		r.Term = s.terms[r.Server]
	}
	s.put(r)
}

// put adds r with the next event number and time. Unlike add, it does not fill in the term.
func (s *script) put(r record.Record) {
	number := len(s.records) + 1
	r.Event = uint64(number)
	r.At = (vtime.Time(number) * vtime.Time(vtime.Millisecond)).Add(s.waited)
	if r.Kind == record.Started && s.members.Voters.Len() == len(s.records) {
		r.Event = firstEvent
		s.members.Voters = s.members.Voters.With(r.Server)
	}
	s.records = append(s.records, r)
}

func entryRecord(
	kind record.Kind, id raft.ServerID, index raft.Index, term raft.Term, command string,
) record.Record {
	r := record.Record{
		Kind: kind, Server: id, Index: index, EntryTerm: term,
		Entry: raft.NoOp, Digest: record.Digest(command),
	}
	if command != "" {
		r.Entry = raft.Command
	}
	return r
}

func (s *script) starts(ids ...raft.ServerID) {
	for _, id := range ids {
		s.add(record.Record{Kind: record.Started, Server: id})
	}
}

// acceptsRead makes a server accept a read that bypasses the log.
func (s *script) acceptsRead(id raft.ServerID, client, number uint32) {
	s.add(record.Record{
		Kind: record.TakenToRead, Server: id, Client: client, Operation: number,
	})
}

// answersRead makes a server that has applied the log through index respond "key missing", and
// delivers the response to the client.
func (s *script) answersRead(id raft.ServerID, client, number uint32, index raft.Index) {
	for _, kind := range []record.Kind{record.Answered, record.Returned} {
		s.put(record.Record{
			Kind: kind, Server: id, Client: client, Operation: number, Index: index,
			Outcome: record.KeyMissing,
		})
	}
}

func (s *script) crashes(id raft.ServerID) {
	s.add(record.Record{Kind: record.Crashed, Server: id})
}

func (s *script) restarts(id raft.ServerID) {
	s.add(record.Record{Kind: record.Restarted, Server: id})
}

func (s *script) pauses(id raft.ServerID) {
	s.add(record.Record{Kind: record.Paused, Server: id})
}

func (s *script) recovers(id raft.ServerID, index raft.Index, term raft.Term, command string) {
	s.add(entryRecord(record.Recovered, id, index, term, command))
}

func (s *script) leads(id raft.ServerID, term raft.Term) {
	s.terms[id] = term
	s.add(record.Record{Kind: record.BecameLeader, Server: id})
}

func (s *script) follows(id raft.ServerID, term raft.Term) {
	s.terms[id] = term
	s.add(record.Record{Kind: record.BecameFollower, Server: id})
}

func (s *script) appends(id raft.ServerID, index raft.Index, term raft.Term, command string) {
	s.add(entryRecord(record.Appended, id, index, term, command))
}

// appendAll calls appends for each server.
func (s *script) appendAll(index raft.Index, term raft.Term, command string, ids ...raft.ServerID) {
	for _, id := range ids {
		s.appends(id, index, term, command)
	}
}

func (s *script) truncates(id raft.ServerID, index raft.Index) {
	s.add(record.Record{Kind: record.Truncated, Server: id, Index: index})
}

func (s *script) commits(index raft.Index, ids ...raft.ServerID) {
	for _, id := range ids {
		s.add(record.Record{Kind: record.Committed, Server: id, Index: index})
	}
}

func (s *script) applies(
	id raft.ServerID, index raft.Index, term raft.Term, command string, state uint64,
) {
	r := entryRecord(record.Applied, id, index, term, command)
	r.State = state
	s.add(r)
}

// applyAll calls applies for each server.
func (s *script) applyAll(
	index raft.Index, term raft.Term, command string, state uint64, ids ...raft.ServerID,
) {
	for _, id := range ids {
		s.applies(id, index, term, command, state)
	}
}

func (s *script) proposes(id raft.ServerID, client, operation uint32) {
	s.add(record.Record{Kind: record.Proposed, Server: id, Client: client, Operation: operation})
}

// proposesAt makes a server propose a request as the entry at index in term 1.
func (s *script) proposesAt(id raft.ServerID, client, operation uint32, index raft.Index) {
	s.add(record.Record{
		Kind: record.Proposed, Server: id, Client: client, Operation: operation,
		Index: index, EntryTerm: 1,
	})
}

func (s *script) rejectsRequest(id raft.ServerID, client, operation uint32) {
	s.add(record.Record{Kind: record.Refused, Server: id, Client: client, Operation: operation})
}

func (s *script) clientRejected(client, operation uint32) {
	s.add(record.Record{
		Kind: record.Returned, Client: client, Operation: operation, Outcome: record.Rejected,
	})
}

// clientSucceeds returns OK to a client, as the result of the given entry.
func (s *script) clientSucceeds(client, operation uint32, index raft.Index, term raft.Term, command string) {
	r := entryRecord(record.Returned, raft.None, index, term, command)
	r.Entry = 0 // a Returned record has no entry kind
	r.Client = client
	r.Operation = operation
	r.Outcome = record.OK
	s.add(r)
}

func (s *script) ends(how record.Ending, open uint32) {
	s.add(record.Record{Kind: record.Finished, Ending: how, Count: open, Text: how.String()})
}

func (s *script) settles() { s.ends(record.Settled, 0) }

func (s *script) panics(id raft.ServerID, text string) {
	s.add(record.Record{Kind: record.Panicked, Server: id, Text: text})
}

// begins makes n1 the leader of term 1, and commits and applies n1's no-op on three servers. Most
// scripts that omit messages and writes start with it.
func (s *script) begins() {
	s.starts(n1, n2, n3)
	s.leads(n1, 1)
	s.appendAll(1, 1, "", n1, n2, n3)
	s.commits(1, n1, n2, n3)
	s.applyAll(1, 1, "", 0, n1, n2, n3)
}
