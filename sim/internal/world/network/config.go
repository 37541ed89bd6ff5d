package network

import (
	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
)

// Config is the configuration of the network. The zero value delivers everything at once.
type Config struct {
	Link                     // of all links, except for the differences
	Places      []Place      // the regions of servers and clients
	Differences []Difference // where two set the same key of a link, the later one counts
	Exceptions  []Exception  // for single messages

	// GiveUp is how long a message between servers can wait for its link, or for a busy server,
	// before it is dropped; 0 is for ever.
	GiveUp vtime.Duration

	// SilentCrashes makes every server that is down ignore connections instead of refusing them.
	SilentCrashes bool

	// Sessions says that clients use sessions. Only then are their messages and the answers
	// duplicated.
	Sessions bool
}

// Link is how messages fare on a link, in one direction. The zero value delivers each at once.
type Link struct {
	Latency   random.Distribution // of each message, in nanoseconds
	Tail      random.LongTail     // on top of it
	Loss      random.Ratio        // how many messages are lost
	Duplicate random.Ratio        // how many arrive twice; for clients see Config.Sessions
	// Bandwidth, in bytes a second, is how fast messages leave; 0 is no limit. The link sends one
	// message after another, and then each takes its latency. A message that is lost by chance uses
	// the link; one that a cut drops does not, nor does a duplicate, which is made on the way.
	Bandwidth uint64
	// Retransmit is how long after its loss a message between servers is sent again; 0 is never.
	// See [Link.backOff].
	Retransmit vtime.Duration
	// FIFO delivers messages in the order of sending, as TCP does: each message, and each
	// duplicate, waits for everything sent before it. Without FIFO, messages overtake each other.
	FIFO bool
}

// Place is the region of a server or a client; one of the two is set.
type Place struct {
	Server raft.ServerID
	Client uint32
	Region string
}

// Difference changes some links: all those from one end to the other. Nil fields change nothing.
type Difference struct {
	From, To End
	Both     bool // and back

	Latency    *random.Distribution
	Tail       *random.LongTail
	Loss       *random.Ratio
	Duplicate  *random.Ratio
	Bandwidth  *uint64
	Retransmit *vtime.Duration
	FIFO       *bool
}

// End is one end of some links: a server, or all servers and clients of a region. From a region to
// itself are the links within it.
type End struct {
	Server raft.ServerID
	Region string // if Server is None
}

// station is the end of one link: a server, or a client, whose server is None.
type station struct {
	server raft.ServerID
	region string // "" for none
}

func (e *End) has(s *station) bool {
	if e.Server != raft.None {
		return s.server == e.Server
	}
	return e.Region != "" && s.region == e.Region
}

func (d *Difference) concerns(from, to *station) bool {
	return d.From.has(from) && d.To.has(to) || d.Both && d.From.has(to) && d.To.has(from)
}

// change makes the difference to a link.
func (d *Difference) change(l *Link) {
	set(&l.Latency, d.Latency)
	set(&l.Tail, d.Tail)
	set(&l.Loss, d.Loss)
	set(&l.Duplicate, d.Duplicate)
	set(&l.Bandwidth, d.Bandwidth)
	set(&l.Retransmit, d.Retransmit)
	set(&l.FIFO, d.FIFO)
}

func set[V any](to, from *V) {
	if from != nil {
		*to = *from
	}
}
