package lab

import (
	"math"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/testutil/golden"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
)

// wrapped adapts raftkv/raft to the guest interface. It exposes all the state that the interface
// can carry, so its runs must be identical to those of the built-in Raft.
type wrapped struct{ raft.Node }

func init() {
	guest.Register(guest.Protocol{
		Name: "wrapped", Start: startWrapped, Repairs: true, Reachability: true,
		Follows: strings.Fields("batch_max pre_vote check_quorum inflight_max inflight_bytes proposals_max " +
			"snapshot_every trailing_entries read_index lease " +
			"transfer_leader add_node remove_node replace_node promote demote force_new_cluster"),
		Unchecked: map[string]string{"append_goes_on": "it has no heartbeats"},
	})
}

func startWrapped(s *guest.Start, out *raft.Output) guest.Guest {
	w := new(wrapped)
	w.Init(s.ID, s.Founders, s.Options, out)
	if s.Again {
		w.Restart(s.Disk, out)
	}
	return w
}

func (w *wrapped) View() guest.View { return guest.ViewOf(&w.Node) }

func (w *wrapped) Holds(m *raft.Message) bool { return !w.Keeps(m.Promise()) }

// TestGuest_WrappedRaftHasSameTraceHash checks that raftkv/raft produces identical records natively
// and as a guest. The test does not randomize serial writes or snapshot files, because with those
// options the simulator orders a guest's writes more strictly than those of raftkv/raft.
func TestGuest_WrappedRaftHasSameTraceHash(t *testing.T) {
	t.Parallel()
	l := Lab{Unread: withHash}
	for _, name := range sampledNames() {
		t.Run(name, func(t *testing.T) {
			s := builtIn(t, name)
			s.Cluster.Ranges.Serial = world.Range{}
			s.Cluster.Ranges.SnapshotFile = world.Range{}
			s.Cluster.Server.Raft.FollowerReads = false // no guest has them
			own := l.Run(s, 42, nil)
			s.Cluster.Server.Protocol = "wrapped"
			if as := l.Run(s, 42, nil); as.Hash != own.Hash {
				t.Errorf("as a guest it has trace %v, want %v", as.Hash, own.Hash)
			}
		})
	}
}

// TestVerdict_ListsGuestLimitations checks that a verdict lists a guest's unsupported features and
// skipped checks.
func TestVerdict_ListsGuestLimitations(t *testing.T) {
	s := parse(t, "f", `protocol = "wrapped"`)
	r := new(Lab).Run(s, 1, nil)
	off := []string{
		"append_goes_on", "valid_state", "log_bounded", "follower_waits", "pre_vote_up_to_date", "learner_caught_up",
		"server_complies",
	}
	if g := r.Guest; g.Protocol != "wrapped" || !slices.Equal(g.Without, []string{"retained_max", "snapshot_chunk"}) ||
		len(g.Unchecked) != len(off) || !slices.Equal(r.names(check.Off), off) {
		t.Errorf("got %+v with the checks %q off, want wrapped without retained_max and snapshot_chunk, and %q off",
			*g, r.names(check.Off), off)
	}
	verdict := verdictOf(t, &r)
	for _, want := range append(off, "wrapped", "snapshot_chunk", "it has no heartbeats") {
		if !strings.Contains(strings.Join(strings.Fields(verdict), " "), want) {
			t.Errorf("the verdict lacks %q:\n%s", want, verdict)
		}
	}
	golden.Printf(t, "%s", verdict)
}

// TestGuest_RandomNumbersDependOnSeedAndStart checks that a guest's random numbers are determined
// by the seed and differ for each server and each restart.
func TestGuest_RandomNumbersDependOnSeedAndStart(t *testing.T) {
	var drawn []int
	guest.Register(guest.Protocol{Name: "dice", Start: func(s *guest.Start, out *raft.Output) guest.Guest {
		drawn = append(drawn, s.Random(math.MaxInt))
		return startWrapped(s, out)
	}})
	s := builtIn(t, "leader-crash")
	s.Cluster.Server.Protocol = "dice"
	all := map[int]bool{}
	for _, seed := range []uint64{1, 2} {
		drawn = nil
		new(Lab).Run(s, seed, nil)
		first := drawn
		drawn = nil
		new(Lab).Run(s, seed, nil)
		if !slices.Equal(drawn, first) {
			t.Errorf("seed %d: the second run sampled %v, want %v", seed, drawn, first)
		}
		for _, number := range drawn {
			all[number] = true
		}
	}
	if starts := 2 * len(drawn); len(drawn) <= s.Cluster.Servers || len(all) != starts {
		t.Errorf("%d starts sampled %d distinct numbers, want one each, including restarts", starts, len(all))
	}
}

// A durableCommitGuest persists its commit index and reports it after a restart.
type durableCommitGuest struct {
	*wrapped
	commit raft.Index
}

func (k durableCommitGuest) View() guest.View {
	v := k.wrapped.View()
	if v.Commit.Index < k.commit {
		v.Commit = raft.LogState{Index: k.commit, Term: k.Entry(k.commit).Term}
	}
	return v
}

// TestGuest_AppliesDurableCommitIndexOnRestart checks that a guest that restarts with a commit
// index applies entries before it receives any message.
func TestGuest_AppliesDurableCommitIndexOnRestart(t *testing.T) {
	guest.Register(guest.Protocol{Name: "knowing", Start: func(s *guest.Start, out *raft.Output) guest.Guest {
		k := durableCommitGuest{startWrapped(s, out).(*wrapped), s.Commit}
		out.ApplyThrough = s.Commit
		return k
	}})
	s := parse(t, "f", `protocol = "knowing"
num_nodes = 3
fault = [{do = "crash", node = "n2", at = "1s", for = "100ms"}]
`)
	applied, before := 0, false
	result := new(Lab).Run(s, 1, func(r *record.Record) {
		switch {
		case r.Server != 2:
		case r.Kind == record.Restarted:
			before = true
		case r.Kind == record.Delivered:
			before = false
		case r.Kind == record.Applied && before:
			applied++
		}
	})
	if applied < 5 || result.Violation != nil {
		t.Errorf("after its restart, n2 applied %d entries before any message, with the violation %+v; "+
			"want at least 5 and none", applied, result.Violation)
	}
}
