package main

import (
	"errors"
	"io"

	"github.com/hashicorp/raft"
)

// network reports whether a request or an answer arrives. Until it returns, the message is on its
// way.
type network func(from, to raft.ServerID, message any) bool

var errLost = errors.New("the message is lost")

// wire is the library's transport, in a network that loses and delays messages.
type wire struct {
	*raft.NetworkTransport
	name    raft.ServerID
	network network
	refused chan bool // another server refuses a pre-vote, as it knows a leader
}

func (w *wire) call(to raft.ServerID, request, answer any, send func() error) error {
	if !w.network(w.name, to, request) {
		return errLost
	}
	if err := send(); err != nil {
		return err
	}
	if !w.network(to, w.name, answer) {
		return errLost
	}
	return nil
}

func (w *wire) AppendEntries(
	to raft.ServerID, at raft.ServerAddress,
	q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse,
) error {
	return w.call(to, q, a, func() error { return w.NetworkTransport.AppendEntries(to, at, q, a) })
}

func (w *wire) RequestVote(
	to raft.ServerID, at raft.ServerAddress,
	q *raft.RequestVoteRequest, a *raft.RequestVoteResponse,
) error {
	return w.call(to, q, a, func() error { return w.NetworkTransport.RequestVote(to, at, q, a) })
}

func (w *wire) RequestPreVote(
	to raft.ServerID, at raft.ServerAddress,
	q *raft.RequestPreVoteRequest, a *raft.RequestPreVoteResponse,
) error {
	err := w.call(to, q, a, func() error { return w.NetworkTransport.RequestPreVote(to, at, q, a) })
	if err == nil && !a.Granted {
		w.refused <- true
	}
	return err
}

// TimeoutNow does not wait for the answer. The leader takes that for a failure, and leads on.
func (w *wire) TimeoutNow(
	to raft.ServerID, at raft.ServerAddress, q *raft.TimeoutNowRequest, _ *raft.TimeoutNowResponse,
) error {
	a := new(raft.TimeoutNowResponse)
	go w.call(to, q, a, func() error { return w.NetworkTransport.TimeoutNow(to, at, q, a) })
	return errors.New("no answer in time")
}

func (w *wire) InstallSnapshot(
	to raft.ServerID, at raft.ServerAddress,
	q *raft.InstallSnapshotRequest, a *raft.InstallSnapshotResponse, data io.Reader,
) error {
	return w.call(to, q, a, func() error {
		return w.NetworkTransport.InstallSnapshot(to, at, q, a,
			data)
	})
}

// AppendEntriesPipeline has the library send one request after the other, so that all pass call.
func (w *wire) AppendEntriesPipeline(
	raft.ServerID, raft.ServerAddress,
) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// isHeartbeat reports whether the library handles a request beside its main goroutine.
func isHeartbeat(message any) bool {
	q, ok := message.(*raft.AppendEntriesRequest)
	return ok && q.PrevLogEntry == 0 && len(q.Entries) == 0 && q.LeaderCommitIndex == 0
}
