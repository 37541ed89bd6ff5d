package command

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/operating/against"
	"raftkv/sim/internal/operating/study"
)

// explains reports whether sim help name prints an entry with the given first line.
func explains(name, heading string) bool {
	return slices.ContainsFunc(helpOn(name), func(page string) bool { return strings.HasPrefix(page, heading+"\n") })
}

func TestStudyHeadings_StandForTheirMetrics(t *testing.T) {
	report := func(by string) (int, string) {
		var out strings.Builder
		sh := &shell{stdout: &out, stderr: new(strings.Builder), program: "sim"}
		code := sim(sh, []string{"study", "default", "-seeds", "1-2", "-j", "1", "-by", by})
		return code, out.String()
	}
	for _, name := range study.MetricNames() {
		m, _ := study.MetricNamed(name)
		if m.Name != name {
			t.Fatalf("%s names the metric %s", name, m.Name)
		}
		heading := m.Heading()
		wantCode, want := report(name + "," + name)
		if code, got := report(heading + "," + heading); code != wantCode || got != want {
			t.Errorf("-by %q: got exit code %d and\n%s\nwant %d and\n%s", heading, code, got, wantCode, want)
		}
		if !strings.Contains(want, "\n"+heading) {
			t.Errorf("-by %s: the report lacks the heading %q:\n%s", name, heading, want)
		}
		if !explains(heading, "Study metric "+name) {
			t.Errorf("sim help %q does not explain the metric %s", heading, name)
		}
		names, err := parseCostMetrics(heading)
		if isShared := slices.Contains(against.MetricNames(), name); isShared != (err == nil) ||
			(isShared && !slices.Equal(names, []string{name})) {
			t.Errorf("-against -by %q: got %q and %v, want %s only if -against has it", heading, names, err, name)
		}
	}
}

func TestAgainstHeadings_AreAcceptedAndExplained(t *testing.T) {
	want := against.MetricNames()
	for _, separator := range []string{",", " ", ", "} {
		if got, err := parseCostMetrics(strings.Join(want, separator)); err != nil || !slices.Equal(got, want) {
			t.Errorf("separated by %q: got %q and %v, want %q", separator, got, err, want)
		}
	}
	for _, name := range want {
		if !explains(name, "Regression metric "+name) {
			t.Errorf("sim help %s does not explain the metric", name)
		}
	}
}

func TestHelpOnCoverage_IsThatOnMarks(t *testing.T) {
	if got, want := helpOn("coverage"), helpOn("marks"); len(got) == 0 || got[0] != want[0] {
		t.Errorf("got %.80q, want %.80q", got, want)
	}
}
