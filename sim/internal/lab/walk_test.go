package lab

import (
	"bytes"
	"fmt"
	"reflect"
	"testing"

	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/testutil/deeptest"
)

// TestWalk_PausingDoesNotChangeRun checks that pausing does not change a run. The state at each
// pause must equal that of a run that pauses only there, and the final result and timeline must
// equal those of an uninterrupted run.
func TestWalk_PausingDoesNotChangeRun(t *testing.T) {
	for seed := range uint64(20) {
		s := parse(t, "hostile", fmt.Sprintf(hostile, 1+seed%12, seed%5))
		options := timeline.Options{Servers: s.Cluster.Servers, Clients: s.Cluster.Clients}
		var whole, parts bytes.Buffer
		seen := timeline.New(&whole, options)
		want := new(Lab).Run(s, seed, seen.Observe)
		seen.Close()

		seen = timeline.New(&parts, options)
		walk := new(Lab).Walk(s, seed, seen.Observe)
		stride := 1 + seed*seed
		at := Moment{}
		for event := stride; at.Result == nil; event += stride {
			walk.Before(event)
			seen.Pause()
			at = walk.To(AfterEvent(event))
			seen.Pause()
			if event%deeptest.Of[uint64](997, 31) > stride {
				continue // comparing states is slow
			}
			if alone := new(Lab).RunUntil(s, seed, AfterEvent(event), nil); !reflect.DeepEqual(at, alone) {
				t.Fatalf("seed %d, after event %d: %+v, want %+v", seed, event, at, alone)
			}
		}
		seen.Close()
		if again := walk.To(AfterEvent(1)); !reflect.DeepEqual(*again.Result, want) {
			t.Fatalf("seed %d: the result is %+v, want %+v", seed, again.Result, want)
		}
		if parts.String() != whole.String() {
			t.Fatalf("seed %d: with pauses, the timeline is\n%s\nwant\n%s", seed, &parts, &whole)
		}
	}
}
