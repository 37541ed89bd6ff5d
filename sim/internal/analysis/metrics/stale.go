package metrics

import (
	"cmp"
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Stale summarizes the staleness of reads that any server may serve from its local store. A read is
// stale if the store had not applied some committed change to its key. Its age is the time since
// the first such change was committed. The age of any other read is 0.
type Stale struct {
	Reads        int
	P50, Longest vtime.Duration // median and maximum age
	// Back is the number of reads that went back in time. Such a read misses a change that the
	// client has already observed, through another server or through its own writes.
	Back int
}

// A staleMeter computes [Stale]. Whether an entry changes its key is known only when a store
// applies the entry, which may be long after the commit, so ages are computed at the end.
type staleMeter struct {
	commands     map[uint64]command          // keyed by digest
	stores       [raft.MaxServers + 1]uint64 // digest of each server's store
	knownAtStart map[request]raft.Index      // the key's entry in known, at invocation
	ages         []vtime.Duration
	regressions  int
	stalest      vtime.Span

	// These fields describe the log. They are reset when a new cluster is forced from one server.
	commits   []commit                 // when each commit index was first reached
	applied   raft.Index               // highest index applied by any server
	changes   map[string][]raft.Index  // ascending indexes of the entries that changed each key
	known     map[clientKey]raft.Index // highest index at which a client has observed a key
	responses []response
}

type command struct {
	key    string
	writes bool
	doneAt raft.Index // entry that executed it in a session; later entries are duplicates
}

type commit struct {
	through raft.Index
	at      vtime.Time
}

type clientKey struct {
	client uint32
	key    string
}

// A response is the result of a read from a store that had applied the log up to an index.
type response struct {
	key string
	commit
}

func (a *staleMeter) reset() { *a = staleMeter{ages: a.ages[:0]} }

// startLog computes the ages of the responses so far and discards the state of the log.
func (a *staleMeter) startLog() {
	a.computeAges()
	a.commits = nil
	a.applied = 0
	a.changes = map[string][]raft.Index{}
	a.known = map[clientKey]raft.Index{}
	a.knownAtStart = map[request]raft.Index{}
}

func (a *staleMeter) observe(r *record.Record) {
	if a.commands == nil {
		a.commands = map[uint64]command{}
		a.startLog()
	}

	switch r.Kind {
	case record.FaultBegan:
		if r.Verb == record.ForceCluster && r.Success {
			a.startLog()
		}
	case record.Committed:
		if n := len(a.commits); n == 0 || a.commits[n-1].through < r.Index {
			a.commits = append(a.commits, commit{r.Index, r.At})
		}
	case record.Applied:
		a.onApplied(r)
	case record.SnapshotInstalled, record.SnapshotRecovered:
		a.stores[r.Server] = r.State
	case record.Invoked:
		a.commands[r.Digest] = command{key: r.Key, writes: operation.Of(r.Action).IsChange()}
		a.knownAtStart[request{r.Client, r.Operation}] = a.known[clientKey{r.Client, r.Key}]
	case record.Answered:
		if isFromStore(r) {
			a.responses = append(a.responses,
				response{a.commands[r.Digest].key, commit{r.Index, r.At}})
		}
	case record.Returned:
		a.onReturned(r)
	}
}

func isFromStore(r *record.Record) bool {
	return r.EntryTerm == frozen.NotInLog && r.Outcome.Answered()
}

// onApplied records whether an entry changes its key, by comparing store digests. An entry in a
// client session always changes the digest, so onApplied also checks the entry's outcome.
func (a *staleMeter) onApplied(r *record.Record) {
	changes := a.stores[r.Server] != r.State
	a.stores[r.Server] = r.State
	if r.Index <= a.applied {
		return
	}
	a.applied = r.Index
	c := a.commands[r.Digest]
	if r.Success {
		c.doneAt = r.Index
		a.commands[r.Digest] = c
	}
	hasNoSession := r.Outcome == 0
	hasSucceeded := r.Success && r.Outcome == record.OK
	if c.writes && changes && (hasNoSession || hasSucceeded) {
		a.changes[c.key] = append(a.changes[c.key], r.Index)
	}
}

func (a *staleMeter) onReturned(r *record.Record) {
	req := request{r.Client, r.Operation}
	c := a.commands[r.Digest]
	if isFromStore(r) && a.firstMissed(c.key, r.Index) <= a.knownAtStart[req] {
		a.regressions++
	}
	if seen := (clientKey{r.Client, c.key}); r.Outcome.Answered() {
		a.known[seen] = max(a.known[seen], cmp.Or(c.doneAt, r.Index))
	}
	delete(a.knownAtStart, req)
}

// firstMissed returns the index of the first entry that changes key after index through, or the
// largest possible index if there is none.
func (a *staleMeter) firstMissed(key string, through raft.Index) raft.Index {
	if i, _ := slices.BinarySearch(a.changes[key], through+1); i < len(a.changes[key]) {
		return a.changes[key][i]
	}
	return ^raft.Index(0)
}

// computeAges appends the age of each pending response to a.ages.
func (a *staleMeter) computeAges() {
	for _, resp := range a.responses {
		i, _ := slices.BinarySearchFunc(a.commits, a.firstMissed(resp.key, resp.through),
			func(c commit, i raft.Index) int { return cmp.Compare(c.through, i) })
		age := vtime.Duration(0)
		if i < len(a.commits) {
			age = max(resp.at.Sub(a.commits[i].at), 0)
		}
		if age > a.stalest.To.Sub(a.stalest.From) {
			a.stalest = vtime.Span{From: a.commits[i].at, To: resp.at}
		}
		a.ages = append(a.ages, age)
	}
	a.responses = nil
}

// Stalest returns the age of the stalest read. Call it after [Meter.Numbers].
func (m *Meter) Stalest() vtime.Span { return m.stale.stalest }

func (a *staleMeter) summary() Stale {
	a.computeAges()
	if len(a.ages) == 0 {
		return Stale{}
	}
	ages := LatencyOf(a.ages)
	return Stale{len(a.ages), ages.P50, ages.Longest, a.regressions}
}
