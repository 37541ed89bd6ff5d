//go:build wasip1

package main

import (
	"errors"
	"io"
	"time"

	"github.com/hashicorp/raft"

	core "raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/guest/wasm/server"
)

// transport implements raft.Transport on the simulated network, which may drop, delay, and
// duplicate messages. Like the library's own transport, it passes heartbeats to a separate handler
// so that they do not wait for disk writes.
//
// The translation of messages is lossless. Message.Number matches a response to its request, and
// Message.Round carries values that have no field of their own.
type transport struct {
	id              core.ServerID
	timeout         time.Duration
	snapshotTimeout time.Duration // the timeout for InstallSnapshot
	consumer        chan raft.RPC
	heartbeat       func(raft.RPC)
	last            uint64
	calls           map[uint64]chan *core.Message
	requests        map[requestID]*request
	matched         map[core.ServerID]core.Term // term of each server's last acknowledged entry

	// The leader that the server last heard from, and that leader's term.
	leader     core.ServerID
	leaderTerm core.Term
}

// rpcTimeoutFactor is the RPC timeout as a multiple of the heartbeat timeout. Typical deployments
// use 10s and 1s.
const rpcTimeoutFactor = 10

// newTransport returns a server's transport. If the network does not retransmit lost messages as
// TCP does, RPCs time out sooner. Otherwise one lost message would silence the leader for the whole
// RPC timeout.
func newTransport(s *guest.Start, config *raft.Config) *transport {
	t := &transport{
		id: s.ID, timeout: config.HeartbeatTimeout,
		snapshotTimeout: rpcTimeoutFactor * config.HeartbeatTimeout,
		consumer:        make(chan raft.RPC),
		last:            uint64(time.Now().UnixNano()), // do not reuse numbers from before a crash
		calls:           map[uint64]chan *core.Message{}, requests: map[requestID]*request{},
		matched: map[core.ServerID]core.Term{},
	}
	if s.Retransmit != 0 {
		t.timeout = t.snapshotTimeout
	}
	return t
}

// leaderOf returns the leader of a term, or None if the server has not heard from it.
func (t *transport) leaderOf(term core.Term) core.ServerID {
	if t.leaderTerm != term {
		return core.None
	}
	return t.leader
}

func (t *transport) send(to core.ServerID, m *core.Message) {
	m.From = t.id
	m.To = to
	server.Send(m)
}

// startCall sends a request and returns its number and the channel for its response.
func (t *transport) startCall(
	to raft.ServerID, m *core.Message,
) (number uint64, ch chan *core.Message) {
	t.last++
	m.Number = t.last
	ch = make(chan *core.Message, 1)
	t.calls[m.Number] = ch
	t.send(idOf(to), m)
	return m.Number, ch
}

// await waits for the response to a request.
func (t *transport) await(
	number uint64, ch chan *core.Message, timeout time.Duration,
) (*core.Message, error) {
	defer delete(t.calls, number)
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case m := <-ch:
		return m, nil
	case <-timer.C:
		return nil, errors.New("no answer")
	}
}

// roundTrip sends a request and waits for the response.
func (t *transport) roundTrip(to raft.ServerID, m *core.Message) (*core.Message, error) {
	number, ch := t.startCall(to, m)
	return t.await(number, ch, t.timeout)
}

func (t *transport) Consumer() <-chan raft.RPC { return t.consumer }
func (t *transport) LocalAddr() raft.ServerAddress {
	return raft.ServerAddress(nameOf(t.id))
}
func (t *transport) SetHeartbeatHandler(handler func(raft.RPC)) { t.heartbeat = handler }

func (t *transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }

func (t *transport) DecodePeer(b []byte) raft.ServerAddress { return raft.ServerAddress(b) }

func (t *transport) AppendEntries(
	to raft.ServerID, _ raft.ServerAddress, a *raft.AppendEntriesRequest,
	response *raft.AppendEntriesResponse,
) error {
	got, err := t.roundTrip(to, appendEntries(a))
	if err == nil {
		decodeAppendResponse(got, response)
	}
	return err
}

func appendEntries(a *raft.AppendEntriesRequest) *core.Message {
	m := &core.Message{
		Type: core.AppendEntries, Term: termFrom(a.Term),
		LeaderCommit: indexFrom(a.LeaderCommitIndex),
		PrevLogIndex: indexFrom(a.PrevLogEntry), PrevLogTerm: termFrom(a.PrevLogTerm),
		Entries: entriesFrom(a.Entries),
	}
	switch {
	case a.PrevLogEntry != 0:
	case len(a.Entries) == 0 && a.LeaderCommitIndex == 0:
		m.Round = isHeartbeat
	default:
		m.Round = hasBootstrap
	}
	return m
}

// decodeAppendResponse decodes the response to AppendEntries.
func decodeAppendResponse(m *core.Message, into *raft.AppendEntriesResponse) {
	into.RPCHeader = headerOf(m.From)
	into.Term = termTo(m.Term)
	into.Success = m.Success
	into.LastLog = m.Round >> 1
	into.NoRetryBackoff = m.Round&noBackoff != 0
}

func (t *transport) RequestVote(
	to raft.ServerID, _ raft.ServerAddress, r *raft.RequestVoteRequest,
	response *raft.RequestVoteResponse,
) error {
	got, err := t.roundTrip(to, &core.Message{
		Type: core.RequestVote, Term: termFrom(r.Term), Transfer: r.LeadershipTransfer,
		LastLogIndex: indexFrom(r.LastLogIndex), LastLogTerm: termFrom(r.LastLogTerm),
	})
	if err == nil {
		response.RPCHeader = headerOf(got.From)
		response.Term = got.Round
		response.Granted = got.VoteGranted
	}
	return err
}

func (t *transport) RequestPreVote(
	to raft.ServerID, _ raft.ServerAddress, r *raft.RequestPreVoteRequest,
	response *raft.RequestPreVoteResponse,
) error {
	got, err := t.roundTrip(to, &core.Message{
		Type: core.PreVote, Term: termFrom(r.Term),
		LastLogIndex: indexFrom(r.LastLogIndex), LastLogTerm: termFrom(r.LastLogTerm),
	})
	if err == nil {
		response.RPCHeader = headerOf(got.From)
		response.Term = got.Round
		response.Granted = got.VoteGranted
	}
	return err
}

func (t *transport) InstallSnapshot(
	to raft.ServerID, _ raft.ServerAddress, r *raft.InstallSnapshotRequest,
	response *raft.InstallSnapshotResponse, from io.Reader,
) error {
	data, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	number, ch := t.startCall(to, &core.Message{
		Type: core.InstallSnapshot, Term: termFrom(r.Term), Data: string(data), Done: true,
		LastIncluded: core.LogState{
			Index: indexFrom(r.LastLogIndex), Term: termFrom(r.LastLogTerm),
		},
		Membership: membershipFrom(raft.DecodeConfiguration(r.Configuration)),
		Round:      r.ConfigurationIndex,
	})
	got, err := t.await(number, ch, t.snapshotTimeout)
	if err == nil {
		response.RPCHeader = headerOf(got.From)
		response.Term = termTo(got.Term)
		response.Success = got.Done
	}
	return err
}

func (t *transport) TimeoutNow(
	to raft.ServerID, _ raft.ServerAddress, _ *raft.TimeoutNowRequest, _ *raft.TimeoutNowResponse,
) error {
	t.last++
	t.send(idOf(to), &core.Message{
		Type: core.TimeoutNow, Number: t.last, Term: termFrom(self.raft.CurrentTerm()),
	})
	return nil
}
