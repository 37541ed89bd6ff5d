package goserver_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

const allDiskFaults = "disk_faults = ['rot', 'lose_write', 'io_error', 'disk_full']\n"

// three returns a scenario with three servers, whose clients write different keys from 2s to 3s.
func three(faults ...string) string {
	return strings.NewReplacer("num_nodes = 2", "num_nodes = 3", `duration = "3s"`, `duration = "4s"`,
		"mix = {write = 2, get = 2, delete = 1}", "mix = {write = 1}, keys = {count = 1000}, value_size = 400",
	).Replace(small(faults...))
}

// damagedBy runs a scenario, and also returns the servers whose disks have failed.
func damagedBy(s *scenario.Scenario, seed uint64) (r lab.Result, damaged raft.ServerSet) {
	r = new(lab.Lab).Run(s, seed, func(r *record.Record) {
		if r.Kind == record.Damaged {
			damaged = damaged.With(r.Server)
		}
	})
	return r, damaged
}

// TestDiskFaults checks that each fault exposes a bug of the primary, and that a careful one passes.
func TestDiskFaults(t *testing.T) {
	const restart = `{do = "crash", at = "3.5s", node = "n1", for = "100ms"}`
	corrupt := func(do string) string {
		return strings.Repeat(`{do = "`+do+`", at = "3s", node = "n1"}, `, 3) + restart
	}
	for _, c := range []struct{ careful, careless, scenario, shown string }{
		{"-guard", "", three(corrupt("rot")), "a bit has flipped"},
		{"-guard", "", three(corrupt("lose_write")), "is truncated"},
		{"", "-bug retry-sync",
			three(`{do = "io_error", when = "answered n1 #5", node = "n1", for = "200ms"}`, restart), "fails with EIO"},
		{"", "-bug ignore-write-error", three(`{do = "disk_full", at = "1s", node = "n1", for = "2s"}`, restart),
			"fails with ENOSPC"},
		{"", "-bug retry-sync", strings.Replace(three(restart), "reorder = 1.0", "io_error = 0.2", 1),
			"fails with EIO"},
	} {
		t.Run(c.shown, func(t *testing.T) {
			t.Parallel()
			careless := load(t, describe(t, c.careless, allDiskFaults), c.scenario)
			careful := load(t, describe(t, c.careful, allDiskFaults), c.scenario)
			var failure strings.Builder
			for seed := uint64(1); seed <= 30; seed++ {
				r := new(lab.Lab).Run(careless, seed, nil)
				if r.Status == lab.Pass { // the damage may be harmless, or excuse the server
					continue
				}
				if r, damaged := damagedBy(careful, seed); r.Status != lab.Pass || damaged != raft.SetOf(1) {
					t.Fatalf("seed %d of the careful server: status %v, violation %v, damaged %v",
						seed, r.Status, r.Violation, damaged)
				}
				failure.Reset()
				r.Explain(careless)
				r.WriteFailure(&failure, 200)
				if violated(&r) == "acknowledged" && strings.Contains(failure.String(), c.shown) {
					return
				}
			}
			t.Errorf("no seed has a lost write that shows %q; the last failure is\n%s", c.shown, &failure)
		})
	}
}

// TestOnlyDamageExcuses checks which servers may stay down.
func TestOnlyDamageExcuses(t *testing.T) {
	rot := func(node string) string {
		return fmt.Sprintf(`{do = "rot", at = "3s", node = %q}, `+
			`{do = "crash", at = "3s", node = %[1]q, for = "1ms"}`, node)
	}
	for _, c := range []struct {
		name, flags, faults, want string
		ending                    record.Ending
		damaged                   raft.ServerSet
	}{
		{"a backup that refuses to start", "", rot("n2"), "", record.Mended, raft.SetOf(2)},
		{"a majority is spared", "", rot("n2") + ", " + rot("n3"), "", record.Mended, raft.SetOf(2)},
		{"a fault without an effect", "-bug deaf-backup", `{do = "rot", at = "3s", node = "n2"}`,
			"liveness", record.Stuck, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			description := describe(t, c.flags, allDiskFaults+"every_server = true")
			r, damaged := damagedBy(load(t, description, three(c.faults)), 1)
			if violated(&r) != c.want || r.Ending != c.ending || damaged != c.damaged || len(r.Excused) > 0 {
				t.Errorf("violation %v, ending %v, damaged %v, excused %v", r.Violation, r.Ending, damaged, r.Excused)
			}
		})
	}
}

// TestADamagedMinorityMustNotStopTheCluster checks a description that claims a failover.
func TestADamagedMinorityMustNotStopTheCluster(t *testing.T) {
	t.Parallel()
	description := describe(t, "-guard", allDiskFaults)
	edit(t, description, "no_failover = true", "")
	text := three(strings.Repeat(`{do = "lose_write", at = "3s", node = "n1"}, `, 3) +
		`{do = "crash", at = "3s", node = "n1", for = "1ms"}`)
	if r := new(lab.Lab).Run(load(t, description, text), 1, nil); violated(&r) != "liveness" {
		t.Errorf("violation %v, want liveness", r.Violation)
	}
}

