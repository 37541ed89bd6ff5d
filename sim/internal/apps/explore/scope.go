package explore

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/text"
)

// Scope limits the histories that are explored. All else in them is free: messages take any time,
// arrive in any order, or never.
type Scope struct {
	Protocol string // the name of a guest; empty for raftkv/raft
	// From names the moment at which all histories begin; "" for the start of a cluster. Then the
	// servers and their options are those of the moment: see [Scope.Begin].
	From   string
	moment *moment

	Servers    int // that vote at the start
	Terms      int // no server goes beyond this term; from a moment, beyond so many more
	Timeouts   int // how often a server waits in vain for a leader, in all; 0 is no limit
	Commands   int // the number of commands that clients propose
	Crashes    int // the number of crashes; the server restarts immediately
	Heartbeats int // the number of heartbeat timeouts
	Snapshots  int // the number of snapshots that servers take
	Reads      int // the number of ReadIndex reads
	Transfers  int // the number of leadership transfers

	Unreachable int // the number of [raft.Unreachable] inputs

	// Changes are the voters that an operator wants, each once, of any server at any time. Servers
	// in them that do not vote at the start are learners until then.
	Changes [changesMax]raft.ServerSet

	// Inflight is how many requests with entries a leader sends a follower before it has an answer.
	// 0 is as good as 1.
	Inflight int
	Batch    int // how many entries a request has at most; 0 is as good as 1
	Requests int // that a leader sends each follower; 0 is no limit

	SnapshotChunk int // the maximum size of a chunk in bytes; 0 means the default of package raft

	// EarlyTimeouts lets the election timer fire before the minimum election timer.
	EarlyTimeouts bool

	PreVote     bool
	CheckQuorum bool // a leader may notice that it has no majority, and voters keep to theirs
	Copies      bool // a message may arrive again and again
	SlowDisks   bool // a disk may write later, and a crash loses what it has not written

	Theorems bool // only these are checked: see [Rule]
	only     Rule // the one rule that is checked; "" for all
}

// The limits of a scope. What is beyond them would not end in a lifetime.
const (
	ServersMax = 5
	placesMax  = 7 // servers of a moment
	TermsMax   = 15
	changesMax = 3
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
		{"timeouts", s.Timeouts, 0, countMax},
		{"commands", s.Commands, 0, countMax},
		{"crashes", s.Crashes, 0, countMax},
		{"heartbeats", s.Heartbeats, 0, countMax},
		{"snapshots", s.Snapshots, 0, countMax},
		{"reads", s.Reads, 0, countMax},
		{"transfers", s.Transfers, 0, countMax},
		{"unreachable", s.Unreachable, 0, countMax},
		{"snapshot-chunk", s.SnapshotChunk, 0, math.MaxInt32},
		{"inflight", s.Inflight, 0, countMax},
		{"batch", s.Batch, 0, countMax},
		{"requests", s.Requests, 0, math.MaxInt32},
	} {
		if (c.value < c.low || c.value > c.high) && (c.name != "servers" || s.moment == nil) {
			return fmt.Errorf("invalid -%s %d; want %d to %d", c.name, c.value, c.low, c.high)
		}
	}
	switch all, wanted := s.everybody(), s.wanted(); {
	case s.moment == nil && (all.Len() > ServersMax || all != raft.Servers(all.Len())):
		return fmt.Errorf("-change: the cluster would consist of %v; use at most %d servers, "+
			"numbered consecutively from n1", all, ServersMax)
	case s.moment == nil && s.Changes == [changesMax]raft.ServerSet{s.founders().Voters}:
		return fmt.Errorf("-change: %v are already the voters; name a different set", wanted)
	case wanted&^all != 0:
		return fmt.Errorf("-change: the start state does not include %v; choose from %v",
			wanted&^all, all)
	case s.moment != nil && s.moment.leases && s.Reads > 0:
		return errors.New("-reads: these servers use lease reads, which explore cannot check " +
			"because it does not model time")
	}
	return s.checkProtocol()
}

