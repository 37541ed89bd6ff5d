package server

import (
	"math/big"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/vtime"
)

// longest is the maximum duration. A timer with this duration never fires.
const longest = vtime.Duration(vtime.Never)

// scaled returns d * num / den, rounded up and capped at longest. It uses arbitrary-precision
// arithmetic.
func scaled(d vtime.Duration, num, den int64) vtime.Duration {
	product := new(big.Int).Mul(big.NewInt(int64(d)), big.NewInt(num))
	product.Add(product, big.NewInt(den-1))
	product.Div(product, big.NewInt(den))
	if product.Cmp(big.NewInt(int64(longest))) > 0 {
		return longest
	}
	return vtime.Duration(product.Int64())
}

// drawDuration generates durations, with a bias toward short ones and both ends of the range.
func drawDuration(t *rapid.T) vtime.Duration {
	edges := rapid.SampledFrom([]vtime.Duration{0, 1, 2, billion - 1, billion, longest / 2, longest - 1, longest})
	lengths := rapid.Custom(func(t *rapid.T) vtime.Duration {
		return vtime.Duration(rapid.Int64Range(0, int64(longest)).Draw(t, "lengths"))
	})
	short := rapid.Custom(func(t *rapid.T) vtime.Duration {
		return vtime.Duration(rapid.Int64Range(0, int64(vtime.Minute)).Draw(t, "short"))
	})
	return rapid.OneOf(edges, lengths, short).Draw(t, "span")
}

func drawDrift(t *rapid.T) int64 {
	edges := rapid.SampledFrom([]int64{0, 1, -1, billion / 2, -billion / 2, 1 - billion, billion})
	return rapid.OneOf(edges, rapid.Int64Range(1-billion, billion)).Draw(t, "drift")
}

// TestClocksAreExact checks that clock conversions are exact, rounded up to the nanosecond, for any
// drift and duration.
func TestClocksAreExact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := clock{drawDrift(t)}
		d := drawDuration(t)
		if got, want := c.toVirtual(d), scaled(d, billion, billion+c.drift); got != want {
			t.Fatalf("drift %d: toVirtual(%d) = %d, want %d", c.drift, d, got, want)
		}
		if got, want := c.toLocal(d), scaled(d, billion+c.drift, billion); got != want {
			t.Fatalf("drift %d: toLocal(%d) = %d, want %d", c.drift, d, got, want)
		}
	})
}

// TestNoTimerFiresEarly checks that toVirtual returns the earliest time at which the clock has
// advanced by the given duration.
func TestNoTimerFiresEarly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := clock{rapid.Int64Range(-billion/2, billion/2).Draw(t, "drift")}
		d := vtime.Duration(rapid.Int64Range(0, int64(vtime.Minute)).Draw(t, "span"))
		if back := c.toLocal(c.toVirtual(d)); back < d || back > d+2 {
			t.Fatalf("drift %d: toLocal(toVirtual(%d)) = %d, want 0 to 2ns more", c.drift, d, back)
		}
		if took := c.toVirtual(d); took > 0 && c.toLocalFloor(took-1) >= d && d > 0 {
			t.Fatalf("drift %d: toVirtual(%d) = %d, want an earlier time, at which the clock has already advanced "+
				"that far", c.drift, d, took)
		}
	})
}

// toLocalFloor is like toLocal but rounds down.
func (c clock) toLocalFloor(virtual vtime.Duration) vtime.Duration {
	product := new(big.Int).Mul(big.NewInt(int64(virtual)), big.NewInt(billion+c.drift))
	return vtime.Duration(product.Div(product, big.NewInt(billion)).Int64())
}

// TestClock_ConversionsAreIdentityWithoutDrift checks that conversions are the identity if there is
// no drift.
func TestClock_ConversionsAreIdentityWithoutDrift(t *testing.T) {
	for _, d := range []vtime.Duration{0, 1, vtime.Second, longest} {
		if (clock{}).toVirtual(d) != d || (clock{}).toLocal(d) != d {
			t.Errorf("%v: toVirtual() = %v, toLocal() = %v, want both unchanged",
				d, clock{}.toVirtual(d), clock{}.toLocal(d))
		}
	}
}
