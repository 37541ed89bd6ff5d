package check

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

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

// RememberAll has the judges remember a run from its beginning, to go back to what a survivor
// knows, or a disk that is put back to a backup. Call it after Reset.
func (j *Judges) RememberAll() { j.keepsAll, j.requests.keep = true, math.MaxUint64 }

// noteSurvivor notes that a server is about to start as the whole cluster.
func (j *Judges) noteSurvivor(r *record.Record) {
	if r.Verb == record.ForceCluster && r.Success {
		j.servers[r.Server].survives = true
		v := survivor{id: r.Server, at: r.At, event: r.Event, others: j.started.Without(r.Server)}
		for id := v.others.Next(raft.None); id != raft.None; id = v.others.Next(id) {
			s := &j.servers[id]
			if !j.outOfService.Has(id) && s.damage.cause == "" && !s.disk.isLogUnknown() {
				v.choices = append(v.choices, j.choiceOf(s, &j.servers[v.id]))
			}
		}
		slices.SortStableFunc(v.choices, func(a, b choice) int {
			return cmp.Compare(b.until, a.until)
		})
		j.survivors = append(j.survivors, v)
	}
}

func (j *Judges) choiceOf(s, chosen *server) choice {
	switch {
	case !j.alive.Has(s.id):
		since := s.crashedAt
		return choice{id: s.id, until: since, away: fmt.Sprintf(" (down since %v)", since)}
	case s.blocked.Has(chosen.id) || chosen.blocked.Has(s.id):
		return choice{id: s.id, until: j.at, away: fmt.Sprintf(" (cut off from %v)", chosen.id)}
	}
	return choice{id: s.id, until: vtime.Never}
}

// logBefore returns the log that a disk has given back, without the entries by which an operator
// has made its server the whole cluster. They are the last ones, of a term that no disk had, and
// the server has never written them.
func (j *Judges) logBefore(s *server) prefix {
	log := s.tip()
	wrote := func(w *diskState) bool { return j.tree.begins(w.log, log) }
	if !s.survives || s.logUnknown || s.disk.mayHold(wrote) {
		s.survives = false // its disk was full, or could not be read
		return log
	}
	for term := j.tree.end(log).Term; j.tree.end(log).Term == term; {
		log = j.tree.nodes[log].parent
	}
	s.damage.reported = s.damage.reported || s.damage.cause != ""
	return log
}

// goOnFrom makes the log of a survivor that of the cluster.
func (j *Judges) goOnFrom(s *server, log prefix) {
	s.survives = false
	v := &j.survivors[len(j.survivors)-1]
	committed := j.commitment(j.lastCommitted()).log
	v.kept = j.keeps(log, committed)
	for i, c := range v.choices {
		v.choices[i].kept = j.keeps(j.certainLog(&j.servers[c.id].disk), committed)
	}
	j.committed.cut(v.kept)
	j.applied.cut(min(v.kept, j.applied.last()))
	for i := range j.elections {
		if c := &j.elections[i].highestCommit; c.index > v.kept {
			c.index, c.log = v.kept, j.commitment(v.kept).log
		}
	}
	j.forgetLost(v.kept)
	j.model.replay(&j.tree, &j.committed)
}

// keeps returns through which index a log has what is committed.
func (j *Judges) keeps(log, committed prefix) raft.Index {
	if lost := j.tree.divergence(committed, log); lost != 0 {
		return lost - 1
	}
	return j.tree.nodes[committed].index
}

