package explore

import (
	"fmt"
	"math"

	"raftkv/raft"
	"raftkv/sim/guest"
)

// Scope limits the histories that are explored. All else in them is free: messages take any time,
// arrive in any order, or never.
type Scope struct {
	Protocol   string // the name of a guest; empty for raftkv/raft
	Servers    int
	Terms      int // no server goes beyond this term
	Commands   int // that clients ask leaders to replicate, in all
	Crashes    int // after each, the server starts again at once
	Heartbeats int // how often leaders send them, in all
	Snapshots  int // that servers take, in all
	Reads      int // that leaders are asked for and answer without an entry, in all
	Transfers  int // how often leaders are asked to hand over to any other server, in all

	// Inflight is how many requests with entries a leader sends a follower before it has an answer.
	// 0 is as good as 1.
	Inflight int
	Batch    int // how many entries a request has at most; 0 is as good as 1
	Requests int // that a leader sends each follower; 0 is no limit

	PreVote     bool
	CheckQuorum bool // a leader may notice that it has no majority, and voters keep to theirs
	Copies      bool // a message may arrive again and again
	SlowDisks   bool // a disk may write later, and a crash loses what it has not written

	Theorems bool // only these are checked: see [Rule]
}

// The limits of a scope. What is beyond them would not end in a lifetime.
const (
	ServersMax = 5
	TermsMax   = 15
	countMax   = 15
	unlimited  = 255
)

// Check returns what is wrong with a scope, as a sentence about its flag.
func (s *Scope) Check() error {
	for _, c := range []struct {
		name             string
		value, low, high int
	}{
		{"servers", s.Servers, 1, ServersMax},
		{"terms", s.Terms, 1, TermsMax},
		{"commands", s.Commands, 0, countMax},
		{"crashes", s.Crashes, 0, countMax},
		{"heartbeats", s.Heartbeats, 0, countMax},
		{"snapshots", s.Snapshots, 0, countMax},
		{"reads", s.Reads, 0, countMax},
		{"transfers", s.Transfers, 0, countMax},
		{"inflight", s.Inflight, 0, countMax},
		{"batch", s.Batch, 0, countMax},
		{"requests", s.Requests, 0, math.MaxInt32},
	} {
		if c.value < c.low || c.value > c.high {
			return fmt.Errorf("-%s %d, want %d to %d", c.name, c.value, c.low, c.high)
		}
	}
	return s.checkProtocol()
}

// checkProtocol returns what the scope asks for and its protocol does not have.
func (s *Scope) checkProtocol() error {
	p, isGuest := guest.Named(s.Protocol)
	if isGuest && s.Transfers > 0 {
		return fmt.Errorf("-transfers: only those of %s can be explored", guest.Own)
	}
	for _, c := range []struct {
		flag, word string
		isAsked    bool
	}{
		{"pre-vote", "pre_vote", s.PreVote},
		{"check-quorum", "check_quorum", s.CheckQuorum},
		{"snapshots", "snapshot_every", s.Snapshots > 0},
		{"reads", "read_index", s.Reads > 0},
		{"inflight", "inflight_max", s.Inflight > 1},
		{"batch", "batch_max", s.Batch > 1},
	} {
		if isGuest && c.isAsked && !p.CanFollow(c.word) {
			return fmt.Errorf("-%s: %s does not follow %s", c.flag, p.Name, c.word)
		}
	}
	return nil
}

func (s *Scope) options() raft.Options {
	return raft.Options{
		BatchMax: max(1, s.Batch), InflightMax: max(1, s.Inflight),
		PreVote: s.PreVote, CheckQuorum: s.CheckQuorum,
	}
}

// limit returns how often something may happen, in all.
func (s *Scope) limit(a act) int {
	switch a {
	case propose:
		return s.Commands
	case crash:
		return s.Crashes
	case heartbeat:
		return s.Heartbeats
	case snapshot:
		return s.Snapshots
	case read:
		return s.Reads
	case transfer:
		return s.Transfers
	}
	return unlimited
}
