package timeline

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/record"
)

// scene has the effects of one event at one server so far. It is bounded, however many records an
// event has.
type scene struct {
	server raft.ServerID // None: no scene is open
	before before

	// What happened to the server; zero where nothing of that kind did.
	delivered record.Record
	timer     raft.Timer
	life      record.Record // crashed, restarted, paused, resumed

	// What came of it.
	became    record.Kind
	again     bool // it stands again, and there is nothing new to tell of that
	dropped   span
	lastTerm  raft.Term // of what was dropped
	firstTerm raft.Term
	// appendedTerm is the term of the last of what was appended.
	appendedTerm raft.Term
	appended     span
	committed    span
	proposed     record.Record
	takenOnce    bool          // another entry was made of what is proposed
	refused      record.Record // a request
	answered     answered
	would        raft.ServerSet // who would have voted for a pre-candidate

	taken       record.Record // a request to read
	read        answered      // without an entry
	readThrough raft.Index
	unread      answered      // refused, though it had been taken to read
	transfer    record.Record // asked for
	change      record.Record // of the configuration, asked for

	// What it sent.
	polled  fan // for pre-votes
	poll    reply
	handed  reply // TimeoutNow
	asked   fan   // for votes
	askedIn raft.Term
	sent    fan   // entries, or nothing but a heartbeat
	vote    reply // of several that say the same, one that arrives if any does
	ack     reply
	last    record.Record // of all that it sent, the last

	snapshots snapshots

	missed []record.Record // answers, or requests that waited; only the first few
}

// before has the state of a server when the scene began; of its log, only the last index.
type before struct {
	tracker.Server
	installed raft.Index
}

// fan is a message sent to many.
type fan struct {
	to   raft.ServerSet
	lost raft.ServerSet
	why  []string // the distinct stored causes of the losses

	later bool // what is lost is sent again

	all     fanSpan // of entries in any of them; empty, it begins with the entry to follow
	arrives fanSpan // the same of those that were not lost
	before  fanSpan // the same before the last message was added
}

// fanSpan is the entries in any of several messages.
type fanSpan struct {
	span
	least  raft.Index // the last entry of the message that goes least far
	differ bool       // not all messages carry the same
}

func (s fanSpan) with(entries span) fanSpan {
	if s.span == (span{}) {
		return fanSpan{entries, entries.to, false}
	}
	return fanSpan{s.span.with(entries), min(s.least, entries.to), s.differ || s.span != entries}
}

// reply is a response that was sent.
type reply struct {
	record.Record
	lost  string // why, if it was
	later bool   // it is sent again
}

// answered is the clients that were answered, by name as long as they are few.
type answered struct {
	clients [4]uint32
	count   int
}

func (a *answered) add(client uint32) {
	if a.count < len(a.clients) {
		a.clients[a.count] = client
	}
	a.count++
}

// missedMax is how many missed requests or answers of one scene are told.
const missedMax = 8

// open makes the server's scene the present one.
func (s *Story) open(id raft.ServerID) {
	if s.scene.server == id {
		return
	}
	s.closeScene()
	shadow := &s.servers[id]
	s.scene = scene{
		server: id,
		missed: s.scene.missed[:0],
		before: before{*shadow.Server, shadow.installed},
	}
}

// closeScene tells the present scene, if any.
func (s *Story) closeScene() {
	if s.scene.server == raft.None {
		return
	}
	s.tellScene(&s.scene, &s.servers[s.scene.server])
	s.scene.server = raft.None
}

// tellScene tells a scene in the order in which things follow from one another.
func (s *Story) tellScene(c *scene, server *shadow) {
	s.tellLife(c)
	s.tellRole(c, server)
	if c.committed.to < c.appended.from { // and so comes a configuration after a joint one
		s.tellCommit(c, server)
		c.committed = span{}
	}
	s.tellLog(c, server)
	s.tellSnapshots(c, server)
	s.tellDurable(c, server)
	s.tellCommit(c, server)
	s.tellVotes(c, server)
	s.tellReplication(c, server)
	s.tellTransfer(c, server)
	s.tellChange(c, server)
	s.tellReads(c, server)
	s.tellRequests(c)
	s.countHeartbeat(c, server)
}

