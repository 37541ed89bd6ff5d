package multipaxos

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// TestWindow_FollowsTheLink sends values of 1 KiB as fast as the window allows, over a link that
// carries perTick of them in a heartbeat interval and has a round trip of roundTrip intervals.
func TestWindow_FollowsTheLink(t *testing.T) {
	const size, ticks = 1 << 10, 100
	value := pvalue{1, Value{Command: strings.Repeat("x", size)}}
	for _, link := range []struct{ perTick, roundTrip int }{{1, 1}, {10, 1}, {100, 1}, {100, 5}, {500, 3}} {
		var a acceptor
		var w window
		var sent, carried Slot
		var responded uint64
		sentBefore := make([]Slot, ticks+1)
		carriedBy := make([]Slot, ticks+1)
		for now := 1; now <= ticks; now++ {
			then := max(0, now-link.roundTrip)
			for int(responded) < then && sentBefore[responded+1] <= carriedBy[then] {
				responded++ // a heartbeat waits behind earlier values
			}
			w.update(&a, carriedBy[then], sent)
			w.onHeartbeat(responded, uint64(now))
			sentBefore[now] = sent
			for w.room() > 0 {
				a.pvalues = append(a.pvalues, value)
				sent++
				w.update(&a, carriedBy[then], sent)
			}
			carried = min(sent, carried+Slot(link.perTick))
			carriedBy[now] = carried
		}
		if got, want := int(carried-carriedBy[ticks/2]), link.perTick*ticks/2; got != want {
			t.Errorf("link %v: carried %d values in the second half, want %d", link, got, want)
		}
		if want := max(windowMin, 2*link.perTick*link.roundTrip*size); w.inFlight != want {
			t.Errorf("link %v: got %d bytes in flight, want %d", link, w.inFlight, want)
		}
	}
}

func TestWindow_CountsTheSlotsInFlight(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const slots = 20
		var s node
		var w window
		for i := range slots {
			s.pvalues = append(s.pvalues, pvalue{1, Value{Command: strings.Repeat("x", i)}})
		}
		for range 10 {
			s.compact(s.base + Slot(rapid.IntRange(0, 1).Draw(t, "compacted")))
			sent := Slot(rapid.IntRange(int(s.base), slots).Draw(t, "sent"))
			accepted := Slot(rapid.IntRange(0, int(sent)).Draw(t, "accepted"))
			w.update(&s.acceptor, accepted, sent)
			want := 0
			for slot := max(accepted, s.base) + 1; slot <= sent; slot++ {
				want += len(s.at(slot).value.Command)
			}
			if w.inFlight != want {
				t.Fatalf("got %d bytes in flight, want %d", w.inFlight, want)
			}
		}
	})
}