// AddChange adds the voters that an operator wants: "n1,n2,n4".
func (s *Scope) AddChange(voters string) error {
	set, free := setOf(voters), slices.Index(s.Changes[:], 0)
	if set == 0 || free < 0 {
		return fmt.Errorf("invalid -change %s; want the new voters, such as n1,n2,n4, in at "+
			"most %d changes", text.Word(voters), changesMax)
	}
	s.Changes[free] = set
	return nil
}

// setOf returns the servers in a list such as n1,n2; none if there is anything else in it.
func setOf(names string) (set raft.ServerSet) {
	for name := range strings.SplitSeq(names, ",") {
		digits, named := strings.CutPrefix(strings.TrimSpace(name), "n")
		n, err := strconv.Atoi(digits)
		if !named || err != nil || n < 1 || n > raft.MaxServers {
			return 0
		}
		set = set.With(raft.ServerID(n))
	}
	return set
}

// wanted returns the servers that some change names.
func (s *Scope) wanted() (all raft.ServerSet) {
	for _, voters := range s.Changes {
		all |= voters
	}
	return all
}

// everybody returns all servers. Their places in a [cluster] are in the order of their ids.
func (s *Scope) everybody() raft.ServerSet {
	if s.moment != nil {
		return s.moment.present
	}
	return raft.Servers(s.Servers) | s.wanted()
}

// place returns the place of a server, and idAt the server at a place.
func (s *Scope) place(id raft.ServerID) int {
	return (s.everybody() & raft.Servers(int(id)-1)).Len()
}

func (s *Scope) idAt(place int) (id raft.ServerID) {
	for range place + 1 {
		id = s.everybody().Next(id)
	}
	return id
}

// founders returns the first configuration.
func (s *Scope) founders() raft.Membership {
	if s.moment != nil {
		return s.moment.founders
	}
	voters := raft.Servers(s.Servers)
	return raft.Membership{Voters: voters, Learners: s.wanted() &^ voters}
}

// checkProtocol returns what the scope asks for and its protocol does not have.
func (s *Scope) checkProtocol() error {
	p, isGuest := guest.Named(s.Protocol)
	if isGuest && s.Transfers > 0 {
		return fmt.Errorf("-transfers is supported only for protocol %s", guest.Own)
	}
	if isGuest && s.Unreachable > 0 && !p.Reachability {
		return fmt.Errorf("-unreachable: %s does not accept reports of unreachable servers", p.Name)
	}
	for _, c := range []struct {
		flag, word string
		isAsked    bool
	}{
		{"pre-vote", "pre_vote", s.PreVote},
		{"check-quorum", "check_quorum", s.CheckQuorum},
		{"snapshots", "snapshot_every", s.Snapshots > 0},
		{"snapshot-chunk", "snapshot_chunk", s.SnapshotChunk > 0},
		{"reads", "read_index", s.Reads > 0},
		{"change", "remove_node", s.wanted() != 0},
		{"change", "promote", s.founders().Learners != 0 && s.moment == nil},
		{"inflight", "inflight_max", s.Inflight > 1},
		{"batch", "batch_max", s.Batch > 1},
	} {
		if isGuest && c.isAsked && !p.CanFollow(c.word) {
			return fmt.Errorf("-%s: %s does not support %s", c.flag, p.Name, c.word)
		}
	}
	return nil
}

func (s *Scope) options() raft.Options {
	return raft.Options{
		BatchMax: max(1, s.Batch), InflightMax: max(1, s.Inflight),
		PreVote: s.PreVote, CheckQuorum: s.CheckQuorum, SnapshotChunk: s.SnapshotChunk,
	}
}

// store returns the options of the servers' key-value stores.
func (s *Scope) store() kv.Options {
	if s.moment != nil {
		return s.moment.store
	}
	return kv.Options{}
}
