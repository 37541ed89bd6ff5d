package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// Who loses its vote goes on learning, and can have it back. Of two changes that undo each other the later one counts.
func TestAVoteIsTakenAndGivenBack(t *testing.T) {
	demoted := func(at vtime.Duration) fault.Fault { return on(record.Demote, 2, at, 0) }
	promoted := func(at vtime.Duration) fault.Fault { return on(record.Promote, 2, at, 0) }
	all := raft.Membership{Voters: raft.Servers(5)}
	others := raft.Membership{Voters: raft.Servers(5).Without(2), Learners: raft.SetOf(2)}
	for name, c := range map[string]struct {
		faults []fault.Fault
		want   raft.Membership
	}{
		"taken":              {[]fault.Fault{demoted(500 * ms)}, others},
		"given back":         {[]fault.Fault{demoted(500 * ms), promoted(vtime.Second)}, all},
		"given back at once": {[]fault.Fault{demoted(500 * ms), promoted(501 * ms)}, all},
	} {
		t.Run(name, func(t *testing.T) {
			told, _ := run(t, defaultWorld(with(c.faults...), lasting(3*vtime.Second)), 1)
			var last raft.Membership
			for _, r := range told.of(record.Applied) {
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

// A server that is removed is switched off soon. If it could join again before that, the cluster would count on a
// server that is gone.
func TestAServerThatIsToLeaveDoesNotJoinAgain(t *testing.T) {
	joins := fault.Fault{At: instant(100 * ms), Do: record.AddNode, Learns: true}
	const joiner raft.ServerID = 6
	promoted := on(record.Promote, joiner, 500*ms, 0)
	askedOut := on(record.RemoveNode, joiner, 500*ms, 0)
	for name, c := range map[string]struct {
		faults []fault.Fault
		votes  bool
	}{
		"promoted":                {[]fault.Fault{promoted}, true},
		"asked out, and promoted": {[]fault.Fault{askedOut, promoted}, false},
	} {
		t.Run(name, func(t *testing.T) {
			config := defaultWorld(with(joins), with(c.faults...), lasting(3*vtime.Second))
			told, _ := run(t, config, 1)
			votes := false
			for _, r := range told.of(record.Appended) {
				votes = votes || r.Membership.Voters.Has(joiner)
			}
			if votes != c.votes {
				t.Errorf("n6 has a vote: %v, want %v", votes, c.votes)
			}
		})
	}
}

// When a core has healed, nobody gets a vote without which the core could decide nothing.
func TestWhoHasNotHealedGetsNoVoteThatIsNeeded(t *testing.T) {
	w := new(World)
	runIn(t, w, defaultWorld(core(1, 2), lasting(vtime.Second), with(
		on(record.Demote, 3, 100*ms, 0), on(record.Crash, 3, 900*ms, 0),
		on(record.Demote, 2, 980*ms, 0), on(record.Promote, 3, 981*ms, 0), // which is refused at first
	), func(c *Config) { c.Servers = 3 }), 1)
	wanted := w.membership.changes[len(w.membership.changes)-1]
	w.membership.advance(w.cluster.leader(), wanted.fault)
	if now := w.cluster.configuration(); wanted.joins != 3 || now.Voters.Has(3) {
		t.Errorf("%v; now %v", &wanted, now)
	}
}