// gather adds a record to the scene. The server is still what it was before.
func (s *Story) gather(r *record.Record) {
	c, server := &s.scene, &s.servers[r.Server]
	switch r.Kind {
	case record.Crashed, record.Restarted, record.Paused, record.Resumed:
		s.gatherLife(r, server)
	case record.TimerFired:
		s.gatherTimer(r, server)
	case record.BecameFollower, record.BecamePreCandidate, record.BecameCandidate,
		record.BecameLeader, record.LearnedLeader:
		s.gatherRole(r, server)
	case record.Accepted:
		s.gatherAccepted(r, server)
	case record.Truncated, record.Appended, record.Recovered, record.Committed, record.Applied:
		s.gatherLog(r, server)
	case record.Sent:
		s.gatherSent(r)
	case record.Proposed, record.Refused, record.Answered:
		s.gatherRequest(r)
	case record.TakenToRead:
		s.gatherRead(r)
	case record.SnapshotTaken, record.SnapshotInstalled, record.SnapshotRecovered,
		record.Compacted:
		s.gatherSnapshot(r, server)
	case record.ChangeAsked:
		c.change = *r
	case record.TransferAsked:
		c.transfer = *r
	}
}

func (s *Story) gatherTimer(r *record.Record, server *shadow) {
	c := &s.scene
	c.timer = raft.Timer(min(r.Number, uint64(raft.TimerCount)))
	if c.timer == raft.ElectionTimer && server.Role == raft.PreCandidate {
		c.would = server.Votes // it asks again
	}
}

func (s *Story) gatherLife(r *record.Record, server *shadow) {
	s.flushDisks()
	if s.attempts.who.Has(r.Server) {
		s.flushAttempts()
	}
	s.scene.life = *r
	s.applies.who = s.applies.who.Without(r.Server)
	switch r.Kind {
	case record.Crashed:
		server.forget()
	case record.Restarted:
		s.scene.lastTerm = server.Log.LastTerm()
		server.installed, server.gap = 0, true
	case record.Resumed:
		server.gap = true
	}
}

func (s *Story) gatherRole(r *record.Record, server *shadow) {
	s.scene.became = r.Kind
	s.scene.again = r.Kind == record.BecameCandidate && server.isHopeless(r.Server)
	if !s.scene.again {
		s.flushBefore(r, server)
	}
	switch r.Kind {
	case record.BecameFollower, record.LearnedLeader:
		server.unheard = false
	case record.BecameCandidate:
		if server.Role == raft.PreCandidate {
			s.scene.would = server.Votes
		}
	case record.BecameLeader:
		server.offered = [raft.MaxServers + 1]offer{}
	}
}

// flushBefore tells the folds that explain the change of a server's role.
func (s *Story) flushBefore(r *record.Record, server *shadow) {
	if s.attempts.who.Has(r.Server) {
		s.flushAttempts()
	}
	follows := r.Kind == record.BecameFollower || r.Kind == record.LearnedLeader
	if !follows || server.Role == raft.Leader {
		s.flushDisks()
	}
}

func (s *Story) gatherLog(r *record.Record, server *shadow) {
	c := &s.scene
	switch r.Kind {
	case record.Truncated:
		c.dropped = span{r.Index + 1, server.Log.Last}
		c.firstTerm, c.lastTerm = server.Log.Term(r.Index+1), server.Log.LastTerm()
	case record.Appended:
		if server.Accepts && server.Role == raft.Leader {
			return // what it proposed is told already
		}
		c.appended.add(r.Index)
		c.appendedTerm = r.EntryTerm
		s.keepLabel(r)
	case record.Recovered:
		s.keepLabel(r)
	case record.Committed:
		c.committed = span{server.Commit + 1, r.Index}
		s.noteCommitted(r.Index)
	case record.Applied:
		s.noteApplied(r, server)
	}
}

