package metrics

import (
	"cmp"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Stale says how old the answers were of reads that any server answers from its own store. An
// answer is old since the first committed change of its key that the store had not applied; if it
// misses none, its age is 0.
type Stale struct {
	Reads        int
	P50, Longest vtime.Duration // half of the answers were no older than P50
	// Back is how many answers missed a change of their key that the client had known when it
	// asked: from another server, or from its own writes.
	Back int
}

// ages measures such answers. What an entry changes shows only when a store applies it, which may
// be long after it was committed. So answers are measured at the end.
type ages struct {
	commands map[uint64]command          // by digest
	stores   [raft.MaxServers + 1]uint64 // the digest of each server's
	asked    map[request]raft.Index      // what its client knew of the key when it asked
	all      []vtime.Duration
	back     int

	// These fields describe the log. They are reset when a survivor becomes the whole cluster.
	commits []commit                // as the first server knew of them
	applied raft.Index              // by any server
	changes map[string][]raft.Index // by key: the entries that have changed it, in their order
	known   map[view]raft.Index     // the last entry after which a client has seen a key
	answers []answer
}

type command struct {
	key    string
	writes bool
	doneAt raft.Index // in a session: later entries only repeat the answer of this one
}

type commit struct {
	through raft.Index
	at      vtime.Time
}

type view struct {
	client uint32
	key    string
}

// answer is from a store that had applied the entries through an index.
type answer struct {
	key string
	commit
}

func (a *ages) reset() { *a = ages{all: a.all[:0]} }

// begin measures the answers so far, and forgets the log.
func (a *ages) begin() {
	a.measure()
	a.commits, a.applied = nil, 0
	a.changes, a.known = map[string][]raft.Index{}, map[view]raft.Index{}
	a.asked = map[request]raft.Index{}
}

func (a *ages) observe(r *record.Record) {
	if a.commands == nil {
		a.commands = map[uint64]command{}
		a.begin()
	}
	switch r.Kind {
	case record.FaultBegan:
		if r.Verb == record.ForceCluster && r.Success {
			a.begin()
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
		writes := r.Action.SetsValue() || r.Action == record.Delete
		a.commands[r.Digest] = command{key: r.Key, writes: writes}
		a.asked[request{r.Client, r.Operation}] = a.known[view{r.Client, r.Key}]
	case record.Answered:
		if isFromStore(r) {
			a.answers = append(a.answers, answer{a.commands[r.Digest].key, commit{r.Index, r.At}})
		}
	case record.Returned:
		a.onReturned(r)
	}
}

func isFromStore(r *record.Record) bool { return r.EntryTerm == 0 && r.Outcome.Answered() }

// onApplied notes whether an entry changes its key. In a session it changes the store in any case.
func (a *ages) onApplied(r *record.Record) {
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
	if c.writes && changes && (r.Outcome == 0 || r.Success && r.Outcome == record.OK) {
		a.changes[c.key] = append(a.changes[c.key], r.Index)
	}
}

func (a *ages) onReturned(r *record.Record) {
	name, c := request{r.Client, r.Operation}, a.commands[r.Digest]
	if isFromStore(r) && a.missed(c.key, r.Index) <= a.asked[name] {
		a.back++
	}
	if seen := (view{r.Client, c.key}); r.Outcome.Answered() {
		a.known[seen] = max(a.known[seen], cmp.Or(c.doneAt, r.Index))
	}
	delete(a.asked, name)
}

// missed returns the first entry after an index that changes a key; the highest index for none.
func (a *ages) missed(key string, through raft.Index) raft.Index {
	if i, _ := slices.BinarySearch(a.changes[key], through+1); i < len(a.changes[key]) {
		return a.changes[key][i]
	}
	return ^raft.Index(0)
}

// measure notes of each answer since when the first change was committed that it misses.
func (a *ages) measure() {
	for _, told := range a.answers {
		i, _ := slices.BinarySearchFunc(a.commits, a.missed(told.key, told.through),
			func(c commit, i raft.Index) int { return cmp.Compare(c.through, i) })
		age := vtime.Duration(0)
		if i < len(a.commits) {
			age = max(told.at.Sub(a.commits[i].at), 0)
		}
		a.all = append(a.all, age)
	}
	a.answers = nil
}

func (a *ages) measured() Stale {
	if a.measure(); len(a.all) == 0 {
		return Stale{}
	}
	slices.Sort(a.all)
	return Stale{len(a.all), within(a.all, 500), within(a.all, 1000), a.back}
}
