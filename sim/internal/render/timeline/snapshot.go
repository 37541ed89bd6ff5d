package timeline

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// snapshots has the part of a scene that is about snapshots (§7).
type snapshots struct {
	back      record.Record // that the disk gave back at a restart
	installed record.Record // a leader's
	dropped   span          // what the log had after its last entry, and has no more
	sent      fan           // chunks of the server's own
	chunk     record.Record // the last of them
}

// offer is a snapshot that was sent to a server, by its last entry, and whether any of it arrives.
type offer struct {
	index   raft.Index
	arrives bool
}

// offers returns the servers that are sent a snapshot for the first time. It also returns a server
// if nothing of the snapshot had arrived there before, and now something does.
func (s *shadow) offers(index raft.Index, sent *fan) (news raft.ServerSet) {
	for id := sent.to.Next(raft.None); id != raft.None; id = sent.to.Next(id) {
		told, now := &s.offered[id], offer{index, !sent.lost.Has(id)}
		if *told != now && *told != (offer{index, true}) {
			*told = now
			news = news.With(id)
		}
	}
	return news
}

func (s *Story) gatherSnapshot(r *record.Record, server *shadow) {
	c := &s.scene
	switch r.Kind {
	case record.SnapshotRecovered:
		c.snapshots.back = *r
		server.snapshot = r.Index
	case record.SnapshotInstalled:
		c.snapshots.installed = *r
		if !r.Success {
			c.snapshots.dropped = span{r.Index + 1, server.Log.Last}
		}
		server.snapshot, server.installed = r.Index, r.Index
		s.noteCommitted(r.Index)
	case record.Compacted:
		server.cut = cut{r.Index, server.snapshot}
		if c.snapshots.installed.Kind == 0 {
			s.compactions.note(r.Server, r.At)
		}
	case record.SnapshotTaken:
		server.snapshot = r.Index
	}
}

// tellSnapshots: what a follower lacks is no longer in the leader's log, and so it gets the whole.
func (s *Story) tellSnapshots(c *scene, server *shadow) {
	if r := &c.snapshots.installed; r.Kind != 0 {
		replaced := span{1, r.Index}
		if !r.Success {
			replaced.to = forever
		}
		s.tellOf(c.server, s.say("installs %v's snapshot through %s%s%s", r.Peer,
			s.position(r.Index, r.EntryTerm), s.keptText(c, server), s.waiting(c.server, replaced)))
	}
	chunk, sent := &c.snapshots.chunk, c.snapshots.sent
	sent.to = server.offers(chunk.Index, &sent)
	sent.lost &= sent.to
	if to := names(sent.to); sent.to != 0 {
		s.tellOf(c.server, s.say("sends %s a snapshot through %v%s because it has already "+
			"compacted the part of the log that %s%s", to, chunk.Index,
			pick(chunk.Success, "", " in chunks"),
			pick(sent.to.Len() == 1, to+" needs", "they need"), sent.lossText(server)))
	}
}

// keptText reports whether the server keeps the entries after the snapshot.
func (s *Story) keptText(c *scene, server *shadow) string {
	after := span{c.snapshots.installed.Index + 1, server.Log.Last}
	switch {
	case !c.snapshots.dropped.empty():
		return s.say(", discards %v, which %s with it", c.snapshots.dropped,
			pick(c.snapshots.dropped.one(), "conflicts", "conflict"))
	case c.snapshots.installed.Success && !after.empty():
		return s.say(", keeps %v", after)
	}
	return ""
}

// takenOver names the leader's snapshot that the server had, with what followed it in the log.
func (s *Story) takenOver(b *before) string {
	text := s.say("the snapshot through %v", b.installed)
	if after := (span{b.installed + 1, b.Log.Last}); !after.empty() {
		text += s.say(" with %v after it", after)
	}
	return text
}

// backText tells of the snapshot that a disk gave back.
func (s *Story) backText(c *scene) string {
	if c.snapshots.back.Kind == 0 {
		return ""
	}
	return s.say(", a snapshot through %v", c.snapshots.back.Index)
}

// cut is through where a log is gone, and the last entry of the snapshot that stands for it.
type cut struct{ through, snapshot raft.Index }

// flushCompactions tells of the snapshots that servers have taken.
func (s *Story) flushCompactions() {
	who := s.compactions.who
	s.compactions.who = 0
	if who == 0 {
		return
	}
	last := s.compactions.last
	text := s.tellApart(last, who, "snapshots", func(server *shadow) string {
		return s.say("through %v (log compacted through %d)", server.cut.snapshot,
			server.cut.through)
	})
	if text != "" {
		s.tellAt(last, s.have(who, "a snapshot "+text))
	}
}