// TestSetupMayNeedADamagedServer checks a cluster that never acknowledges its first write.
func TestSetupMayNeedADamagedServer(t *testing.T) {
	t.Parallel()
	description := describe(t, "", allDiskFaults+"written = 'never'")
	edit(t, description, "no_failover = true", "")
	text := three(`{do = "rot", at = "3s", node = "n2"}, {do = "crash", at = "3s", node = "n2", for = "1ms"}`)
	r, damaged := damagedBy(load(t, description, text), 1)
	if r.Violation != nil || len(r.Excused) != 1 || damaged != raft.SetOf(2) {
		t.Errorf("violation %v, excused %v, damaged %v; want liveness excused", r.Violation, r.Excused, damaged)
	}
}

func TestStressDamagesAMinorityAsClaimed(t *testing.T) {
	s := load(t, describe(t, "", "disk_faults = ['rot', 'disk_full']"), "generate = true")
	var all faultverb.Set
	for seed := range uint64(40) {
		var victims raft.ServerSet
		for _, f := range s.ForSeed(seed).Cluster.Faults {
			if faultverb.OfFiles.Has(uint8(f.Do)) {
				all = all.With(uint8(f.Do))
				victims = victims | f.Node.Servers
			}
		}
		if victims.Len() > 1 {
			t.Errorf("seed %d damages %v", seed, victims)
		}
	}
	if all != 1<<faultverb.Rot|1<<faultverb.DiskFull {
		t.Errorf("stress injects %v, want disk_full and rot", all.Names())
	}
}

func TestStressWithFailingDisks(t *testing.T) {
	deeptest.Only(t, "runs a hundred seeds")
	if r := firstFailure(load(t, describe(t, "-guard", allDiskFaults), "generate = true"), 100); r.Status != lab.Pass {
		t.Errorf("seed %d of the careful server: status %v, violation %v", r.Seed, r.Status, r.Violation)
	}
	if r := firstFailure(load(t, describe(t, "", allDiskFaults), "generate = true"), 100); r.Violation == nil {
		t.Error("stress does not find that the server takes a corrupt record for a torn one")
	}
}

func TestDamageOfANamedFile(t *testing.T) {
	text := func(pattern string) string {
		return three(`{do = "rot", at = "3s", node = "n1", file = "`+pattern+`"}`,
			`{do = "crash", at = "3s", node = "n1", for = "1ms"}`)
	}
	description := describe(t, "", allDiskFaults)
	for pattern, want := range map[string]raft.ServerSet{"wal/*": raft.SetOf(1), "*.absent": 0} {
		r, damaged := damagedBy(load(t, description, text(pattern)), 1)
		isReported := slices.ContainsFunc(r.Caveats, func(c lab.Caveat) bool { return c.Kind == "not damaged" })
		if damaged != want || isReported != (want == 0) {
			t.Errorf("%s: damaged %v, want %v; caveats %v", pattern, damaged, want, r.Caveats)
		}
	}
	for protocol, pattern := range map[string]string{description: "[log", "raft": "log"} {
		_, err := scenario.Parse("", fmt.Appendf(nil, "protocol = %q\n%s", protocol, text(pattern)))
		if err == nil || !strings.Contains(err.Error(), "file = ") {
			t.Errorf("%s with %s: error %v, want one about the key file", protocol, pattern, err)
		}
	}
}

func TestDamageWithoutARestart(t *testing.T) {
	r, damaged := damagedBy(load(t, describe(t, "", allDiskFaults), three(`{do = "rot", at = "3s", node = "n1"}`)), 1)
	if damaged != 0 || !slices.ContainsFunc(r.Caveats, func(c lab.Caveat) bool { return c.Kind == "not damaged" }) {
		t.Errorf("damaged %v with caveats %v, want no damage and a caveat", damaged, r.Caveats)
	}
}

// TestAnErrorExcusesOneProcess checks a server that exits or hangs at a failed call, and may never start again.
func TestAnErrorExcusesOneProcess(t *testing.T) {
	for _, c := range []struct{ name, flags, keys, want string }{
		{"a correct server", "", "", ""},
		{"a panic", "-bug panic-at-restart", "", "no_panic"},
		{"a hang until the restart", "-bug wedge", "", ""},
		{"a hang, and then a panic", "-bug wedge-and-panic-at-restart", "", "no_panic"},
		{"a crash loop", "-bug crash-loop", "", "liveness"},
		{"needs_repair", "-bug panic-at-restart", "needs_repair = true", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			text := three(`{do = "disk_full", at = "1s", node = "n1", for = "1s"}`)
			r, damaged := damagedBy(load(t, describe(t, c.flags, allDiskFaults+c.keys), text), 1)
			if violated(&r) != c.want || damaged != raft.SetOf(1) || len(r.Excused) > 0 != (c.keys != "") {
				t.Errorf("violation %v, damaged %v, excused %v", r.Violation, damaged, r.Excused)
			}
		})
	}
}
