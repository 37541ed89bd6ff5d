package inspect

import (
	"cmp"
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/world"
)

// An entryVariant is one of the distinct entries at an index, with the servers that have it.
type entryVariant struct {
	entry             raft.Entry
	durable, volatile raft.ServerSet
}

// addUncertain adds the entries that are not known to be committed on every running server. To find
// all servers that have an entry, it reads the full logs rather than the truncated logs in the
// State.
func (s *State) addUncertain(w *world.World, members raft.ServerSet) {
	longest := uint64(0)
	logs := make([]fullLog, len(s.Servers)) // parallel to s.Servers, like members
	for j := range logs {
		logs[j] = logOf(w.Server(members.Nth(j)))
		longest = max(longest, uint64(logs[j].last), s.Servers[j].lastAccepted())
	}
	// A new server has committed nothing, but no log has the entries of an initial snapshot.
	certain := max(s.minCommit(), uint64(w.InitialIndex()))
	for i := min(certain, longest) + 1; i <= longest; i++ {
		var at []Uncertain
		for _, r := range s.variantsAt(raft.Index(i), members, logs) {
			at = append(at, Uncertain{
				Entry:   entryOf(raft.Index(i), r.entry),
				Durable: names(r.durable), Volatile: names(r.volatile),
			})
		}
		at = s.addAcceptances(i, at)
		listed := min(len(at), uncertainMax-len(s.Uncertain))
		s.Uncertain = append(s.Uncertain, at[:listed]...)
		s.UncertainOmitted += len(at) - listed
	}
}

// variantsAt returns the distinct entries at index i, ordered by term. A server whose snapshot
// covers i counts as having the committed entry.
func (s *State) variantsAt(
	i raft.Index, members raft.ServerSet, logs []fullLog,
) (variants []entryVariant) {
	var inSnapshot, knowsCommitted raft.ServerSet
	for j, log := range logs {
		id := members.Nth(j)
		if s.Servers[j].Commit >= uint64(i) {
			knowsCommitted = knowsCommitted.With(id)
		}
		if log.last < i {
			continue
		}
		if i <= log.base {
			inSnapshot = inSnapshot.With(id)
			continue
		}

		e := log.entry(i)
		r := findOrAppend(&variants, entryVariant{entry: e},
			func(r entryVariant) bool { return r.entry == e })
		if s.Servers[j].isDurable(uint64(i)) {
			r.durable = r.durable.With(id)
		} else {
			r.volatile = r.volatile.With(id)
		}
	}

	for at := range variants {
		if r := &variants[at]; (r.durable|r.volatile)&knowsCommitted != 0 {
			r.durable |= inSnapshot
		}
	}

	slices.SortStableFunc(variants, func(a, b entryVariant) int {
		return cmp.Compare(a.entry.Term, b.entry.Term)
	})
	return variants
}

// minCommit returns the lowest commit index of the running servers, or the maximum uint64 if no
// server is running.
func (s *State) minCommit() uint64 {
	lowest := ^uint64(0)
	for i := range s.Servers {
		if v := &s.Servers[i]; v.Role != "" {
			lowest = min(lowest, v.Commit)
		}
	}
	return lowest
}
