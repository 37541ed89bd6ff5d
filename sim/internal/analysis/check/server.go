package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A server is one server's state in the view.
type server struct {
	id  raft.ServerID
	log tail[prefix] // the log through each index

	// logUnknown is set if the records left a gap in the log. An unknown log is not checked: the
	// gap is the violation, and any others would only follow from it.
	logUnknown bool

	// A crash clears these fields.
	term            raft.Term      // currentTerm, as last recorded
	snapshotTerm    raft.Term      // of the snapshot that it restarted with, if above its disk's
	leadsTerm       raft.Term      // the term in which it is leader, or 0
	ledTerm         raft.Term      // the last term in which it was leader
	committedTerm   raft.Term      // the last term in which it was leader and committed an entry
	promisers       raft.ServerSet // the servers whose votes elected it
	commit          raft.Index
	applied         raft.Index
	state           uint64      // the digest of its store at applied
	lastVoteRequest voteRequest // the last one received
	heard           leaderNews
	owed            owedResponse // the next message that it must send or hold

	// These fields survive a crash.
	disk        disk
	damage      damage
	knew        raft.Index // the highest commit index of its earlier incarnations
	electedAt   vtime.Time // when it last became leader
	restartedIn uint64     // the event in which it last started
	restarting  bool       // its disk has not yet returned everything that it holds
	survives    bool       // it is about to start as the whole cluster; see survivor
}

// reset makes s a server that has not started and has an empty disk.
func (s *server) reset(id raft.ServerID) {
	*s = server{id: id, log: s.log, disk: disk{pending: s.disk.pending[:0]}}
	s.log.begin(0, empty)
}

// begin makes s a server with an empty log and nothing committed, as before its disk has given
// anything back.
func (s *server) begin() {
	s.log.begin(0, empty)
	s.logUnknown = false
	s.stop()
}

// stop clears what does not survive a crash. The log stays until the disk shows what it holds.
func (s *server) stop() {
	s.term, s.leadsTerm, s.ledTerm, s.committedTerm, s.promisers = 0, 0, 0, 0, 0
	s.snapshotTerm = 0
	s.knew = max(s.knew, s.commit)
	s.commit, s.applied, s.state = 0, 0, 0
	s.lastVoteRequest, s.heard = voteRequest{}, leaderNews{}
}

func (s *server) last() raft.Index { return s.log.last() }

// tip returns the whole log.
func (s *server) tip() prefix { return s.log.items[len(s.log.items)-1] }

// holds reports whether s has this log through index, or a snapshot in its place.
func (s *server) holds(log prefix, index raft.Index) bool {
	return index < s.log.base || index <= s.last() && *s.log.at(index) == log
}

// leads reports whether s leads a term. A server whose term has changed no longer leads, even if no
// record has said so.
func (s *server) leads(term raft.Term) bool { return s.leadsTerm != 0 && s.leadsTerm == term }

// hasLost reports whether a server may lack entries that it has acknowledged to the leader of a
// term: its disk has lost them, or a later leader has replaced them.
func (s *server) hasLost(term raft.Term) bool {
	return s.logUnknown || s.damage.lostLog != (raft.LogState{}) || s.term > term
}

// respondsToLeader reports whether r responds to the last leader that s heard from.
func (s *server) respondsToLeader(r *record.Record) bool {
	return (r.Message == raft.AppendEntriesResponse || r.Message == raft.InstallSnapshotResponse) &&
		r.Term == s.heard.requestTerm
}

// owedResponse is a response that a server owes to another; the zero value is none.
type owedResponse struct {
	message raft.MessageType
	to      raft.ServerID
}

// isGivenBy reports whether the message is the response. Some implementations answer a snapshot
// with AppendEntriesResponse.
func (o owedResponse) isGivenBy(r *record.Record) bool {
	return o.to == r.Peer && (o.message == r.Message ||
		o.message == raft.InstallSnapshotResponse && r.Message == raft.AppendEntriesResponse)
}

// leaderNews has what leaders told a server in the newest term in which one has sent it a request:
// AppendEntries, or a chunk of a snapshot.
type leaderNews struct {
	from     raft.ServerID
	term     raft.Term
	commit   raft.Index    // leaderCommit
	verified raft.Index    // the logs agree through here if the server accepts the request
	previous raft.LogState // and through here if it does not refuse it

	// The most that the requests before the last one have said.
	earlierCommit, earlierVerified raft.Index
	// committed is the highest index that leaders of earlier terms allowed it to commit.
	committed raft.Index

	requestTerm raft.Term  // of the last request: lower if it is from an earlier leader
	requestAt   vtime.Time // when it arrived
}

// hear notes that a leader has sent a request.
func (n *leaderNews) hear(r *record.Record) {
	if r.Term > n.term {
		all := n.remembered()
		*n = leaderNews{
			from: r.Server, term: r.Term,
			committed: max(n.committed, min(all.commit, all.verified)),
		}
	}
	n.requestTerm, n.requestAt = r.Term, r.At
}

// add notes what the request says.
func (n *leaderNews) add(r *record.Record, commit, verified raft.Index) {
	n.hear(r)
	if r.Term == n.term {
		n.earlierCommit = max(n.earlierCommit, n.commit)
		n.earlierVerified = max(n.earlierVerified, n.verified)
		n.commit, n.verified = commit, verified
		n.previous = raft.LogState{Index: r.Index, Term: r.EntryTerm}
	}
}

// refuse notes that the server refuses the last request.
func (n *leaderNews) refuse() { n.verified = 0 }

// remembered returns the news of a server that forgets nothing of what it was told, though requests
// overtake each other.
func (n leaderNews) remembered() leaderNews {
	n.commit = max(n.commit, n.earlierCommit)
	n.verified = max(n.verified, n.earlierVerified)
	return n
}