// gatherAccepted: what a leader of Paxos proposes, it accepts itself. That is told as what a leader
// of Raft appends.
func (s *Story) gatherAccepted(r *record.Record, server *shadow) {
	c := &s.scene
	if server.Role == raft.Leader {
		c.appended.add(r.Index)
		c.appendedTerm = r.EntryTerm
	}
	s.keepLabel(r)
}

// keepLabel keeps what the entry asks for, in words.
func (s *Story) keepLabel(r *record.Record) {
	text := r.Entry.String()
	switch r.Entry {
	case raft.Command:
		text = s.commands[r.Digest]
	case raft.Configuration:
		text += ": " + s.say("%v", r.Membership)
	}
	remember(s.entries, raft.LogState{Index: r.Index, Term: r.EntryTerm}, text)
}

func (s *Story) gatherSent(r *record.Record) {
	c := &s.scene
	c.last = *r
	switch r.Message {
	case raft.RequestVote:
		c.asked.to = c.asked.to.With(r.Peer)
		c.askedIn = r.Term
	case raft.PreVote:
		c.polled.to = c.polled.to.With(r.Peer)
	case raft.PreVoteResponse:
		c.poll = reply{Record: *r}
	case raft.TimeoutNow:
		c.handed = reply{Record: *r}
	case raft.InstallSnapshot:
		c.snapshots.sent.to = c.snapshots.sent.to.With(r.Peer)
		c.snapshots.chunk = *r
	case raft.AppendEntries:
		c.sent.add(r)
	case raft.RequestVoteResponse:
		if c.vote.lost != "" || c.vote.Peer != r.Peer || c.vote.Term != r.Term {
			c.vote = reply{Record: *r}
		}
	case raft.AppendEntriesResponse:
		if c.ack.Kind == 0 || r.Index > c.ack.Index || r.Index == c.ack.Index && c.ack.lost != "" {
			c.ack = reply{Record: *r}
		}
	}
}

func (f *fan) add(r *record.Record) {
	entries := span{r.Index + 1, r.Index + raft.Index(r.Count)}
	f.before = f.arrives
	f.all, f.arrives = f.all.with(entries), f.arrives.with(entries)
	f.to = f.to.With(r.Peer)
}

// lose notes that the message that was added last is lost.
func (f *fan) lose(r *record.Record) {
	f.arrives = f.before
	f.lost, f.later = f.lost.With(r.Peer), r.Bound != 0
	if r.Text != "" && !slices.Contains(f.why, r.Text) {
		f.why = append(f.why, r.Text)
	}
}

// entries returns those that were sent to the servers that it reaches; to all, if it reaches none.
func (f *fan) entries() fanSpan {
	if f.lost == f.to {
		return f.all
	}
	return f.arrives
}

// onLost: a message is lost, as it is sent or later.
func (s *Story) onLost(r *record.Record) {
	s.losses.add(r)
	if r.Count > 0 {
		s.servers[r.Peer].gap = true
	}
	c := &s.scene
	if c.server != r.Server || c.last.Kind == 0 || c.last.Peer != r.Peer ||
		c.last.Message != r.Message || c.last.Number != r.Number {
		return
	}
	fans := [raft.MessageTypeCount]*fan{
		raft.RequestVote: &c.asked, raft.PreVote: &c.polled, raft.AppendEntries: &c.sent,
		raft.InstallSnapshot: &c.snapshots.sent,
	}
	if f := fans[r.Message]; f != nil {
		f.lose(r)
	}
	for _, one := range [...]*reply{&c.poll, &c.handed, &c.vote, &c.ack} {
		if one.Message == r.Message && one.Number == r.Number {
			one.lost, one.later = r.Text, r.Bound != 0
		}
	}
}
