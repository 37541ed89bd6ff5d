package lab

import (
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/vtime"
)

const unrestricted = "storage.unrestricted = true\n"

// After a silent loss, these seeds violate vote_loyal, liveness, or linearizability. In the last, the server that
// has lost data is later removed.
func TestSilentLoss_CorrectCodePasses(t *testing.T) {
	for seed, lieSync := range map[uint64]string{705: "0.9", 3755: "0.8", 41153: "0.3", 270104382: "0.3"} {
		s := parse(t, "stress", "generate = true\n"+unrestricted+"storage.lie_sync = "+lieSync)
		r := new(Lab).Run(s, seed, nil)
		if r.Violation != nil || len(r.Excused) == 0 {
			t.Errorf("seed %d: got the violation %v and %d excused ones, want only excused ones",
				seed, r.Violation, len(r.Excused))
		}
	}
}

// The search for a linearization runs at the end, but its verdict is about the time of the read.
func TestSilentLoss_ExcusesNoEarlierStaleRead(t *testing.T) {
	const text = unrestricted + `storage.lie_sync = 1
		num_nodes = 3
		num_clients = 2
		raft = {first_leader = "n1", reads = "stale"}
		checks.exempt_stale_reads = false
		workload.script = [
			{at = "600ms", client = "c2", write = "b", value = "1", via = "n1"},
			{at = "700ms", client = "c2", write = "a", value = "1", via = "n1"},
			{at = "READ", client = "c1", get = "b", via = "n3"},
			{at = "3s", client = "c2", get = "a", via = "n3"},
		]
		fault = [
			{at = "500ms", do = "partition", groups = [["n1", "n2", "c1", "c2"], ["n3", "c1", "c2"]], for = "3s"},
			{at = "2s", do = "crash", node = "n2", for = "10ms"},
		]`
	for read, want := range map[string]check.Status{"1s": check.Violated, "2500ms": check.Excused} {
		var l Lab
		r := l.Run(parse(t, "stale", strings.Replace(text, "READ", read, 1)), 1, nil)
		if got := l.checker.Status(check.Linearizability); got != want {
			t.Errorf("with a stale read at %s, linearizability is %v, want %v", read, got, want)
		}
		for _, assumption := range r.BrokenAssumptions {
			if strings.Contains(assumption, "lie_sync") {
				t.Errorf("a false sync is blamed for a stale read at %s: %s", read, assumption)
			}
		}
	}
}

func TestSilentLoss_DoesNotExcuseAReplacedDisk(t *testing.T) {
	const text = unrestricted + `storage.lie_sync = 1
		num_nodes = 3
		duration = "3s"
		workload.think_time = "100ms"
		`
	for _, fault := range []string{
		`fault = [{at = "1s", do = "reinstall", nodes = ["n1", "n2", "n3"]}]`,
		`fault = [{at = "300ms", do = "revert_disk", nodes = ["n1", "n2", "n3"], for = "1s"}]`,
	} {
		for seed := range uint64(10) {
			if r := new(Lab).Run(parse(t, "replaced", text+fault), seed, nil); r.Status != Violated {
				t.Errorf("%s, seed %d: got %v, want a violation", fault, seed, r.Status)
			}
		}
	}
}

// Healing ends revert_disk without reverting, and restarts the servers from their own disks.
func TestSilentLoss_IsExcusedIfTheDiskIsNotReverted(t *testing.T) {
	s := parse(t, "kept", unrestricted+`storage.lie_sync = 1
		num_nodes = 3
		duration = "2s"
		workload = {think_time = "100ms", stop = "end"}
		fault = [
			{at = "300ms", do = "revert_disk", node = "n2", for = "1h"},
			{at = "400ms", do = "revert_disk", node = "n2", for = "600ms"},
			{at = "1000100us", do = "crash", node = "n2"},
		]`)
	if r := new(Lab).Run(s, 1, nil); r.Violation != nil || len(r.Excused) == 0 {
		t.Errorf("got the violation %v and %d excused ones, want only excused ones", r.Violation, len(r.Excused))
	}
}

