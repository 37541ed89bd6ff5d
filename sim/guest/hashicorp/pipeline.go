//go:build wasip1

package main

import (
	"time"

	"github.com/hashicorp/raft"

	core "raftkv/raft"
)

// A pipeline is a connection on which a leader sends an AppendEntries request while it waits for
// the response to the previous one. As in the library's own transport, at most two requests are in
// flight, and the receiver handles them in order. If a response times out, the connection is broken
// and all later requests on it fail.
type pipeline struct {
	*transport
	to     raft.ServerID
	last   uint64 // the number of the last request
	sent   chan *future
	done   chan raft.AppendFuture
	closed chan struct{}
	err    error // the error that broke the connection, or nil
}

// future implements raft.AppendFuture for a pipelined request. The library inspects only the
// response.
type future struct {
	start      time.Time
	request    *raft.AppendEntriesRequest
	response   *raft.AppendEntriesResponse
	number     uint64
	responseCh chan *core.Message
	done       chan struct{}
	err        error
}

func (f *future) Start() time.Time                      { return f.start }
func (f *future) Request() *raft.AppendEntriesRequest   { return f.request }
func (f *future) Response() *raft.AppendEntriesResponse { return f.response }

func (f *future) Error() error {
	<-f.done
	return f.err
}

func (t *transport) AppendEntriesPipeline(
	to raft.ServerID, _ raft.ServerAddress,
) (raft.AppendPipeline, error) {
	p := &pipeline{
		transport: t, to: to,
		sent: make(chan *future), done: make(chan raft.AppendFuture), closed: make(chan struct{}),
	}
	go p.readResponses()
	return p, nil
}

func (p *pipeline) AppendEntries(
	a *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse,
) (raft.AppendFuture, error) {
	if p.err != nil {
		return nil, p.err
	}
	f := &future{start: time.Now(), request: a, response: response, done: make(chan struct{})}
	m := appendEntries(a)
	m.Round = p.last
	f.number, f.responseCh = p.startCall(p.to, m)
	p.last = f.number
	select {
	case p.sent <- f:
		return f, nil
	case <-p.closed:
		return nil, raft.ErrPipelineShutdown
	}
}

// readResponses waits for the responses in request order and passes them to the consumer.
func (p *pipeline) readResponses() {
	for {
		select {
		case f := <-p.sent:
			var got *core.Message
			if p.err == nil {
				got, p.err = p.await(f.number, f.responseCh, p.timeout)
			}
			f.err = p.err
			if f.err == nil {
				decodeAppendResponse(got, f.response)
			}
			close(f.done)
			select {
			case p.done <- f:
			case <-p.closed:
				return
			}
		case <-p.closed:
			return
		}
	}
}

func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.done }

func (p *pipeline) Close() error {
	close(p.closed)
	return nil
}
