package check

import (
	"cmp"
	"fmt"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A survivorTracker handles a forced new cluster. It rewinds the view to the survivor's log and
// records which acknowledged writes were lost. It reports no violations itself.
type survivorTracker struct {
	family
	commit          *commitChecker
	linearizability *linearizabilityChecker

	survivors []survivor                          // in chronological order
	stoppedAt [raft.MaxServers + 1]vtime.Time     // when each server last stopped
	blocked   [raft.MaxServers + 1]raft.ServerSet // the servers that each one cannot reach
}

// survivor is a server that an operator has made the whole cluster, since a majority was gone for
// good. What was committed and is not in its log is lost, and that is all that changes: from then
// on its log is the truth that everything is compared with.
type survivor struct {
	id    raft.ServerID
	at    vtime.Time
	event uint64
	kept  raft.Index // through which its log has what was committed

	choices []choice       // the others whose disks were sound, those that were at hand first
	others  raft.ServerSet // all that there were
	rival   raft.ServerID  // the last of them that was elected later, or None
}

// choice is a server that the operator could have taken in the place of a survivor.
type choice struct {
	id    raft.ServerID
	kept  raft.Index
	until vtime.Time // when it was last at hand
	away  string     // why it was not, as a remark; "" if it was
}

func (c *survivorTracker) reset(f family, commit *commitChecker, l *linearizabilityChecker) {
	*c = survivorTracker{family: f, commit: commit, linearizability: l, survivors: c.survivors[:0]}
}

func (c *survivorTracker) onStopped(r *record.Record) { c.stoppedAt[r.Server] = r.At }

func (c *survivorTracker) onBlocked(r *record.Record) { c.blocked[r.Server] = r.Servers }

// onFault notes that a server is about to start as the whole cluster.
func (c *survivorTracker) onFault(r *record.Record) {
	if r.Verb == record.ForceCluster && r.Success {
		c.servers[r.Server].survives = true
		v := survivor{id: r.Server, at: r.At, event: r.Event, others: c.started.Without(r.Server)}
		for id := v.others.Next(raft.None); id != raft.None; id = v.others.Next(id) {
			s := &c.servers[id]
			if !c.outOfService.Has(id) && s.damage.cause == "" && !s.disk.isLogUnknown() {
				v.choices = append(v.choices, c.choiceOf(s, &c.servers[v.id]))
			}
		}
		slices.SortStableFunc(v.choices, func(a, b choice) int {
			return cmp.Compare(b.until, a.until)
		})
		c.survivors = append(c.survivors, v)
		c.forcedIn, c.leftBehind, c.forceFailed = v.event, v.others, true
	}
}

func (c *survivorTracker) choiceOf(s, chosen *server) choice {
	switch {
	case !c.alive.Has(s.id):
		since := c.stoppedAt[s.id]
		return choice{id: s.id, until: since, away: fmt.Sprintf(" (down since %v)", since)}
	case c.blocked[s.id].Has(chosen.id) || c.blocked[chosen.id].Has(s.id):
		return choice{id: s.id, until: c.at, away: fmt.Sprintf(" (partitioned from %v)", chosen.id)}
	}
	return choice{id: s.id, until: vtime.Never}
}

// resumeFrom makes the log of a survivor that of the cluster.
func (c *survivorTracker) resumeFrom(s *server, log prefix) {
	s.survives, c.forceFailed = false, false
	s.damage = damage{} // entries that its disk has lost are no longer part of the cluster's log
	v := &c.survivors[len(c.survivors)-1]
	committed := c.commitment(c.lastCommitted()).log
	v.kept = c.keeps(log, committed)
	for i, other := range v.choices {
		v.choices[i].kept = c.keeps(c.certainLog(&c.servers[other.id].disk), committed)
	}
	c.committed.cut(v.kept)
	c.commit.applied.cut(min(v.kept, c.commit.applied.last()))
	for i := range c.elections {
		if highest := &c.elections[i].highestCommit; highest.index > v.kept {
			highest.index, highest.log = v.kept, c.commitment(v.kept).log
		}
	}
	c.forgetLost(v.kept)
	c.linearizability.abandonHistory(v.kept)
	c.model.replay(&c.tree, &c.committed)
}

// keeps returns through which index a log has what is committed.
func (c *survivorTracker) keeps(log, committed prefix) raft.Index {
	if lost := c.tree.divergence(committed, log); lost != 0 {
		return lost - 1
	}
	return c.tree.nodes[committed].index
}

// forgetLost removes the effects of the entries after kept from all requests.
func (c *survivorTracker) forgetLost(kept raft.Index) {
	for n := c.requests.first; n < c.requests.next; n++ {
		req := c.requests.at(n)
		if req.doneAt > kept {
			req.lostTo, req.lostAt, req.doneAt = len(c.survivors), req.doneAt, 0
		}
		if req.appliedAt > kept {
			req.appliedAt, req.appliedReply = 0, reply{}
		}
		req.sentReply = reply{}
		req.since, req.toldBefore = min(req.since, kept), min(req.toldBefore, kept)
		req.mustSee = min(req.mustSee, kept)
	}
}

// replay makes the model what it was after the committed entries, which are all known.
func (m *model) replay(t *tree, committed *tail[commitment]) {
	clear(m.cells)
	clear(m.sessions)
	m.uses, m.usesDone = m.uses[:0], 0
	for i := range committed.items {
		e := &t.nodes[committed.items[i].log]
		if c, known := m.commands[e.digest]; known && e.kind == raft.Command {
			m.apply(e.index, &c)
		}
	}
}

// onBecameLeader notes that servers with the old configuration have elected a leader.
func (c *survivorTracker) onBecameLeader(s *server) {
	if c.isLeftBehind(s) {
		c.survivors[len(c.survivors)-1].rival = s.id
	}
}

// LostWrite is a write that was acknowledged, and that a survivor did not have.
type LostWrite struct {
	Survivor string `json:"survivor"` // the server that formed the new cluster
	Client   string `json:"client"`   // the client that received the acknowledgment
	Request  uint32 `json:"request"`  // the client's request number, from 1
	Action   string `json:"action"`   // "put", "write" or "delete"
	Key      string `json:"key"`      // the key written
	// the value, as the timeline shows it; "" for a delete
	Value string `json:"value"`
}

// losses implements [Checker.Survivors].
func (c *survivorTracker) losses() (words []string, all []LostWrite) {
	for i := range c.survivors {
		v := &c.survivors[i]
		lost := c.lostWith(i, v.kept)
		for _, req := range lost {
			all = append(all, LostWrite{
				v.id.String(), fmt.Sprintf("c%d", req.Client), req.Number, req.Action.String(),
				req.Key, req.Value,
			})
		}
		says := fmt.Sprintf("%v formed a new single-server cluster at %v and lost %s%s",
			v.id, v.at, c.listed(lost), c.otherChoices(i))
		if v.rival != raft.None {
			says += fmt.Sprintf("; %v returned with the old configuration and leads a second "+
				"cluster", v.rival)
		}
		words = append(words, says)
	}
	return words, all
}

// lostWith returns the acknowledged writes that are lost if the i-th survivor has the committed
// entries through kept.
func (c *survivorTracker) lostWith(i int, kept raft.Index) []*request {
	return c.writesThat(func(req *request) bool {
		if req.doneAt == 0 && req.lostTo == i+1 {
			return req.lostAt > kept
		}
		at := req.doneAt
		if at == 0 && req.lostTo > i+1 {
			at = req.lostAt
		}
		v := &c.survivors[i]
		return kept < at && at <= v.kept && req.answeredIn <= v.event
	})
}

// otherChoices says how many writes the others would have lost in the place of the i-th survivor.
// Servers of which the same is said are named together.
func (c *survivorTracker) otherChoices(i int) (words string) {
	var all []string
	servers := map[string]raft.ServerSet{}
	for _, other := range c.survivors[i].choices {
		says := other.away + " would have lost none"
		if n := len(c.lostWith(i, other.kept)); n > 0 {
			says = fmt.Sprintf("%s would have lost %d", other.away, n)
		}
		if servers[says] == 0 {
			all = append(all, says)
		}
		servers[says] = servers[says].With(other.id)
	}
	for _, says := range all {
		words += fmt.Sprintf("; %v%s", servers[says], says)
	}
	return words
}