// A sole voter that has lost its term leads it again, and writes other entries.
func TestSoleVoter_ViolatesSafetyAfterLosingSyncedWrites(t *testing.T) {
	const crash = `fault = [{at = "1s", do = "crash", node = "n1", for = "10ms"}]` + "\nstorage.lie_sync = 1\n"
	for _, test := range []struct{ check, keys string }{
		{"election_safety", `fault = [{at = "1s", do = "reinstall", node = "n1"}]`},
		{"election_safety", `fault = [{at = "0s", do = "revert_disk", node = "n1", for = "1s"}]`},
		{"election_safety", crash},
		{"election_safety", crash + unrestricted},
		{"log_matching", crash},
		{"log_matching", crash + unrestricted},
	} {
		s := parse(t, "sole-voter", `num_nodes = 1
			duration = "3s"
			workload = {think_time = "100ms", requests_per_client = 20}
			expect = {result = "fail", check = "`+test.check+`"}
			`+test.keys)
		for seed := range uint64(10) {
			if r := new(Lab).Run(s, seed, nil); r.Status != Pass {
				t.Errorf("%s, seed %d: got %v, want a violation of %s", test.keys, seed, r.Status, test.check)
			}
		}
	}
}

// In each run, n2 restarts after false syncs that lose nothing. The later reinstall must fail.
func TestSilentLoss_NeedsALostWrite(t *testing.T) {
	const text = unrestricted + `storage.lie_sync = 1
		num_nodes = 3
		workload = {think_time = "100ms", stop = "3s"}
		fault = [
			{at = "500ms", do = "crash", node = "n2", for = "100ms"},
			{at = "2s", do = "reinstall", nodes = ["n1", "n2", "n3"]},
		]
		`
	for _, keys := range []string{
		"storage.lose_unsynced = false",
		"storage.lose_unsynced = false\nprotocol = 'multipaxos'",
	} {
		for seed := range uint64(5) {
			if r := new(Lab).Run(parse(t, "kept", text+keys), seed, nil); r.Status != Violated || len(r.Excused) > 0 {
				t.Errorf("%s, seed %d: got %v with the excuses %v, want a violation", keys, seed, r.Status, r.Excused)
			}
		}
	}
}

// A crash may spare the writes of a false sync. The restart then excuses nothing.
func TestSilentLoss_IsNotExcusedIfTheWriteSurvives(t *testing.T) {
	s := parse(t, "torn", unrestricted+`storage.lie_sync = 0.5
		storage.reorder = 1
		num_nodes = 3
		workload = {think_time = "100ms", stop = "3s"}
		fault = [
			{at = "500ms", do = "crash", node = "n2", for = "100ms"},
			{at = "2s", do = "reinstall", nodes = ["n1", "n2", "n3"]},
		]`)
	const reinstall = vtime.Time(2 * vtime.Second)
	for seed := range uint64(60) {
		r := new(Lab).Run(s, seed, nil)
		hasLoss := len(r.Excused) > 0 && r.Excused[0].At < reinstall
		if hasLoss != (r.Status == Pass) {
			t.Errorf("seed %d: got %v with the excuses %v, want a pass only after a loss", seed, r.Status, r.Excused)
		}
	}
}

// Nothing is synced after the backup, so restoring it loses only the writes of false syncs.
func TestSilentLoss_IsExcusedAfterAHarmlessRevert(t *testing.T) {
	const text = unrestricted + `num_nodes = 3
		workload = {think_time = "100ms", stop = "2s"}
		fault = [
			{at = "400ms", do = "crash", node = "n2", for = "400ms"},
			{at = "500ms", do = "revert_disk", node = "n2", for = "100ms"},
		]
		storage.lie_sync = `
	for lieSync, isLost := range map[string]bool{"0": false, "1": true} {
		for seed := range uint64(5) {
			r := new(Lab).Run(parse(t, "harmless", text+lieSync), seed, nil)
			if r.Status != Pass || (len(r.Excused) > 0) != isLost {
				t.Errorf("lie_sync = %s, seed %d: got %v with the excuses %v", lieSync, seed, r.Status, r.Excused)
			}
		}
	}
}
