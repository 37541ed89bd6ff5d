package world

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
)

// A process that resumes finds input on many sockets, and nothing tells it which arrived first. A
// black box therefore reads its inbox in any order that keeps each connection's own. Each read
// takes a moment, in which the process can act on it and new input can arrive.

const (
	unorderedMax = 256                   // the number of inputs that are read in any order
	readTimeMax  = 2 * vtime.Millisecond // the most time that one of them takes
)

// resume resumes a paused server.
func (h *hosts) resume(s *server.Server) {
	s.Resume()
	id := s.ID()
	h.catchUp(id)
	m := &h.byID[id]
	if !s.IsBlackBox() || len(h.inbox(id)) == 0 {
		return
	}
	const share = 10 // reading takes at most this fraction of an election timeout
	m.unordered = min(len(h.inbox(id)), unorderedMax)
	m.readTime = min(readTimeMax, h.config.longestElection()/vtime.Duration(share*m.unordered))
	order := h.drawOrder(id, 4)
	m.isGrouped = order > 0
	m.early = raft.None
	if order > 1 {
		h.chooseEarlyPeer(id)
	}
	if m.running == (task{}) && h.drawOrder(id, 2) == 0 { // input may precede the overdue timers
		h.chooseInput(id)
		m.running = task{class: vtime.ClassMessage}
	}
}

// chooseEarlyPeer makes a server read one peer's messages up to a random one, and the rest of them
// last. A fair order hardly ever lets one peer get far ahead of another.
func (h *hosts) chooseEarlyPeer(id raft.ServerID) {
	m := &h.byID[id]
	inbox := h.inbox(id)
	var senders []raft.ServerID
	for _, event := range inbox {
		if event.Class() == vtime.ClassMessage {
			senders = append(senders, h.network.Message(event.Handle).From)
		}
	}
	if len(senders) > 0 {
		senders = senders[:1+h.drawOrder(id, len(senders))]
		m.early = senders[len(senders)-1]
		isOther := func(s raft.ServerID) bool { return s != m.early }
		m.earlyLeft = len(slices.DeleteFunc(senders, isOther))
	}
}

// isEarly reports whether an event is a message of a server's early peer.
func (h *hosts) isEarly(id raft.ServerID, e vtime.Event) bool {
	return e.Class() == vtime.ClassMessage && h.network.Message(e.Handle).From == h.byID[id].early
}

// A connection identifies messages that are read in order.
type connection struct {
	from   raft.ServerID
	number uint32
}

// chooseInput moves the next input of a random connection to the front of a server's inbox, and
// returns the time that reading it takes.
func (h *hosts) chooseInput(id raft.ServerID) vtime.Duration {
	m := &h.byID[id]
	inbox := h.inbox(id)
	firsts := h.candidates(id)
	i := firsts[h.drawOrder(id, len(firsts))]
	chosen := inbox[i]
	copy(inbox[1:], inbox[:i])
	inbox[0] = chosen
	m.unordered--
	if h.isEarly(id, chosen) {
		m.earlyLeft--
	}
	return vtime.Duration(h.drawOrder(id, int(m.readTime)+1))
}

// candidates returns the positions in a server's inbox that it may read next. Each request has a
// connection of its own. Among many connections, news of the next leader nearly always comes early,
// so most pauses end with one of fewer orders: each peer's is kept, and the last request is first.
func (h *hosts) candidates(id raft.ServerID) []int {
	var messages, requests []int
	var seen []connection
	isGrouped := h.byID[id].isGrouped
	for i, event := range h.inbox(id) {
		if event.Class() != vtime.ClassMessage {
			requests = append(requests, i)
			continue
		}
		m := h.network.Message(event.Handle)
		c := connection{from: m.From}
		if !isGrouped {
			c.number = h.cluster.servers[id].Machine().ConnectionOf(m)
		}
		if !slices.Contains(seen, c) {
			seen = append(seen, c)
			messages = append(messages, i)
		}
	}

	if isGrouped {
		requests = requests[max(0, len(requests)-1):]
	}

	wantsEarly := h.byID[id].earlyLeft > 0
	mustWait := func(i int) bool { return h.isEarly(id, h.inbox(id)[i]) != wantsEarly }
	if due := slices.DeleteFunc(slices.Clone(messages), mustWait); len(due) > 0 {
		messages = due
	}
	return append(messages, requests...)
}

// drawOrder returns a server's next random number below n.
func (h *hosts) drawOrder(id raft.ServerID, n int) int {
	m := &h.byID[id]
	m.orderDraws++
	stream := random.NewStream(h.seed, random.Server(uint8(id)))
	return int(random.Below(stream.Draw(m.orderDraws, random.ResumeOrder), uint64(n)))
}
