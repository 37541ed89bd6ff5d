package timeline

import (
	"fmt"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

func (s *Story) onStarted(r *record.Record) {
	s.closeScene()
	s.servers[r.Server] = shadow{Server: s.followed.Server(r.Server)}
	s.started = s.started.With(r.Server)
	if !s.founders().Has(r.Server) {
		s.joined = s.joined.With(r.Server)
		if !s.crowd() {
			s.writeHead() // a column more
		}
	}
}

func (s *Story) tellLife(c *scene) {
	switch c.life.Kind {
	case record.Crashed:
		what := "crashes"
		if c.life.Text != "" {
			what = "stops: " + textOf(&c.life)
		}
		s.tell(s.of(c.server, what+s.atCrash(c)+s.waiting(c.server, span{0, forever})).wrong())
	case record.Restarted:
		line := s.of(c.server, "restarts; "+s.restored(c))
		if c.loses() {
			line = line.wrong()
		}
		s.tell(line)
	case record.Paused:
		s.tellOf(c.server, "is paused"+s.asLeader(c, " as leader of ")+
			"; incoming messages are queued")
	case record.Resumed:
		s.tellOf(c.server, "resumes"+
			s.asLeader(c, ", still believing it is the leader of "))
	}
}

func (s *Story) asLeader(c *scene, words string) string {
	if c.before.Role != raft.Leader {
		return ""
	}
	return s.say("%s%v", words, c.before.Term)
}

// atCrash reports whether the server was the leader, and which entries it may lose. Only its
// restart shows what the disk kept.
func (s *Story) atCrash(c *scene) string {
	text := s.asLeader(c, " as leader of ")
	switch risk := (span{c.before.Durable + 1, c.before.Log.Last}); {
	case c.before.installed > c.before.Durable:
		text += s.say("; %s may not be on disk yet", s.takenOver(&c.before))
	case !risk.empty():
		text += s.say("; %v may not be on disk yet", risk)
	}
	return text
}

// loses reports whether the disk gave back less than there was.
func (c *scene) loses() bool {
	return c.life.Index < c.before.Log.Last || c.life.Term < c.before.Term
}

// restored describes the state that the disk gave back, and the part of the earlier state that is
// lost.
func (s *Story) restored(c *scene) string {
	r := &c.life
	text := s.say("on disk: %v", r.Term)
	if r.Peer != raft.None {
		text += s.say(", %s %v", s.words.VoteFor, r.Peer)
	}
	text += s.backText(c)
	text += pick(r.Index == 0, ", an empty log", ", "+s.say(s.words.LogThrough, r.Index))
	switch lost := (span{r.Index + 1, c.before.Log.Last}); {
	case c.before.installed > r.Index:
		text += s.say("; %s is lost", s.takenOver(&c.before))
	case !lost.empty():
		text += s.say("; %v%s %s lost", lost, s.labelOne(lost, c.lastTerm), lost.is())
	}
	if c.before.Term > r.Term {
		text += s.say("; it had not yet persisted %v", c.before.Term)
	}
	return text
}

// onDisk: a disk is damaged, or its server makes something of that.
func (s *Story) onDisk(r *record.Record) {
	if s.scene.life.Kind != 0 {
		s.closeScene() // it has crashed first
	}
	var what string
	switch r.Kind {
	case record.Damaged:
		what = "has undetected disk corruption: " + textOf(r)
		if vocabulary.IsDiskLoss(r) {
			what = "loses all data on its disk"
		}
		if r.Number != 0 {
			what += s.say(" (write %d)", r.Number)
		}
	case record.LogLost:
		what = s.say("has lost part of its log (the full log ended with %v of %v)%s; until "+
			"the log is repaired, %s", r.Index, r.EntryTerm, pick(r.Text == "", "", ": "+textOf(r)),
			s.words.Lacking)
	case record.LogRegained:
		s.tellOf(r.Server, "has recovered the lost part of its log")
		return
	case record.Distrusted:
		what = "is permanently out of service because its persistent state may be lost: " +
			textOf(r)
	}
	s.tell(s.of(r.Server, what).wrong())
}

// tellStalls: a thread is held after what it has done in the event.
func (s *Story) tellStalls() {
	for i := range s.stalls {
		r := &s.stalls[i]
		s.tellOf(r.Server, "stalls at "+textOf(r)+" for "+lasting(r.Bound))
	}
	s.stalls = s.stalls[:0]
}

// onFaultEnded: one event may end many faults, which one line tells.
func (s *Story) onFaultEnded(r *record.Record) {
	if len(s.ended) == 0 {
		s.endEvent()
		s.flush()
	}
	s.ended = append(s.ended, *r)
}

func (s *Story) tellEnded() {
	ended := s.ended
	s.ended = ended[:0]
	switch len(ended) {
	case 0:
	case 1:
		one := &ended[0]
		s.tell(ofAll("", s.say("=== fault %d ends: %s ===", one.Number, textOf(one))))
	default:
		numbers := ""
		for i := range ended {
			numbers += s.say(" %d", ended[i].Number)
		}
		s.tell(ofAll("", "=== faults"+numbers+" end ==="))
	}
}

// onRun: a fault begins, the cluster heals, or the run ends.
func (s *Story) onRun(r *record.Record) {
	s.endEvent()
	s.flush()
	if r.Kind == record.Finished {
		s.tellLinks()
		line := ofAll("end", ending(r))
		if r.Ending == record.Broken || r.Ending == record.Stuck {
			line = line.wrong()
		}
		s.tell(line)
		return
	}
	if r.Kind == record.Healed {
		s.tell(ofAll("", s.say("=== %s; the cluster has %s to converge ===",
			textOf(r), lasting(r.Bound))))
		return
	}
	for id := range s.servers {
		if r.Verb == record.Stand && r.Success && r.Servers.Has(raft.ServerID(id)) {
			s.servers[id].pushed = r.At
		}
	}
	what := s.say("fault %d: %s", r.Number, textOf(r))
	if r.Server != raft.None && !strings.Contains(r.Text+" ", " "+r.Server.String()+" ") {
		what += s.say(" (%v)", r.Server)
	}
	s.tell(ofAll("", "=== "+what+" ===").wrong())
}

// onPanicked: a server's node panicked, and whatever it had begun is left undone.
func (s *Story) onPanicked(r *record.Record) {
	s.endEvent()
	s.flush()
	line := ofAll("", "panics: "+textOf(r))
	if r.Server != raft.None {
		line.who, line.whoStyle = r.Server.String(), alarming
	}
	s.tell(line.wrong())
}

func ending(r *record.Record) string {
	text := "the run ends: " + textOf(r)
	switch r.Count {
	case 0:
		return text
	case 1:
		return text + "; 1 request is outstanding or was never sent"
	}
	return fmt.Sprintf("%s; %d requests are outstanding or were never sent", text, r.Count)
}

func (s *Story) onGroupsLed(r *record.Record) {
	s.endEvent()
	s.flush()
	s.tell(ofAll("", s.say("=== all %d other groups have a leader after %s ===",
		r.Count, lasting(r.Bound))))
}
