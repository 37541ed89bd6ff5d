package downtime

import (
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
)

// The report prints intervals as flag values, so they must use the syntax of the flags.
func TestIntervalString(t *testing.T) {
	for input, want := range map[string]string{
		"never": "never", "4months/1h": "4months/1h", "1y/2d": "1year/2days", "7 days/60m": "1week/1h",
		"90min/90s": "90min/90s",
	} {
		i := interval(t, input)
		if got := i.String(); got != want || interval(t, got) != i {
			t.Errorf("%s is printed as %s, want %s", input, got, want)
		}
	}
}

func TestReport(t *testing.T) {
	r := NewReport(*usual(t, "1week/5min"), "RUNS")
	var b strings.Builder
	if err := r.Write(&b); err != nil {
		t.Fatal(err)
	}
	golden.Printf(t, "%s", &b)

	r = NewReport(*usual(t, "never"), "RUNS")
	if total := r.rows[len(r.rows)-1].Total(); !isLittle(total) {
		t.Errorf("without restarts, the best layout loses %s minutes, want less than 0.1", digits(total, 3))
	}
	golden.Printf(t, "\nwithout restarts: %s", r.answer())
}
