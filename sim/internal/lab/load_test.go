package lab

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
)

// TestReplication_SendsEachEntryAboutOnce checks replication efficiency. Without message loss, each
// entry must be sent to each follower about once, even if messages are reordered. All requests must
// complete when the load uses 80% of the bandwidth. With loss, only a few entries may be resent
// needlessly.
func TestReplication_SendsEachEntryAboutOnce(t *testing.T) {
	t.Parallel()
	const (
		cluster  = "num_nodes = 3\nnum_clients = 10\nduration = \"60s\"\n"
		requests = "[workload]\nkeys = {count = 200}\nrequests_per_client = 100\nmix = {put = 1, delete = 1}\n"
		light    = requests + "arrivals = {rate = 300}\n"
		heavy    = requests + "value_size = \"10KB\"\narrivals = {rate = 158}\n" // 79 puts of 10KB per second
		half     = requests + "value_size = \"10KB\"\narrivals = {rate = 80}\n"
	)
	seeds := deeptest.Of(1, 3)
	for _, test := range []struct {
		name, text string
		most       float64 // limit on the mean number of sends per entry and follower
		answered   float64
	}{
		{"light requests", cluster + light, 1.05, 1},
		{"at 80% of the bandwidth", cluster + "[network]\nbandwidth = \"1MB\"\n" + heavy, 1.05, 1},
		{"in order", cluster + "[network]\nbandwidth = \"1MB\"\nfifo = true\n" + heavy, 1.05, 1},
		{"over long links", cluster + "[network]\nlatency = \"60ms\"\n" +
			"[raft]\nelection_timeout = {min = \"500ms\", max = \"1s\"}\n" + light, 1.15, 1},
		{"to slow disks", cluster + "[storage]\nfsync = \"60ms\"\n" + light, 1.15, 1},
		{"with losses", cluster + "[network]\nbandwidth = \"1MB\"\nloss = 0.05\n" + half, 1.5, 0.85},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := parse(t, "load", test.text)
			sent := 0
			entries := 0
			asked := 0
			answered := 0
			for seed := range seeds {
				var l Lab
				l.Run(s, uint64(seed+1), func(r *record.Record) {
					switch {
					case r.Kind == record.Sent && r.Message == raft.AppendEntries:
						sent += int(r.Count)
					case r.Kind == record.Proposed:
						entries += s.Cluster.Servers - 1
					case r.Kind == record.Invoked:
						asked++
					case r.Kind == record.Returned && r.Outcome.Answered():
						answered++
					}
				})
			}
			if times := float64(sent) / float64(entries); times > test.most {
				t.Errorf("each entry is sent to each follower %.2f times, want at most %.2f", times, test.most)
			}
			if ratio := float64(answered) / float64(asked); asked != 1000*seeds || ratio < test.answered {
				t.Errorf("got %d requests, of which %.3f completed, want %d and %.3f",
					asked, ratio, 1000*seeds, test.answered)
			}
		})
	}
}

// TestRestartedFollower_CatchesUpWithLargeBacklog checks that a follower catches up after a
// restart. While it is down, the leader accumulates a backlog that is too large to resend at once,
// and then compacts it.
func TestRestartedFollower_CatchesUpWithLargeBacklog(t *testing.T) {
	for _, raft := range []string{"", "[raft]\nsnapshot_every = 100\ntrailing_entries = 10\n"} {
		s := parse(t, "away", "num_nodes = 3\nnum_clients = 3\n"+raft+
			"[workload]\nrequests_per_client = 200\nvalue_size = \"2KB\"\n"+
			"[[fault]]\ndo = \"crash\"\nnode = \"n3\"\nat = \"200ms\"\nfor = \"2s\"\n")
		l := Lab{Unread: onlyVerdict}
		for seed := uint64(1); seed <= deeptest.Of[uint64](3, 20); seed++ {
			if result := l.Run(s, seed, nil); result.Status != Pass {
				t.Errorf("%sseed %d: got %v, want a pass", raft, seed, result.Status)
			}
		}
	}
}

// TestRestartedFollower_InstallsOnlyNewestSnapshot checks that a restarted follower receives only
// the newest snapshot, even if the leader started to send an older one.
func TestRestartedFollower_InstallsOnlyNewestSnapshot(t *testing.T) {
	s := parse(t, "away", "num_nodes = 3\nnum_clients = 1\nduration = \"60s\"\n"+
		"[raft]\nsnapshot_every = 100\ntrailing_entries = 10\n"+
		"[workload]\nrequests_per_client = 600\n"+
		"[[fault]]\nat = \"1s\"\ndo = \"crash\"\nnode = \"n3\"\nfor = \"10s\"\n")
	for seed := uint64(1); seed <= 5; seed++ {
		var newest raft.Index // index of the newest snapshot on the other servers
		var installed []raft.Index
		away := false
		lag := raft.Index(0)
		var l Lab
		l.Run(s, seed, func(r *record.Record) {
			switch {
			case r.Kind == record.Crashed || r.Kind == record.Restarted:
				away = r.Kind == record.Crashed
			case r.Kind == record.SnapshotTaken && r.Server != 3:
				newest = max(newest, r.Index)
			case r.Kind == record.SnapshotInstalled && r.Server == 3:
				installed = append(installed, r.Index)
				lag = newest - r.Index
			}
		})
		if away || len(installed) != 1 || lag > 100 {
			t.Errorf("seed %d: n3 was sent the snapshots through %v, %d entries behind the newest, want one, "+
				"the newest", seed, installed, lag)
		}
	}
}
