package goserver_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// secondVersion returns the keys that name version 2 of the server in testdata, in a module of its own.
func secondVersion(t *testing.T) string {
	dir := t.TempDir()
	module := []byte("module example.com/second\n\ngo 1.27\n")
	err := os.CopyFS(dir, os.DirFS("testdata/server"))
	if err := cmp.Or(err, os.WriteFile(filepath.Join(dir, "go.mod"), module, 0o666)); err != nil {
		t.Fatal(err)
	}
	edit(t, filepath.Join(dir, "version.go"), "version = 1", "version = 2")
	return fmt.Sprintf("upgrade = 'example.com/second'\nupgrade_module = %q\n", dir)
}

// firstFailure returns the result of the first seed that does not pass, or that of the last seed.
func firstFailure(s *scenario.Scenario, seeds uint64) (r lab.Result) {
	var l lab.Lab
	for seed := range seeds {
		if r = l.Run(s, seed+1, nil); r.Status != lab.Pass {
			break
		}
	}
	return r
}

// TestStressFindsAnIncompatibility checks a bug that neither version has by itself. The seeds that
// fail vary with the release of Go, and so do their symptoms.
func TestStressFindsAnIncompatibility(t *testing.T) {
	deeptest.Only(t, "compiles a second server")
	second := secondVersion(t)
	stress := func(flags, keys string) *scenario.Scenario {
		return load(t, describe(t, flags, keys), "generate = true")
	}
	wrong := stress("-bug new-format", second)
	controls := map[string]*scenario.Scenario{"bug": stress("", second), "upgrade": stress("-bug new-format", "")}
	var l lab.Lab
	for seed := uint64(1); seed <= 50; seed++ {
		r := l.Run(wrong, seed, nil)
		if r.Status == lab.Pass {
			continue
		}
		for name, s := range controls {
			if other := new(lab.Lab).Run(s, seed, nil); other.Status != lab.Pass {
				t.Fatalf("seed %d without the %s: status %v, violation %v", seed, name, other.Status, other.Violation)
			}
		}
		if r.Symptom == "lost write" {
			return
		}
	}
	t.Error("no seed loses a write")
}

// sameVersion returns the key that upgrades the server in testdata to itself, which needs no build.
func sameVersion(t *testing.T) string {
	dir, err := filepath.Abs("testdata/server")
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("upgrade = %q\n", dir)
}

// TestUpgrade checks that a server shuts down, and then starts with the new arguments after every stop.
func TestUpgrade(t *testing.T) {
	t.Parallel()
	keys := sameVersion(t) + "upgrade_args = '-id {i} -members {all:localhost:800{j}} -pidfile'"
	text := small(`{do = "upgrade", at = "1.1s", node = "n1", for = "100ms"}`,
		`{do = "crash", at = "2.5s", nodes = ["n1", "n2"], for = "100ms"}`)
	var got []string
	r := new(lab.Lab).Run(load(t, describe(t, "", keys), text), 1, func(r *record.Record) {
		if r.Kind == record.Printed && strings.Contains(r.Text, "stopping after") {
			got = append(got, r.Server.String()+" stops")
		} else if r.Kind == record.Written && r.Text == "write" && r.Key == "data/pid" {
			got = append(got, r.Server.String()+" is new")
		}
	})
	if want := []string{"n1 stops", "n1 is new", "n1 is new"}; r.Status != lab.Pass || !slices.Equal(got, want) {
		t.Errorf("status %v, violation %v, and events %q; want %q", r.Status, r.Violation, got, want)
	}
}

func TestStressUpgradesOneByOne(t *testing.T) {
	s := load(t, describe(t, "", sameVersion(t)), "generate = true")
	counts := map[int]int{}
	for seed := range uint64(60) {
		run := &s.ForSeed(seed).Cluster
		count := 0
		last := ""
		for _, f := range run.Faults {
			if f.Do != faultverb.Upgrade {
				continue
			}
			if f.After != last || f.At.Sub(0) >= run.Duration {
				t.Errorf("seed %d: %v at %v overlaps the last upgrade or the healing", seed, &f, f.At)
			}
			last = f.Name
			count++
		}
		counts[count]++
	}
	if counts[0] == 0 || counts[1]+counts[2] == 0 || counts[3] < 30 {
		t.Errorf("the seeds by their number of upgrades are %v; want mostly 3, and also fewer and none", counts)
	}
}

func TestUpgradeNeedsASecondVersion(t *testing.T) {
	for _, protocol := range []string{"raft", describe(t, "", "")} {
		_, err := scenario.Parse("", fmt.Appendf(nil,
			"protocol = %q\nfault = [{do = 'upgrade', at = '1s', node = 'n1', for = '1s'}]", protocol))
		if err == nil || strings.Count(err.Error(), "\n") > 0 || !strings.Contains(err.Error(), "second version") {
			t.Errorf("%s: error %v, want one about the second version", protocol, err)
		}
	}
	_, err := scenario.Parse("", fmt.Appendf(nil, "protocol = %q", describe(t, "", "upgrade = './missing'")))
	if err == nil || !strings.Contains(err.Error(), "upgrade: ") {
		t.Errorf("error %v, want one that names the key", err)
	}
}

// TestPlannedCrashOfSeveralServers checks servers that exit a second apart, before and after healing.
func TestPlannedCrashOfSeveralServers(t *testing.T) {
	const crash = `{do = "crash", planned = true, nodes = ["n1", "n2", "n3"], `
	for faults, want := range map[string]string{
		crash + `at = "1.9s", for = "100ms"}`: "n1 for 100ms, n2 for 100ms, n3 for 100ms",
		crash + `at = "3.5s", for = "100ms"}`: "n1 for 100ms, n2 for 100ms, n3 for 100ms",
		crash + `at = "1.85s"}, {do = "restart", at = "3.95s", nodes = ["n1", "n2", "n3"]}`: "" +
			"n1 for 2.1s, n2 for 1.1s, n3 for 100ms",
	} {
		t.Run(faults, func(t *testing.T) {
			t.Parallel()
			text := strings.Replace(three(faults), `"4s"`, `"4.2s"`, 1)
			var stopped [4]time.Duration
			var got []string
			r := new(lab.Lab).Run(load(t, describe(t, "-stagger 1s", ""), text), 1, func(r *record.Record) {
				if at := time.Duration(r.At); r.Kind == record.Crashed {
					stopped[r.Server] = at
				} else if r.Kind == record.Restarted {
					got = append(got, fmt.Sprint(r.Server, " for ", (at-stopped[r.Server]).Round(20*time.Millisecond)))
				}
			})
			if r.Status != lab.Pass || strings.Join(got, ", ") != want || len(r.Spared) > 0 {
				t.Errorf("status %v, violation %v, skipped %q, downtimes %q; want %q",
					r.Status, r.Violation, r.Spared, got, want)
			}
		})
	}
}
