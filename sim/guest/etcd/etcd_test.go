package etcd

import (
	"reflect"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
	"raftkv/sim/trial"
)

// TestStories runs scenarios that reproduce problems found in etcd's library when it is used as
// documented. Each scenario expects a check to detect its problem.
func TestStories(t *testing.T) {
	trial.Run(t, trial.Seeds(1, 1), "testdata/leads-twice.toml", "testdata/late-lease.toml", "testdata/early-read.toml",
		"testdata/removed-leader.toml")
}

func TestStorms(t *testing.T) {
	for _, protocol := range []string{"etcd", "etcd-ready"} {
		t.Run(protocol, func(t *testing.T) {
			trial.Set("protocol="+protocol).Run(t, trial.Seeds(1, 20),
				"leader-crash", "election-storm", "log-storm", "squall")
			trial.Set("protocol="+protocol).Run(t, trial.Seeds(1, 3), "membership-storm")
		})
	}
}

// tickChecker is the "etcd" protocol with an added check that the adapter's tick count matches the
// node's.
type tickChecker struct {
	*adapter
	t *testing.T
}

var currentTest *testing.T

func init() {
	guest.Register(guest.Protocol{
		Name: "watched", Follows: []string{"pre_vote", "check_quorum", "read_index", "snapshot_every"},
		Start: func(s *guest.Start, out *raft.Output) guest.Guest {
			return tickChecker{newAdapter(storageMode{async: true, holdsRequests: true}, s, out), currentTest}
		},
	})
}

func (w tickChecker) Step(in *raft.Input, out *raft.Output) {
	w.adapter.Step(in, out)
	node := reflect.ValueOf(w.node).Elem().FieldByName("raft").Elem()
	elapsed := int(node.FieldByName("electionElapsed").Int())
	if w.view.Role != raft.Leader && elapsed != w.clock.elapsed {
		w.t.Errorf("%v has counted %d ticks after %+v, want %d", w.id, elapsed, *in, w.clock.elapsed)
	}
}

// TestTicks checks that the adapter resets its timers exactly when the node resets its tick count.
func TestTicks(t *testing.T) {
	currentTest = t
	trial.Set("protocol=watched").Run(t, trial.Seeds(1, 5), "election-storm", "squall")
}

// plainDiskKeys are the scenario keys of the disk behaviors that stress scenarios randomize. The
// seeds below were found with these behaviors off.
var plainDiskKeys = []string{"storage.serial_writes", "storage.snapshot_file"}

// plainDisks returns the settings that select etcd and turn off plainDiskKeys, followed by more.
func plainDisks(more ...string) trial.Settings {
	settings := trial.Set("protocol=etcd")
	for _, key := range plainDiskKeys {
		settings = append(settings, key+"=false")
	}
	return append(settings, more...)
}

// TestWhoHealsCanDecide checks that enough servers recover at the end of a run. They must form a
// majority of every configuration in any log, even though etcd does not use a configuration until
// it is applied.
func TestWhoHealsCanDecide(t *testing.T) {
	plainDisks().Run(t, trial.Seeds(737, 737), "squall")
	plainDisks().Run(t, trial.Seeds(1188, 1188), "log-storm")
	plainDisks("raft.pre_vote=true").Run(t, trial.Seeds(20008, 20008), "chaos")
}

// TestReadsInAChange checks a read that spans a membership change. The old voters confirm the read,
// but the leader serves it only after applying the change and starting the next one.
func TestReadsInAChange(t *testing.T) {
	plainDisks().Run(t, trial.Seeds(743, 743), "squall")
}

// TestTwoHeartbeatsFit checks that etcd-lease rejects a scenario in which two heartbeats do not fit
// in the election timeout, because the leader's lease could outlast its followers' timeouts.
func TestTwoHeartbeatsFit(t *testing.T) {
	for protocol, refused := range map[string]bool{"etcd": false, "etcd-lease": true} {
		const timers = "raft = {heartbeat = \"60ms\", election_timeout = \"100ms..200ms\"}\n"
		_, err := scenario.Parse("f.toml", []byte(timers+"protocol = \""+protocol+"\"\n"))
		if (err != nil) != refused {
			t.Errorf("%s: %v", protocol, err)
		}
	}
}

// TestRunsOfThePage checks that the runs listed in sim/docs/findings.md fail the expected checks.
func TestRunsOfThePage(t *testing.T) {
	for _, run := range []struct {
		name     string
		seed     uint64
		protocol string
		check    string
	}{
		{"damaged-learner", 9, "etcd", "liveness"},
		{"squall", 6943, "etcd", "liveness"},
		{"lease-storm", 44, "etcd-lease", "leader_steps_down"},
		{"lease-storm", 1142, "etcd-lease", "vote_loyal"},
	} {
		set := []scenario.Assignment{{Key: "protocol", Value: run.protocol}}
		if run.name == "squall" {
			for _, key := range plainDiskKeys {
				set = append(set, scenario.Assignment{Key: key, Value: "false"})
			}
		}
		s, err := scenario.Find(run.name, set...)
		if err != nil {
			t.Fatal(err)
		}
		r := new(lab.Lab).Run(s.Scenario, run.seed, nil)
		if r.Violation == nil || r.Violation.Check.String() != run.check {
			t.Errorf("%s with seed %d: %v, %+v", run.name, run.seed, r.Status, r.Violation)
		}
	}
}
