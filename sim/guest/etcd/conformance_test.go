package etcd

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"

	etcd "go.etcd.io/raft/v3"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/operating/importer"
	"raftkv/sim/internal/testutil/conformance"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/trial"
)

// A ticker runs the library as etcd does: it ticks once per heartbeat interval in every role, and
// the library samples its own election timeouts. The "etcd" protocol lets the simulator sample the
// timeouts instead, so it cannot test how the importer converts ticks to timeouts.
type ticker struct {
	*adapter
	random randomReader
}

// A randomReader supplies the library with the random numbers of a run.
type randomReader func(n int) int

func (random randomReader) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = byte(random(256))
	}
	return len(p), nil
}

func init() {
	guest.Register(guest.Protocol{
		Name: "ticker", Uniform: true,
		Unchecked: map[string]string{"vote_loyal": "it counts ticks instead of using the minimum election timer"},
		Follows: []string{
			"pre_vote", "check_quorum", "read_index", "inflight_max", "inflight_bytes", "snapshot_every",
			"trailing_entries", "transfer_leader", "join_as",
		},
		Start: func(s *guest.Start, out *raft.Output) guest.Guest {
			rand.Reader = randomReader(s.Random)
			defer func() { rand.Reader = constantReader{} }()
			a := newAdapter(storageMode{async: true, holdsRequests: true}, s, out)
			out.Arm = 1 << raft.HeartbeatTimer
			out.Draw = 0
			return ticker{a, s.Random}
		},
	})
}

func (w ticker) Step(in *raft.Input, out *raft.Output) {
	rand.Reader = w.random
	defer func() { rand.Reader = constantReader{} }()
	ticks := in.Type == raft.Timeout && in.Timer == raft.HeartbeatTimer
	switch {
	case ticks && w.view.Role != raft.Leader: // the adapter ticks only a leader
		w.node.Tick()
	case in.Type == raft.Timeout && in.Timer == raft.ElectionTimer: // the scenario's first leader
		for w.node.BasicStatus().RaftState == etcd.StateFollower {
			w.node.Tick()
		}
		in = &raft.Input{Type: raft.Timeout, Timer: raft.HeartbeatTimer}
	}
	w.adapter.Step(in, out)
	out.Arm = 0
	out.Draw = 0
	if ticks {
		out.Arm = 1 << raft.HeartbeatTimer
	}
}

// importedCase imports an etcd configuration. The timeouts are in milliseconds.
func importedCase(t *testing.T, servers, heartbeat, election int, preVote bool) *conformance.Case {
	var members []string
	for i := range servers {
		members = append(members, fmt.Sprintf("m%d=http://m%[1]d:2380", i))
	}
	config := fmt.Sprintf("initial-cluster: %s\nheartbeat-interval: %d\nelection-timeout: %d\npre-vote: %v\n",
		strings.Join(members, ","), heartbeat, election, preVote)
	cluster, err := importer.Read([]importer.File{{Name: "etcd.yaml", Data: []byte(config)}}, "etcd", "")
	if err != nil {
		t.Fatal(err)
	}
	return &conformance.Case{
		Scenario: cluster.Scenario(nil), Timeout: vtime.Duration(election) * vtime.Millisecond, Runs: 250,
		// The adapter derives ElectionTick from the minimum election timeout and the heartbeat interval.
		Library: []string{
			"protocol=ticker", fmt.Sprint("num_nodes=", servers), fmt.Sprint("raft.pre_vote=", preVote),
			fmt.Sprintf("raft.heartbeat=%dms", heartbeat),
			fmt.Sprintf("raft.election_timeout=%dms..%dms", election, 2*election),
		},
	}
}

// TestImportedFailover imports an etcd configuration and checks that raftkv/raft then fails over as
// etcd's library does.
func TestImportedFailover(t *testing.T) {
	for _, servers := range []int{3, 5} {
		for _, timeouts := range [][2]int{{100, 1000}, {500, 3000}} {
			for _, preVote := range []bool{true, false} {
				t.Run(fmt.Sprint(servers, timeouts, preVote), func(t *testing.T) {
					importedCase(t, servers, timeouts[0], timeouts[1], preVote).CompareFailover(t)
				})
			}
		}
	}
}

// TestImportedPause imports an etcd configuration and checks that raftkv/raft then tolerates a
// paused leader as etcd's library does.
func TestImportedPause(t *testing.T) {
	c := importedCase(t, 3, 100, 1000, true)
	for _, ms := range []vtime.Duration{700, 1200, 2000} {
		c.ComparePause(t, ms*vtime.Millisecond)
	}
}

// TestJoinAsVoter checks that the library passes the checks when new servers join directly as
// voters, as they do in imported scenarios.
func TestJoinAsVoter(t *testing.T) {
	trial.Set("protocol=etcd", "raft.join_as=voter").Run(t, trial.Seeds(1, 3), "replace-all", "election-storm")
}
