package traffic

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// lockstepMin is the number of consecutive elections that all servers must start together.
// Servers with independent timeouts can start a few together by coincidence.
const lockstepMin = 12

const lockstepHint = "all servers keep timing out at the same instants. Unless the election " +
	"timeout has a narrow range, their random number generators probably have the same seed. " +
	"The clock and Go's package variables start with the same values on every server, so seed " +
	"each generator at startup from sim_random or, in Go, from crypto/rand"

// observeCampaign notes the time of r if a server starts an election in it.
func (l *Log) observeCampaign(r *record.Record) {
	if r.Kind == record.Delivered {
		l.servers[r.Peer].lastReceived = r.At
	}
	if s := &l.servers[r.Server]; l.isCampaign(r) && s.campaigns[0] != r.At {
		copy(s.campaigns[1:], s.campaigns[:])
		s.campaigns[0] = r.At
	}
}

// isCampaign reports whether r shows the start of an election. If a black box reports no roles, any
// unprompted message counts, until an applied entry proves that the servers can elect a leader.
func (l *Log) isCampaign(r *record.Record) bool {
	if !l.hasRoles() {
		return r.Kind == record.Sent && r.At != l.servers[r.Server].lastReceived && l.applied == 0
	}
	return r.Kind == record.BecameCandidate || r.Kind == record.BecamePreCandidate
}

func (l *Log) hasRoles() bool { return l.protocol.Boot == nil || l.protocol.Roles }

// isLockstep reports whether all voters of a module keep starting elections at the same instants,
// with timeouts that they choose themselves. The simulator seeds a solution of the MIT lab itself.
func (p *Progress) isLockstep() bool {
	l := p.log
	isModule := l.protocol.Sum != "" && !l.protocol.MITLab
	voters := slices.DeleteFunc(l.expected(), func(id raft.ServerID) bool {
		return !l.voters.Has(id)
	})
	if !isModule || p.Leader != raft.None || len(voters) < 2 {
		return false
	}
	times := l.servers[voters[0]].campaigns
	newest := times[0]
	oldest := times[lockstepMin-1]
	// A server may sync its vote before it reports its role, so allow a tenth of a timeout. Without
	// roles, that would also match a reply that has waited for the disk.
	var tolerance vtime.Duration
	if l.hasRoles() {
		tolerance = newest.Sub(oldest) / (lockstepMin - 1) / 10
	}
	for _, id := range voters {
		// The run may have ended with one server an election ahead of another.
		for _, at := range times[1 : lockstepMin-1] {
			if s := &l.servers[id]; s.hasTimer || !s.campaignedNear(at, tolerance) {
				return false
			}
		}
	}
	return oldest != 0 && newest > p.From
}

func (s *server) campaignedNear(at vtime.Time, tolerance vtime.Duration) bool {
	return slices.ContainsFunc(s.campaigns[:], func(t vtime.Time) bool {
		return max(t, at).Sub(min(t, at)) <= tolerance
	})
}