// forgetLost forgets what entries did that are lost. What clients saw of a key before is no longer
// a part of its history, since they may have seen what was lost.
func (j *Judges) forgetLost(kept raft.Index) {
	for n := j.requests.first; n < j.requests.next; n++ {
		req := j.requests.at(n)
		if req.doneAt > kept {
			req.lostTo, req.lostAt, req.doneAt = len(j.survivors), req.doneAt, 0
		}
		if req.appliedAt > kept {
			req.appliedAt, req.appliedReply = 0, reply{}
		}
		req.sentReply = reply{}
		req.since, req.toldBefore = min(req.since, kept), min(req.toldBefore, kept)
		req.mustSee = min(req.mustSee, kept)
	}
	var requests [][]*request
	if j.keys.unexplained > 0 {
		requests = j.requestsByKey()
	}
	for i := range j.keys.all {
		key := &j.keys.all[i]
		if key.unexplained && !key.givenUp {
			j.judgeKey(uint32(i), requests[i])
			key.givenUp = true
		}
		key.highestTold, key.forgotten = min(key.highestTold, kept), j.records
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

// isFromBefore reports whether a request was last answered before a survivor became the cluster.
// The answer was judged as it left its server.
func (j *Judges) isFromBefore(req *request) bool {
	n := len(j.survivors)
	return n > 0 && req.answeredIn != 0 && req.answeredIn <= j.survivors[n-1].event
}

// isLeftBehind reports whether another server has become the whole cluster without this one.
func (j *Judges) isLeftBehind(s *server) bool {
	n := len(j.survivors)
	return n > 0 && j.survivors[n-1].others.Has(s.id)
}

// snapshotLeft returns the log that a snapshot stands for if it is on the disk of a server without
// which another became the whole cluster: what was committed then. Otherwise it returns empty.
func (j *Judges) snapshotLeft(r *record.Record, s *server) (log prefix) {
	if j.isLeftBehind(s) {
		s.disk.mayHold(func(w *diskState) bool {
			if j.tree.end(w.snapshot) == lastOf(r) {
				log = w.snapshot
			}
			return log != empty
		})
	}
	return log
}

// noteRival notes that servers with the old configuration have elected a leader.
func (j *Judges) noteRival(s *server) {
	if j.isLeftBehind(s) {
		j.survivors[len(j.survivors)-1].rival = s.id
	}
}

// LostWrite is a write that was acknowledged, and that a survivor did not have.
type LostWrite struct {
	Survivor string `json:"survivor"` // the server that became the whole cluster
	Client   string `json:"client"`   // that was told of the write
	Request  uint32 `json:"request"`  // its number among those of the client, from 1
	Action   string `json:"action"`   // "put", "write" or "delete"
	Key      string `json:"key"`      // that it changed
	Value    string `json:"value"`    // that it wrote, as the story has it; "" for a delete
}

// Survivors says of each server that became the whole cluster which acknowledged writes that has
// cost, and how many it would have cost with each of the others. It also returns these writes.
func (j *Judges) Survivors() (words []string, all []LostWrite) {
	for i := range j.survivors {
		v := &j.survivors[i]
		lost := j.lostWith(i, v.kept)
		for _, req := range lost {
			all = append(all, LostWrite{
				v.id.String(), fmt.Sprintf("c%d", req.Client), req.Number, req.Action.String(),
				req.Key, req.Value,
			})
		}
		says := fmt.Sprintf("%v became the whole cluster at %v, and lost %s%s",
			v.id, v.at, j.listed(lost), j.otherChoices(i))
		if v.rival != raft.None {
			says += fmt.Sprintf("; %v came back with the old configuration, and leads a second "+
				"cluster", v.rival)
		}
		words = append(words, says)
	}
	return words, all
}

// lostWith returns the acknowledged writes that are lost if the i-th survivor has the committed
// entries through kept.
func (j *Judges) lostWith(i int, kept raft.Index) []*request {
	return j.writesThat(func(req *request) bool {
		if req.doneAt == 0 && req.lostTo == i+1 {
			return req.lostAt > kept
		}
		at := req.doneAt
		if at == 0 && req.lostTo > i+1 {
			at = req.lostAt
		}
		v := &j.survivors[i]
		return kept < at && at <= v.kept && req.answeredIn <= v.event
	})
}

// otherChoices says how many writes the others would have lost in the place of the i-th survivor.
// Servers of which the same is said are named together.
func (j *Judges) otherChoices(i int) (words string) {
	var all []string
	servers := map[string]raft.ServerSet{}
	for _, c := range j.survivors[i].choices {
		says := c.away + " would have lost none"
		if n := len(j.lostWith(i, c.kept)); n > 0 {
			says = fmt.Sprintf("%s would have lost %d", c.away, n)
		}
		if servers[says] == 0 {
			all = append(all, says)
		}
		servers[says] = servers[says].With(c.id)
	}
	for _, says := range all {
		words += fmt.Sprintf("; %v%s", servers[says], says)
	}
	return words
}

// writesThat returns the acknowledged writes of which something is true.
func (j *Judges) writesThat(are func(*request) bool) (all []*request) {
	for n := j.requests.first; n < j.requests.next; n++ {
		req := j.requests.at(n)
		writes := req.Action.SetsValue() || req.Action == record.Delete
		if writes && req.Outcome == record.OK && are(req) {
			all = append(all, req)
		}
	}
	return all
}

// listed counts acknowledged writes, and names the first.
func (j *Judges) listed(writes []*request) string {
	n := len(writes)
	if n == 0 {
		return "no acknowledged write"
	}
	var names []string
	for _, req := range writes[:min(n, namedMax)] {
		names = append(names, j.name(requestID{req.Client, req.Number}))
	}
	words := text.Count(n, "acknowledged write") + ": " + strings.Join(names, ", ")
	if n > namedMax {
		words += fmt.Sprintf(" and %d more", n-namedMax)
	}
	return words
}
