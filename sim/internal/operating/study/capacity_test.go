package study

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"
)

func TestCapacity_LoadMoves(t *testing.T) {
	const slow, crash = `{at="0s",do="slow_cpu",by="1ms",`, `,{at="300ms",do="crash",node="n1"}]`
	for _, c := range []struct {
		name, clients, set string
		changesLeader      bool
		want               []int
	}{
		{"deposed", "10,300", "num_nodes=3", true, []int{1}},
		{"long election timeout", "300", "raft.election_timeout=1h..2h", false, nil},
		{"crash", "3", "fault=[" + slow + `node="n1"}` + crash, true, []int{0}},
		{"all are slow", "3", "fault=[" + slow + `nodes=["n1","n2","n3"]}` + crash, true, nil},
		{"the fault has ended", "3", "fault=[" + slow + `node="n1",for="100ms"}` + crash, true, nil},
		{"slow follower", "3", "fault=[" + slow + `node="n2"}]`, false, nil},
	} {
		r := studyOf(t, figureCases+"deposed.toml", "throughput", "1-2", "num_clients="+c.clients, c.set)
		if changed := r.meanOf(len(r.Rows)-1, elections) > 1; changed != c.changesLeader {
			t.Errorf("%s: the leader changed: %v, want %v", c.name, changed, c.changesLeader)
		}
		if got := r.movedCells(); !slices.Equal(got, c.want) || len(r.capacityWarnings()) != len(c.want) {
			t.Errorf("%s: the load moved in %v, want %v: %s", c.name, got, c.want, r.Summary())
		}
		if c.want != nil {
			golden.Printf(t, "%s: %q", c.name, r.capacityWarnings())
		}
	}
}

func TestCapacity_MoveIsStored(t *testing.T) {
	line, err := json.Marshal(run{Status: lab.Pass, Measures: make(values, len(allMetrics)), LoadMoved: true})
	if err != nil {
		t.Fatal(err)
	}
	if one, err := parseRun(line); err != nil || !one.LoadMoved {
		t.Errorf("%s: got %+v, %v", line, one, err)
	}
}

func TestCapacity_PeaksAndRises(t *testing.T) {
	for _, c := range []struct {
		name, loads string
		throughput  []float64 // 0 makes the cell fail
		peak        int
		rising      []int
	}{
		{"rising", "10,30,100", []float64{100, 200, 300}, 2, []int{2}},
		{"unsorted", "100,10,30", []float64{300, 100, 200}, 0, []int{0}},
		{"flat", "10,30,100", []float64{100, 200, 200}, 1, nil},
		{"almost flat", "10,30,100", []float64{100, 200, 210}, 2, nil},
		{"collapse", "10,30,100", []float64{100, 200, 50}, 1, nil},
		{"close loads", "90,95,100", []float64{90, 95, 100}, 2, []int{2}},
		{"highest load fails", "10,30,100", []float64{100, 200, 0}, 1, nil},
	} {
		s := synthetic(t, "1-20", len(c.throughput), func(cell int, _, _ *rand.Rand) float64 {
			return c.throughput[cell]
		})
		s.Axes[0] = Axis{Key: "num_clients", Values: strings.Split(c.loads, ",")}
		for i, load := range s.Axes[0].Values {
			s.Cells[i].Values[0] = load
		}
		draw := s.runCell
		s.runCell = func(w *timelimit.Lab, cell int, seed uint64) run {
			one := draw(w, cell, seed)
			if c.throughput[cell] == 0 {
				one.Status = lab.Unmet
				one.Failure = "too slow"
			}
			return one
		}
		r := finish(t, s)
		if !slices.Equal(r.peaks(), []int{c.peak}) || !slices.Equal(r.risingCells(), c.rising) ||
			len(r.warnings()) != len(c.rising) || !strings.Contains(r.Summary(), r.peakNote()) {
			t.Errorf("%+v: got the peaks %v, and %v rise: %s", c, r.peaks(), r.risingCells(), r.Summary())
		}
		golden.Printf(t, "%s: %s %q", c.name, r.peakNote(), r.warnings())
	}
}

// TestCapacity_BuiltInStudyLevelsOff runs the two highest loads of the built-in study.
func TestCapacity_BuiltInStudyLevelsOff(t *testing.T) {
	found, err := scenario.Find("capacity")
	if err != nil {
		t.Fatal(err)
	}
	var loads []string
	for _, v := range found.Study.Vary {
		if v.Key == "num_clients" {
			loads = v.Values[len(v.Values)-2:]
		}
	}
	r := studyOf(t, "capacity", "throughput", "1", "num_nodes=3,5", "num_clients="+strings.Join(loads, ","))
	if len(r.peaks()) != 2 || r.capacityWarnings() != nil {
		t.Error(r.Summary())
	}
}
