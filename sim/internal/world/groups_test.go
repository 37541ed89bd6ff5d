package world

import (
	"testing"

	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/groups"
	"raftkv/sim/record"
)

func withGroupConfig(config groups.Config) func(*Config) {
	return func(c *Config) { c.Groups = config }
}

// TestGroupsShareTheFaultsOfTheirMachines checks that the other Raft groups elect new leaders when
// a machine crashes, pauses, or is isolated. A disk stall causes no election.
func TestGroupsShareTheFaultsOfTheirMachines(t *testing.T) {
	at := vtime.Second
	long := 500 * ms
	for _, test := range []struct {
		fault fault.Fault
		led   int // how often the last leaderless group elects a leader
	}{
		{on(record.Crash, 2, at, long), 2}, {on(record.Isolate, 2, at, long), 2},
		{on(record.Pause, 2, at, long), 2},
		{on(record.Restart, 2, at, 0), 1},
		{on(record.StallDisk, 2, at, long), 1},
	} {
		others := withGroupConfig(groups.Config{Count: 300, OneLog: true})
		config := defaultWorld(lasting(3*vtime.Second), others, with(test.fault))
		records, _ := run(t, config, 1)
		led := records.of(record.GroupsLed)
		if len(led) != test.led {
			t.Fatalf("%v: all groups gained a leader %d times, want %d", test.fault.Do, len(led), test.led)
		}
		last := led[len(led)-1]
		if last.Count != 300 || last.Bound > 1200*ms || (test.led == 2 && last.Bound < 100*ms) {
			t.Errorf("%v: %d groups had a leader after %v, want 300 within 1.2s (and 100ms or more after a failover)",
				test.fault.Do, last.Count, last.Bound)
		}
	}
}

// TestInbox_DropsMessagesOlderThanGiveUp checks that messages that wait too long in the inbox of a
// paused server are dropped.
func TestInbox_DropsMessagesOlderThanGiveUp(t *testing.T) {
	for _, limit := range []vtime.Duration{0, 300 * ms} {
		config := defaultWorld(lasting(3*vtime.Second), with(on(record.Pause, 2, vtime.Second, vtime.Second)))
		config.Network.GiveUp = limit
		records, _ := run(t, config, 1)
		late := records.of(record.Lost).where(func(r *record.Record) bool { return r.Text == frozen.LostInInbox })
		if most := 20; (limit == 0 && len(late) > 0) || (limit > 0 && (len(late) < 10 || len(late) > most)) {
			t.Errorf("limit %v: got %d dropped messages, want 0 without a limit and 10 to 20 with one",
				limit, len(late))
		}
	}
}

// TestOtherGroupsDelayHeartbeats checks that CPU contention with background groups delays the
// heartbeats of the fully simulated group. When the processors are overloaded, that group's
// followers must start elections.
func TestOtherGroupsDelayHeartbeats(t *testing.T) {
	for _, test := range []struct{ count, least, most int }{{0, 1, 1}, {1000, 1, 1}, {10_000, 10, 1000}} {
		config := defaultWorld(withGroupConfig(groups.Config{
			Count: test.count, Step: 10 * vtime.Microsecond, OneLog: true,
		}))
		config.Client.Requests, config.Client.ThinkTime = 100, constantly(100*ms)
		config.Duration = 20 * vtime.Second
		records, _ := run(t, config, 1)
		if elections := len(records.of(record.BecameCandidate)); elections < test.least || elections > test.most {
			t.Errorf("%d other groups: got %d elections, want %d to %d",
				test.count, elections, test.least, test.most)
		}
	}
}
