package timeline

import (
	"fmt"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// The timeline cannot tell which messages of a black box matter. It prints the first message of
// each kind that a server sends after it starts, starts a campaign, or becomes leader. All messages
// and writes are also counted, and the totals are printed about once a second. After healing, they
// are printed only at the end.

// newMessages finds the messages that get their own line.
type newMessages struct {
	seen    [raft.MaxServers + 1][]string // the kinds that each server has sent
	pending []newMessage                  // those of the current step
}

// A newMessage is a message of a new kind, sent to one or more servers.
type newMessage struct {
	name        string
	to          raft.ServerSet
	least, most uint32 // size in bytes
}

// kindsMax is the number of message kinds and of files that are told apart.
const kindsMax = 12

func (m *newMessages) forget(id raft.ServerID) { m.seen[id] = m.seen[id][:0] }

func (s *Printer) noteSent(r *record.Record) {
	m := &s.box.messages
	kind := vocabulary.MessageKind(r.Key)
	s.box.traffic.note(r.At).messages.add(kind, r.Count)
	seen := &m.seen[r.Server]
	if s.isLarge() && s.servers[r.Server].Role <= raft.Follower {
		seen = &m.seen[raft.None] // one follower stands for all
	}
	name := vocabulary.MessageName(r.Key)
	if i := slices.IndexFunc(m.pending, func(n newMessage) bool { return n.name == name }); i >= 0 {
		n := &m.pending[i]
		n.to = n.to.With(r.Peer)
		n.least = min(n.least, r.Count)
		n.most = max(n.most, r.Count)
	} else if !slices.Contains(*seen, kind) && len(*seen) < kindsMax {
		*seen = append(*seen, kind)
		m.pending = append(m.pending, newMessage{name, raft.SetOf(r.Peer), r.Count, r.Count})
	}
}

// printNewMessages prints the messages of new kinds that server id sent in the current step.
func (s *Printer) printNewMessages(id raft.ServerID) {
	pending := s.box.messages.pending
	s.box.messages.pending = pending[:0]
	if len(pending) > 0 && s.started != 0 {
		s.printStarted()
	}
	for _, n := range pending {
		size := vocabulary.Bytes(n.most)
		if n.least < n.most {
			size = fmt.Sprintf("%d to %s", n.least, size)
		}
		s.printServer(id, fmt.Sprintf("sends %s (%s) to %s", n.name, size, names(n.to)))
	}
}

// traffic counts the routine activity of all black boxes since the last summary.
type traffic struct {
	pending     bool
	since, last vtime.Time

	messages, writes tallies
	syncs, probes    uint64
}

// note extends the period of the summary through at, and returns t.
func (t *traffic) note(at vtime.Time) *traffic {
	if !t.pending {
		t.pending = true
		t.since = at
	}
	t.last = at
	return t
}

// A tally counts the messages of one kind or the writes to one file.
type tally struct {
	name         string
	count, bytes uint64
}

type tallies []tally

func (all *tallies) add(name string, bytes uint32) {
	find := func() int {
		return slices.IndexFunc(*all, func(t tally) bool { return t.name == name })
	}
	if len(*all) >= kindsMax && find() < 0 {
		name = "others"
	}
	if find() < 0 {
		*all = append(*all, tally{name: name})
	}
	t := &(*all)[find()]
	t.count++
	t.bytes += uint64(bytes)
}

// text lists the tallies, with infix between each count and its name.
func (all tallies) text(infix string) string {
	parts := make([]string, len(all))
	for i, t := range all {
		parts[i] = fmt.Sprintf("%d%s%s (%s)", t.count, infix, t.name, vocabulary.Bytes(t.bytes))
	}
	return strings.Join(parts, ", ")
}

// noteDisk counts a write or a sync, and tracks the writes that a crash may lose.
func (s *Printer) noteDisk(r *record.Record) {
	t := s.box.traffic.note(r.At)
	unsynced := &s.box.unsynced[r.Server]
	if r.Kind == record.Persisted {
		t.syncs++
		*unsynced = slices.DeleteFunc(*unsynced, func(w fileWrite) bool {
			return w.sync <= r.Number
		})
		return
	}
	t.writes.add(vocabulary.FileName(r.Key), r.Count)
	if len(*unsynced) == cacheMax {
		*unsynced = slices.Delete(*unsynced, 0, cacheMax/2)
	}
	*unsynced = append(*unsynced, fileWrite{r.Key, r.Number})
}

func (s *Printer) flushTraffic() {
	t := s.box.traffic
	s.box.traffic = traffic{}
	var parts []string
	if len(t.messages) > 0 {
		parts = append(parts, "messages: "+t.messages.text(" "))
	}
	if len(t.writes) > 0 {
		parts = append(parts, "writes: "+t.writes.text(" to "))
	}
	if t.syncs > 0 {
		parts = append(parts, text.Count(t.syncs, "sync"))
	}
	if t.probes > 0 {
		parts = append(parts, text.Count(t.probes, "liveness probe"))
	}
	if t.pending {
		what := fmt.Sprintf("totals since %v: %s", t.since, strings.Join(parts, "; "))
		s.printAt(t.last, clusterRow("", what))
	}
}
