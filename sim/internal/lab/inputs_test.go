package lab

import (
	"maps"
	"slices"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// passingRecords returns the records of one kind in a run that must pass, and that must be the same
// once its scenario is written and read back.
func passingRecords(t *testing.T, text string, kind record.Kind) (records []record.Record) {
	t.Helper()
	s := parse(t, "inputs", text)
	var l Lab
	r := l.Run(s, 1, func(r *record.Record) {
		if r.Kind == kind {
			records = append(records, *r)
		}
	})
	if r.Status != Pass {
		t.Fatalf("got %v with the violation %+v, want a pass", r.Status, r.Violation)
	}
	if again := l.Run(parse(t, "written", string(s.TOML())), 1, nil); again.Hash != r.Hash {
		t.Errorf("the written scenario has trace %v, want %v", again.Hash, r.Hash)
	}
	return records
}

func TestSequenceNumbersFollowTheirBase(t *testing.T) {
	const text = `
num_clients = 1
workload = {requests_per_client = 3, retry = "50ms", sequence_base = 4_294_967_294}`
	var got []uint64
	for _, r := range passingRecords(t, text, record.Invoked) {
		got = append(got, r.Number)
	}
	if want := []uint64{0, 1<<32 - 1, 1 << 32, 1<<32 + 1}; !slices.Equal(got, want) { // 0 opens the session
		t.Errorf("sequence numbers %v, want %v", got, want)
	}
	if _, err := scenario.Parse("base.toml", []byte("workload.sequence_base = 5")); err == nil {
		t.Error("sequence_base is accepted without retry")
	}
}

func TestTogetherChangesSeveralServersAtOnce(t *testing.T) {
	first := raft.Servers(3)
	added := raft.SetOf(4, 5, 6)
	learn := raft.Membership{Voters: first, Learners: added}
	both := raft.Membership{Voters: first | added}
	const add, replace = `do = "add_node", count = 3`, `do = "replace_node", nodes = ["n1", "n2", "n3"]`
	for _, c := range []struct {
		fault, option string
		want          []raft.Membership
	}{
		{add, "", []raft.Membership{learn, both}},
		{add, `raft.join_delay = "100ms"`, []raft.Membership{learn, both}},
		{add, `raft.join_as = "voter"`, []raft.Membership{both}},
		{add + ", learner = true", "", []raft.Membership{learn}},
		{replace, "", []raft.Membership{learn, {Voters: added}}},
		{replace, `raft.join_as = "voter"`, []raft.Membership{both, {Voters: added}}},
	} {
		text := "num_nodes = 3\nduration = \"3s\"\n" + c.option +
			"\nfault = [{at = \"500ms\", together = true, " + c.fault + "}]"
		var got []raft.Membership
		for _, r := range passingRecords(t, text, record.Applied) {
			if r.Server == 6 && r.Entry == raft.Configuration && !r.Membership.IsJoint() {
				got = append(got, r.Membership)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s %s: configurations %v, want %v", c.fault, c.option, got, c.want)
		}
	}
}

func TestGuestsRejectTogether(t *testing.T) {
	const text = "protocol = \"wrapped\"\n[[fault]]\nat = \"1s\"\ndo = \"add_node\"\ncount = 2\ntogether = "
	for value, valid := range map[string]bool{"true": false, "false": true} {
		if _, err := scenario.Parse("guest.toml", []byte(text+value)); (err == nil) != valid {
			t.Errorf("together = %s: error %v, want valid: %v", value, err, valid)
		}
	}
}

func TestInvalidChangesAreRequestedAndRejected(t *testing.T) {
	const text = "num_nodes = 3\nduration = \"1s\"\nnum_clients = 0\ncaller.invalid_changes = \"10ms\""
	got := map[raft.Membership]bool{}
	for _, r := range passingRecords(t, text, record.ChangeAsked) {
		got[r.Membership] = true
		if raft.Refusal(r.Number) != raft.NoMembership {
			t.Errorf("the change to (%v) was rejected with %v, want %v",
				r.Membership, raft.Refusal(r.Number), raft.NoMembership)
		}
	}
	all := raft.Servers(3)
	want := map[raft.Membership]bool{
		{}: true, {Learners: all}: true,
		{Voters: all, Learners: raft.SetOf(1)}: true, {Voters: all, Outgoing: all}: true,
	}
	if !maps.Equal(got, want) {
		t.Errorf("requests for %v, want %v", got, want)
	}
}

const fromSnapshot = `
num_nodes = 3
duration = "2s"
caller.initial_snapshot = {index = 4_294_967_295, term = 65_535}
`

// TestIndexesAndTermsFollowTheInitialSnapshot also restarts a server that has written nothing, and
// adds one with an empty disk.
func TestIndexesAndTermsFollowTheInitialSnapshot(t *testing.T) {
	const text = fromSnapshot + `fault = [
	{at = "1us", do = "crash", node = "n3", for = "100ms"},
	{at = "500ms", do = "add_node"},
]`
	var first [5]raft.LogState
	for _, r := range slices.Backward(passingRecords(t, text, record.Applied)) {
		first[r.Server] = raft.LogState{Index: r.Index, Term: r.EntryTerm}
	}
	for id := 1; id < len(first); id++ {
		if want := (raft.LogState{Index: 1 << 32, Term: 1 << 16}); first[id] != want {
			t.Errorf("n%d first applies %+v, want %+v", id, first[id], want)
		}
	}
	if r := passingRecords(t, text, record.BecameLeader)[0]; r.Server != 1 || r.At > vtime.Time(100*vtime.Millisecond) {
		t.Errorf("%v is elected at %v, want n1 before any election timeout", r.Server, r.At)
	}
}

func TestLosingTheInitialSnapshotViolatesDurability(t *testing.T) {
	s := parse(t, "lost", fromSnapshot+`fault = [{at = "1us", do = "reinstall", node = "n3"}]`)
	if r := new(Lab).Run(s, 1, nil); r.Status != Violated || r.Violation.Check != check.Durability {
		t.Errorf("got %v with %+v, want a violation of durability", r.Status, r.Violation)
	}
}

func TestInitialSnapshotNeedsRaftAndDiskSpace(t *testing.T) {
	for line, valid := range map[string]bool{
		`protocol = "wrapped"`: false, "storage.capacity = 999": false, "storage.capacity = 1000": true,
	} {
		if _, err := scenario.Parse("snapshot.toml", []byte(fromSnapshot+line)); (err == nil) != valid {
			t.Errorf("%s: error %v, want valid: %v", line, err, valid)
		}
	}
	passingRecords(t, fromSnapshot+"storage.capacity = 1000\nnum_clients = 0", record.Started)
}
