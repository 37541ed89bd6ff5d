package sweep

import (
	"testing"

	"raftkv/sim/internal/lab"
)

func TestHealthyRunsDoNotHideStuckOnes(t *testing.T) {
	var g groups
	for _, needed := range []uint64{200, 0, 300, 100} {
		g.add(&Line{Status: lab.Undecided, Reasons: []string{reasonMaxEvents}, EventsNeeded: needed})
	}
	if len(g.all) != 2 || g.all[0].Count != 3 || g.all[0].eventsNeeded != 300 {
		t.Errorf("got %d groups; the first has %d runs and needs %d events",
			len(g.all), g.all[0].Count, g.all[0].eventsNeeded)
	}
}

func TestWhichRunsAreRepeated(t *testing.T) {
	r := &Report{TextOnly: true}
	s := subject(t, "plain", "")
	if r.needsRerun(&s, &Line{Reasons: []string{reasonStuck}}) {
		t.Error("a hang in raft/ is repeated")
	}
	if !r.needsRerun(&s, &Line{Reasons: []string{reasonMaxEvents}}) {
		t.Error("a run that has stopped answering is not repeated")
	}
}
