package check

import (
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/linearizability"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/record"
)

// A requestLog holds one history of requests to whole servers, and classifies its wrong reads. The
// clients share one with the operator, and a workload has its own.
type requestLog struct {
	history []wholeRequest // in order of invocation
	indexes map[requestID]int
	// isComposite holds the keys that have had a modifier or are locks. Their values need not be
	// those of single writes, so only package linearizability checks their reads.
	isComposite map[string]bool

	tokens           func(list string) []string
	allowsStaleReads bool
	responders       raft.ServerSet // the servers to which requests can have been sent
}

func newRequestLog(tokens func(string) []string) requestLog {
	return requestLog{indexes: map[requestID]int{}, isComposite: map[string]bool{}, tokens: tokens}
}

func (l *requestLog) addRequest(r wholeRequest) {
	if row := operation.Of(r.Action); row.IsModifier() || row.Operands == operation.KeyHolder {
		l.isComposite[r.Key] = true
	}
	l.indexes[requestID{r.Client, r.Number}] = len(l.history)
	l.history = append(l.history, r)
}

// requestOf returns the request of which o is a copy, or nil if o is nil.
func (l *requestLog) requestOf(o *record.Operation) *wholeRequest {
	if o == nil {
		return nil
	}
	return &l.history[l.indexes[requestID{o.Client, o.Number}]]
}

// classifyVerdict returns the anomaly of the response that a search has rejected, and a sentence
// about it, which may be empty.
func (l *requestLog) classifyVerdict(v *linearizability.KeyVerdict, s *survey) (Anomaly, string) {
	r := l.requestOf(v.Answer)
	switch {
	case v.List.Error != 0:
		return l.classifyList(v)
	case operation.Of(r.Action).Operands == operation.KeyHolder:
		return Anomaly{Kind: WrongHolder, Read: r.id()}, ""
	default:
		return l.classify(r, s)
	}
}

type wholeRequest struct {
	record.Operation
	server raft.ServerID // the last server to which it was sent; None for a workload
	// isFenced reports that the request is a final read: one of the operator for which
	// [wholeChecker.isFinal] holds, or a read of a workload after SIGTERM.
	isFenced bool
	exits    int      // the number of processes of that server that had ended by its return
	response Response // the last one
	// isWitness reports that the request is the first to show that a write has taken effect. It is
	// set only for reads that may be stale.
	isWitness bool
	// revealsWrite is like isWitness, but is also set for other requests.
	revealsWrite bool
}

// reads reports whether r is a read, with or without a result.
func (r *wholeRequest) reads() bool { return operation.Of(r.Action).IsRead() }

// directServer returns the server that has answered r, or raft.None if r was redirected.
func (r *wholeRequest) directServer() raft.ServerID {
	if r.response.IsRedirected() {
		return raft.None
	}
	return r.server
}

// responder names the server that has answered r. After a redirect, only its address is known.
func (r *wholeRequest) responder() string {
	if host := r.response.Host; host != "" {
		return fmt.Sprintf("%s (via %v)", host, r.server)
	}
	return r.server.String()
}
