//go:build wasip1

package main

import (
	"io"
	"strings"

	"github.com/hashicorp/raft"

	core "raftkv/raft"
)

// A requestID identifies a request by its sender and sequence number.
type requestID struct {
	from   core.ServerID
	number uint64
}

// request tracks an incoming request. It may be created before the request arrives, because the
// next request in the pipeline can arrive first and must wait.
type request struct {
	arrived  bool
	answered chan struct{}
}

func (t *transport) request(c requestID) *request {
	if t.requests[c] == nil {
		t.requests[c] = &request{answered: make(chan struct{})}
	}
	return t.requests[c]
}

// Special values of Message.Round.
const (
	isHeartbeat  = 1 // request: a heartbeat, for the heartbeat handler
	hasBootstrap = 2 // request: the entries start with the bootstrap entry
	noBackoff    = 1 // response: the bit for NoRetryBackoff; the higher bits hold LastLog

	// In a request, a larger value is the number of the previous request in the pipeline.
)

func (t *transport) receive(m *core.Message) {
	switch m.Type {
	case core.RequestVoteResponse, core.PreVoteResponse, core.AppendEntriesResponse,
		core.InstallSnapshotResponse:
		t.matched[m.From] = max(t.matched[m.From], m.MatchTerm)
		if ch := t.calls[m.Number]; ch != nil {
			delete(t.calls, m.Number)
			ch <- m
		}
		return
	}
	r := t.request(requestID{m.From, m.Number})
	if r.arrived { // drop duplicates, as TCP does
		return
	}
	r.arrived = true
	if m.Type == core.AppendEntries && m.Round > hasBootstrap {
		<-t.request(requestID{m.From, m.Round}).answered
	}
	t.serve(m)
	close(r.answered)
}

// serve passes a request to the library and sends the response.
func (t *transport) serve(m *core.Message) {
	header := headerOf(m.From)
	term := termTo(m.Term)
	switch m.Type {
	case core.AppendEntries:
		t.recordLeader(m)
		t.sendAppendResponse(m, t.handle(appendRequest(m), nil))
	case core.RequestVote:
		got := t.handle(&raft.RequestVoteRequest{
			RPCHeader: header, Term: term, LeadershipTransfer: m.Transfer,
			LastLogIndex: indexTo(m.LastLogIndex), LastLogTerm: termTo(m.LastLogTerm),
		}, nil)
		if r, ok := got.(*raft.RequestVoteResponse); ok {
			t.sendVoteResponse(m, core.RequestVoteResponse, r.Term, r.Granted)
		}
	case core.PreVote:
		got := t.handle(&raft.RequestPreVoteRequest{
			RPCHeader: header, Term: term,
			LastLogIndex: indexTo(m.LastLogIndex), LastLogTerm: termTo(m.LastLogTerm),
		}, nil)
		if r, ok := got.(*raft.RequestPreVoteResponse); ok {
			t.sendVoteResponse(m, core.PreVoteResponse, r.Term, r.Granted)
		}
	case core.InstallSnapshot:
		t.recordLeader(m)
		t.sendSnapshotResponse(m, t.handle(&raft.InstallSnapshotRequest{
			RPCHeader: header, SnapshotVersion: raft.SnapshotVersionMax, Term: term,
			LastLogIndex: indexTo(m.LastIncluded.Index), LastLogTerm: termTo(m.LastIncluded.Term),
			Configuration:      raft.EncodeConfiguration(configurationTo(m.Membership)),
			ConfigurationIndex: m.Round, Size: int64(len(m.Data)),
		}, strings.NewReader(m.Data)))
	case core.TimeoutNow:
		self.forceElection(header)
	}
}

func appendRequest(m *core.Message) *raft.AppendEntriesRequest {
	r := &raft.AppendEntriesRequest{RPCHeader: headerOf(m.From), Term: termTo(m.Term)}
	if m.Round == isHeartbeat {
		return r
	}
	r.LeaderCommitIndex = indexTo(m.LeaderCommit)
	r.Entries = logsAfter(indexTo(m.PrevLogIndex), m.Entries)
	if m.Round == hasBootstrap {
		r.Entries = append([]*raft.Log{self.disk.bootstrap}, r.Entries...)
	} else {
		r.PrevLogEntry = indexTo(m.PrevLogIndex)
		r.PrevLogTerm = termTo(m.PrevLogTerm)
	}
	return r
}

// recordLeader records the sender of m as the leader of m's term, unless that term is stale.
func (t *transport) recordLeader(m *core.Message) {
	if m.Term >= t.leaderTerm {
		t.leader = m.From
		t.leaderTerm = m.Term
	}
}

// sendSnapshotResponse sends the response to InstallSnapshot.
func (t *transport) sendSnapshotResponse(m *core.Message, got any) {
	r, ok := got.(*raft.InstallSnapshotResponse)
	if !ok {
		return
	}
	response := &core.Message{
		Type: core.InstallSnapshotResponse, Number: m.Number, Term: max(1, termFrom(r.Term)),
		Done:         r.Success,
		LastIncluded: m.LastIncluded,
	}
	if r.Success {
		response.MatchIndex = m.LastIncluded.Index
		response.MatchTerm = m.LastIncluded.Term
	}
	t.send(m.From, response)
}

// sendVoteResponse sends the response to RequestVote or PreVote. The library may respond with a
// stale term, even the bootstrap term, so Message.Round carries that term unchanged. If the vote is
// granted, Message.Term is the term of the request.
func (t *transport) sendVoteResponse(
	m *core.Message, as core.MessageType, term uint64, granted bool,
) {
	response := &core.Message{
		Type: as, Number: m.Number, Term: max(1, termFrom(term)), Round: term, VoteGranted: granted,
	}
	if granted {
		response.Term = m.Term
	}
	t.send(m.From, response)
}

// sendAppendResponse sends the response to AppendEntries.
func (t *transport) sendAppendResponse(m *core.Message, got any) {
	r, ok := got.(*raft.AppendEntriesResponse)
	if !ok {
		return
	}
	response := &core.Message{
		Type: core.AppendEntriesResponse, Number: m.Number, Term: max(1, termFrom(r.Term)),
		PrevLogIndex: m.PrevLogIndex, Success: r.Success, Round: r.LastLog << 1,
	}
	if r.NoRetryBackoff {
		response.Round |= noBackoff
	}
	if r.Success {
		response.MatchIndex = m.PrevLogIndex
		response.MatchTerm = m.PrevLogTerm
		if n := len(m.Entries); n > 0 {
			response.MatchIndex += core.Index(n)
			response.MatchTerm = m.Entries[n-1].Term
		}
	} else {
		response.ConflictIndex = indexFrom(r.LastLog + 1)
	}
	t.send(m.From, response)
}

// handle passes a request to the library and returns its response, or nil if it fails.
func (t *transport) handle(command any, data io.Reader) any {
	response := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: command, Reader: data, RespChan: response}
	a, appends := command.(*raft.AppendEntriesRequest)
	if appends && a.PrevLogEntry == 0 && len(a.Entries) == 0 && t.heartbeat != nil {
		t.heartbeat(rpc)
	} else {
		t.consumer <- rpc
	}
	got := <-response
	if got.Error != nil {
		return nil
	}
	return got.Response
}
