package fault

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// Links is a set of links between servers, each in one direction: for each sender, the receivers.
type Links [raft.MaxServers + 1]raft.ServerSet

func (l *Links) add(from, to raft.ServerID) { l[from] = l[from].With(to) }

// leave reports whether any link of the set begins or ends outside of the servers.
func (l *Links) leave(servers raft.ServerSet) bool {
	for from, to := range l {
		if to&^servers != 0 || to != 0 && !servers.Has(raft.ServerID(from)) {
			return true
		}
	}
	return false
}

// strikesLinks reports whether the fault strikes links.
func (f *Fault) strikesLinks() bool { return f.Do.StrikesLinks() }

// links returns the links among the members that the fault strikes: one link, in one direction or
// both; all links of the struck servers; or all links between servers that share no group.
//
// So a server in two groups is a bridge between them. Servers in no group form one more group.
func (f *Fault) links(struck, members raft.ServerSet) Links {
	var links Links
	switch {
	case f.Do == record.Partition:
		f.partition(&links, members)
	case f.From != raft.None:
		links.add(f.From, f.To)
		if f.Both {
			links.add(f.To, f.From)
		}
	default:
		for id := members.Next(raft.None); id != raft.None; id = members.Next(id) {
			links[id] = members & struck
			if struck.Has(id) {
				links[id] = members.Without(id)
			}
		}
	}
	return links
}

func (f *Fault) partition(links *Links, members raft.ServerSet) {
	rest := members
	for _, group := range f.Groups {
		rest &^= group
	}
	for id := members.Next(raft.None); id != raft.None; id = members.Next(id) {
		var within raft.ServerSet
		if rest.Has(id) {
			within = rest
		}
		for _, group := range f.Groups {
			if group.Has(id) {
				within |= group
			}
		}
		links[id] = members &^ within
	}
}
