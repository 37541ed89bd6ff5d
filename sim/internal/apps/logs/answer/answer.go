// Package answer says what happened to a cluster: who led, when and why that ended, and what the
// logs show of the reasons. It claims only what lines prove. Start reading at [Of].
package answer

import (
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/cluster"
)

// Answer is what happened.
type Answer struct {
	Leaderships []Leadership // in order
	Attempts    []Attempt    // to be elected, in vain; in order
	Faults      []Fault      // by their beginning
	Remarks     []Remark     // by server
}

// Leadership is the time in which a server led a term.
type Leadership struct {
	Leader   raft.ServerID
	Term     raft.Term // 0 if no line has it
	From, To time.Time
	Before   bool // it led already when a line first shows it
	End      End
	// Rivals led the same term, as other lines have it, from Rivalled on. Raft does not allow that.
	Rivals   raft.ServerSet
	Rivalled time.Time

	seen        time.Time // when a line last shows that it leads
	given       []int     // the places where servers gave it up, which have not heard it since
	first, last int       // the places of the first and the last event about it
	sure        bool      // a line proves it, and not only that somebody thought so
	closed      bool      // it has followed another since
}

// End is why a leadership ended.
type End struct {
	Cause Cause
	// By was elected instead, came with a higher term, or was handed the leadership.
	By   raft.ServerID
	Term raft.Term // that came with it
	// Heard are servers which still heard the leader then: they refused By their votes for it.
	Heard  raft.ServerSet
	Behind raft.Index // by how many entries By's log was behind theirs
	// Back is when the leader did something again after it had stood still or crashed; of one that
	// is gone, when a line shows that.
	Back time.Time
	// Left are the servers that gave it up before another was elected.
	Left raft.ServerSet
	// Latest says that it was lost at that time or before: a follower had waited in vain.
	Latest bool
	Handed bool   // it gave its place to By, as it was asked to, or since it was told to stop
	Reason string // of Stopped: why the process ended by itself, as it wrote; "" if it was told to
	// Unanswered says that it ran, and wrote that no majority answered it.
	Unanswered bool
	// Ran says that it wrote something while the others did not hear it. If not, it may have been
	// cut off or have stood still.
	Ran bool
	// Disk is how long the leader's disk took for a write meanwhile; 0 if no line says so.
	Disk time.Duration
	// Late is how late it had sent heartbeats right before it stepped down.
	Late time.Duration
	// Inferred says that no line has the time in which it stood still. But it wrote nothing for
	// longer than a leader does that runs and is not answered.
	Inferred bool
}

// Cause is a reason for which a leadership ended.
type Cause uint8

// The causes.
const (
	NotKnown   Cause = iota // the lines do not say it
	LogsEnd                 // it had not ended when the logs do
	Outranked               // a server came with a higher term
	Unheard                 // the others no longer heard it
	StoodStill              // it did nothing for a while
	Crashed                 // its process ended without a word: killed, or a crash
	Gone                    // the same, as the others show: nobody listens where it was
	Stopped                 // its process was told to stop
	NoQuorum                // no majority answered it, and it gave up
	HandedOver              // to another, as somebody asked for
	Unsaid                  // another led later, and no line tells when this one was lost
	TakenOut                // it was removed from the cluster
)

// Attempt is the time in which a server stood for election, once or again and again, and was not
// elected.
type Attempt struct {
	Server      raft.ServerID
	From, To    time.Time
	First, Last raft.Term // 0 if no line has them
	Times       int
	// Why it got no majority: who heard a leader, whose log was more up to date, who had voted for
	// another, who did not have it as a member, and whom it could not reach.
	Heard, Ahead, Voted, Unlisted, Unreached raft.ServerSet

	For      raft.ServerSet // who voted for it, if its own log is not here
	Behind   raft.Index     // by how many entries its log was behind at most
	Reasons  []string       // why it did not reach others, where lines say it
	Answered bool           // somebody answered it at all
	Left     bool           // it had left the cluster, or was removed from it
	Won      bool           // at last, after several in vain
	Open     bool           // it had not ended when the logs do

	stood   bool      // and did not only ask whether it could win
	moments int       // at which somebody got its request; several at once are one
	latest  time.Time // of them
	asked   bool      // for pre-votes: the candidacy that follows is the same attempt
	begins  bool      // the next line says how
}

// Fault is something that happened to a server or a link, as the lines show it.
type Fault struct {
	What     What
	Server   raft.ServerID
	Peer     raft.ServerID // of a Cut: messages from Server to Peer did not arrive
	From, To time.Time     // To is zero if it lasts until the logs end
	Likely   bool          // another fault would have left the same lines
	Told     bool          // of a Crash: the process was told to stop
	Reason   string        // of a Crash: why the process stopped by itself, as it wrote
	After    bool          // it began some time after From: that is the server's last word before
	Took     time.Duration // of a SlowDisk, the longest sync
}

// What is a kind of fault.
type What uint8

// The kinds of faults.
const (
	Crash    What = iota + 1 // the process ended; if it came back, until then
	Pause                    // the process did nothing
	Cut                      // the messages of one direction of a link did not arrive
	Isolated                 // nothing went between the server and the others
	SlowDisk                 // syncs took long
)

// Of returns what happened to a cluster.
func Of(c *cluster.Cluster) *Answer {
	f := newFinder(c)
	a := &Answer{Leaderships: f.leaderships()}
	a.Attempts = f.attempts()
	a.Faults = f.faults(a)
	a.Remarks = f.remarks(a)
	return a
}
