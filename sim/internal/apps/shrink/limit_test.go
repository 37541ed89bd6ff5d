package shrink

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/scenario"
)

func TestLimit_KeepsTheCauseAndWhatEndedIt(t *testing.T) {
	for name, want := range map[string]string{
		"restarts":    "crash at 8s, crash at 9s, restart at 10.5s",
		"heals":       "partition at 6s, heal at 7.5s",
		"remedy":      "stall_store at 3s, crash at 4.5s",
		"two-causes":  "crash at 4s, crash at 5s",
		"snapshot":    "crash at 4s, restart at 6s",
		"two-pauses":  "pause at 3s, pause at 7s",
		"overlap":     "crash at 6s, pause at 6.5s",
		"slow-disks":  "slow_disk at 4.5s, slow_disk at 5s",
		"no-pre-vote": "isolate at 4s",
		"chain":       "crash at 1.3s",
		"quorum":      "crash at 2s",
	} {
		data, err := os.ReadFile(filepath.Join("testdata", "limits", name+".toml"))
		if err != nil {
			t.Fatal(err)
		}
		s, err := scenario.Parse(name, data)
		if err != nil {
			t.Fatal(err)
		}
		r := new(lab.Lab).Run(s, 1, nil)
		miss := lab.FirstMiss(&r)
		if miss == nil {
			t.Fatalf("%s: got %v, want a missed limit", name, r.Status)
		}
		small, _ := Limit(s, 1, miss, Options{Events: DefaultEvents})
		saved, err := scenario.Parse(name, small.TOML(name, 100))
		if err != nil {
			t.Fatal(err)
		}
		var faults []string
		for _, f := range saved.Cluster.Faults {
			faults = append(faults, f.Do.String()+" "+f.Begins())
		}
		if got := strings.Join(faults, ", "); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
		if r := new(lab.Lab).Run(saved, *saved.Seed, nil); miss.In(&r) == nil {
			t.Errorf("%s: the case has the status %v, want it to miss the limit", name, r.Status)
		}
	}
}

func TestNameTargets_FreezesFollowers(t *testing.T) {
	s, err := scenario.Parse("f", []byte(`fault = [
	{at = "50ms", do = "partition", groups = [["leader", "follower"]], for = "10ms"},
	{at = "70ms", do = "cut", link = {from = "leader", to = "n2"}, for = "10ms"}]`))
	if err != nil {
		t.Fatal(err)
	}
	h := newShrinker(s, Options{Events: DefaultEvents})
	h.first.Events, h.best.Events = 10_000, 10_000
	c := &h.recorded(s, 1, allDelays).Cluster
	if c.IsRandomized() || c.Faults[0].Groups[0].Len() != 2 || !c.Faults[1].HasRoles() {
		t.Errorf("got %v and %v, want names in the first and no randomness", &c.Faults[0], &c.Faults[1])
	}
}
