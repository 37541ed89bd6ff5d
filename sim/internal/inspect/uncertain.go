package inspect

import (
	"cmp"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/world"
)

// rival is one of the entries that servers have at one index, and the servers that have it.
type rival struct {
	entry             raft.Entry
	durable, volatile raft.ServerSet
}

// addUncertain adds the entries that not every server that runs knows to be committed. It looks at
// the whole logs: the lists in a state are cut short, and hide which servers have an entry.
func (s *State) addUncertain(w *world.World, members raft.ServerSet) {
	longest := uint64(0)
	logs := make([]wholeLog, len(s.Servers)) // in the order of the servers
	for id := members.Next(raft.None); id != raft.None; id = members.Next(id) {
		log := logOf(w.Server(id))
		logs[id-1] = log
		longest = max(longest, uint64(log.last), s.Servers[id-1].lastAccepted())
	}
	for i := min(s.sure(), longest) + 1; i <= longest; i++ {
		var at []Uncertain
		for _, r := range s.rivals(raft.Index(i), logs) {
			at = append(at, Uncertain{
				Entry:   entryOf(raft.Index(i), r.entry),
				Durable: names(r.durable), Volatile: names(r.volatile),
			})
		}
		at = s.addAcceptances(i, at)
		room := min(len(at), uncertainMax-len(s.Uncertain))
		s.Uncertain = append(s.Uncertain, at[:room]...)
		s.UncertainOmitted += len(at) - room
	}
}

// rivals returns the entries at one index, in the order of their terms. A server with a
// snapshot in place of it has the one that is committed.
func (s *State) rivals(i raft.Index, logs []wholeLog) (rivals []rival) {
	var replaced raft.ServerSet
	for j, log := range logs {
		if log.last < i {
			continue
		}
		if i <= log.base {
			replaced = replaced.With(raft.ServerID(j + 1))
			continue
		}
		e := log.entry(i)
		r := among(&rivals, rival{entry: e}, func(r rival) bool { return r.entry == e })
		id := raft.ServerID(j + 1)
		if s.Servers[j].keeps(uint64(i)) {
			r.durable = r.durable.With(id)
		} else {
			r.volatile = r.volatile.With(id)
		}
	}
	for at := range rivals {
		if r := &rivals[at]; s.knowsCommitted(r.durable|r.volatile, uint64(i)) {
			r.durable |= replaced
		}
	}
	slices.SortStableFunc(rivals, func(a, b rival) int {
		return cmp.Compare(a.entry.Term, b.entry.Term)
	})
	return rivals
}

// knowsCommitted reports whether one of the servers knows that its log is committed through there.
func (s *State) knowsCommitted(servers raft.ServerSet, index uint64) bool {
	for id := servers.Next(raft.None); id != raft.None; id = servers.Next(id) {
		if s.Servers[id-1].Commit >= index {
			return true
		}
	}
	return false
}

// sure returns through which entry every server that runs knows the log to be committed. Where none
// runs nobody is unsure.
func (s *State) sure() uint64 {
	sure := ^uint64(0)
	for i := range s.Servers {
		if v := &s.Servers[i]; v.Role != "" {
			sure = min(sure, v.Commit)
		}
	}
	return sure
}
