package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// TestMembership_DemotesAndPromotesServer checks that a demoted server becomes a learner and can be
// promoted again. Of two conflicting changes, the later one wins.
func TestMembership_DemotesAndPromotesServer(t *testing.T) {
	demoted := func(at vtime.Duration) fault.Fault { return on(record.Demote, 2, at, 0) }
	promoted := func(at vtime.Duration) fault.Fault { return on(record.Promote, 2, at, 0) }
	all := raft.Membership{Voters: raft.Servers(5)}
	others := raft.Membership{Voters: raft.Servers(5).Without(2), Learners: raft.SetOf(2)}
	for name, c := range map[string]struct {
		faults []fault.Fault
		want   raft.Membership
	}{
		"demoted":                {[]fault.Fault{demoted(500 * ms)}, others},
		"promoted again":         {[]fault.Fault{demoted(500 * ms), promoted(vtime.Second)}, all},
		"promoted again at once": {[]fault.Fault{demoted(500 * ms), promoted(501 * ms)}, all},
	} {
		t.Run(name, func(t *testing.T) {
			records, _ := run(t, defaultWorld(with(c.faults...), lasting(3*vtime.Second)), 1)
			var last raft.Membership
			for _, r := range records.of(record.Applied) {
				if r.Entry == raft.Configuration {
					last = r.Membership
				}
			}
			if last != c.want {
				t.Errorf("the last configuration is %+v, want %+v", last, c.want)
			}
		})
	}
}

// TestMembership_DoesNotPromoteServerBeingRemoved checks that a server whose removal was requested
// cannot be promoted. It is shut down soon after its removal, so the cluster must not count on its
// vote.
func TestMembership_DoesNotPromoteServerBeingRemoved(t *testing.T) {
	joins := fault.Fault{At: instant(100 * ms), Do: record.AddNode, Learns: true}
	const joiner raft.ServerID = 6
	promoted := on(record.Promote, joiner, 500*ms, 0)
	removed := on(record.RemoveNode, joiner, 500*ms, 0)
	for name, c := range map[string]struct {
		faults []fault.Fault
		votes  bool
	}{
		"promoted":               {[]fault.Fault{promoted}, true},
		"removed, then promoted": {[]fault.Fault{removed, promoted}, false},
	} {
		t.Run(name, func(t *testing.T) {
			config := defaultWorld(with(joins), with(c.faults...), lasting(3*vtime.Second))
			records, _ := run(t, config, 1)
			votes := false
			for _, r := range records.of(record.Appended) {
				votes = votes || r.Membership.Voters.Has(joiner)
			}
			if votes != c.votes {
				t.Errorf("n6 is a voter: got %v, want %v", votes, c.votes)
			}
		})
	}
}

// TestMembership_DoesNotPromoteUnhealedServerIfQuorumWouldNeedIt checks that the operator does not
// promote an unhealed server if the healed servers would then lack a majority.
func TestMembership_DoesNotPromoteUnhealedServerIfQuorumWouldNeedIt(t *testing.T) {
	w := new(World)
	runIn(t, w, defaultWorld(core(1, 2), lasting(vtime.Second), with(
		on(record.Demote, 3, 100*ms, 0), on(record.Crash, 3, 900*ms, 0),
		on(record.Demote, 2, 980*ms, 0), on(record.Promote, 3, 981*ms, 0), // deferred at first
	), func(c *Config) { c.Servers = 3 }), 1)
	wanted := w.membership.changes[len(w.membership.changes)-1]
	w.membership.advance(w.cluster.leader(), wanted.fault)
	if now := w.cluster.configuration(); wanted.joins != 3 || now.Voters.Has(3) {
		t.Errorf("got last change %v and membership %v, want the promotion of n3 requested but not applied",
			&wanted, now)
	}
}
