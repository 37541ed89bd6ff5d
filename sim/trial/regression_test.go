package trial

import "testing"

// A minimum number of runs, as sim replay has, would make the tests of a whole server slow.
func TestBudgetFor_EndsWithItsEvents(t *testing.T) {
	for _, n := range []int{1, 10, 1000} {
		if b := budgetFor(n); b.MinRuns != 0 || b.Events > maxEventsPerCase {
			t.Errorf("%d failures: got %+v, want at most %d events and no minimum", n, b, maxEventsPerCase)
		}
	}
}
