package cases

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// usual is the election timeout of etcd and of hashicorp/raft, if nobody sets it.
const usual = time.Second

// program is one that servers run.
type program uint8

// The programs: first those with etcd's Raft. The last is any with hashicorp/raft.
const (
	etcd program = iota
	swarm
	consul
	vault
	nomad
	another
)

func (p program) ofHashicorp() bool { return p >= consul }

// traits are what a program does if nobody sets it, and what its settings are called.
type traits struct {
	name string
	port string // of its Raft
	// election is the election timeout, and most the longest that it allows.
	election, most time.Duration
	multiplier     string // the setting that multiplies [usual]; "" for none
	preVote        string // since when it has pre-vote, and how one gets it; "" if it has none
}

// Those of etcd are in its package embed. The others multiply the timers of hashicorp/raft, by 10
// at most.
var programs = [...]traits{
	etcd:  {name: "etcd", election: usual, most: 50 * time.Second},
	swarm: {lines.Swarm, "", 10 * usual, 50 * usual, "swarm-raft-election-tick", ""},
	consul: {"Consul", ":8300", 5 * usual, 10 * usual, "raft_multiplier",
		"pre-vote, which Consul has from 1.21 on, unless raft_prevote_disabled is set"},
	vault: {"Vault", ":8201", 5 * usual, 10 * usual, "performance_multiplier",
		"pre-vote, which Vault has from 1.18 on"},
	nomad: {"Nomad", ":4647", usual, 10 * usual, "raft_multiplier",
		"pre-vote, which Nomad has from 1.9 on"},
	another: {"hashicorp/raft", "", usual, 10 * usual, "",
		"pre-vote, which hashicorp/raft has from 1.7 on, unless PreVoteDisabled is set"},
}

// programOf returns the program that the servers run, by their addresses if it is not etcd.
func programOf(c *cluster.Cluster) program {
	switch {
	case c.Program == lines.Swarm:
		return swarm
	case c.IsEtcd():
		return etcd
	}
	for p := consul; p < another; p++ {
		isOne := func(id string) bool { return strings.HasSuffix(id, programs[p].port) }
		for i := range c.Servers {
			if slices.ContainsFunc(c.Servers[i].IDs, isOne) {
				return p
			}
		}
	}
	return another
}

// otherTimeouts returns the election timeouts that are worth a try.
func (s *settings) otherTimeouts() (others []time.Duration) {
	shorter := usual
	if !s.program.ofHashicorp() { // etcd refuses less than 5 heartbeats, and has 10 by default
		shorter = max(usual, 10*s.heartbeat)
	}
	if shorter < s.election {
		others = append(others, shorter)
	}
	for _, times := range []time.Duration{2, 5} {
		if longer := times * s.election; longer <= programs[s.program].most {
			others = append(others, longer)
		}
	}
	return others
}

// askFirst is how to have servers ask before they stand.
func (s *settings) askFirst() string {
	var major, minor int
	known, _ := fmt.Sscanf(s.version, "%d.%d", &major, &minor)
	switch minor += 100 * major; {
	case s.program != etcd:
		return programs[s.program].preVote
	case known < 2:
		return "--pre-vote=true, which etcd has from 3.4 on"
	case minor < 304:
		return "an upgrade to etcd 3.4 or later, with --pre-vote=true: " + s.version + " has none"
	case minor > 304 && !s.preVoteFrom.guessed: // it is on by default
		return "--pre-vote=false is set: take it away"
	}
	return "--pre-vote=true"
}

// waitFor is how to set an election timeout.
func (s *settings) waitFor(election time.Duration) string {
	multiplier := programs[s.program].multiplier
	switch {
	case s.program == etcd:
		return fmt.Sprintf("--election-timeout=%d in the place of %d", election.Milliseconds(),
			s.election.Milliseconds())
	case multiplier != "" && election%usual == 0 && s.election%usual == 0:
		return fmt.Sprintf("%s = %d, if it is %d so far", multiplier, election/usual,
			s.election/usual)
	}
	return fmt.Sprintf("a HeartbeatTimeout and an ElectionTimeout of %v, if they are %v so far",
		election, s.election)
}
