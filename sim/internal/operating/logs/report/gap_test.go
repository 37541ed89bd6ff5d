package report

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/operating/logs/incident"
	"raftkv/sim/internal/operating/logs/lines"
)

// checkPossible checks that the summary reports the only outage as possible, and cites the given line as its gap.
func checkPossible(t *testing.T, in *incident.Incident, outage string, gap lines.Gap) {
	t.Helper()
	if got := outages(in); !slices.Equal(got, []string{outage}) {
		t.Fatalf("got %q, want %q", got, outage)
	}
	if got := in.Outages[0].Gap; got == nil || *got != gap {
		t.Errorf("got the gap %v, want %v", got, gap)
	}

	s := New(in).Summary[0]
	isGap := func(c Citation) bool { return c.File == gap.File && c.Line == gap.Line }
	namesGap := strings.Contains(s.Text, fmt.Sprintf("gap at %s:%d;", gap.File, gap.Line))
	if !strings.HasPrefix(s.Text, "Possibly") || !namesGap || !slices.ContainsFunc(s.Evidence, isGap) {
		t.Errorf("got %q with %v, want a possible outage with the gap %v", s.Text, s.Evidence, gap)
	}
}

func TestOutage_CitesAnEllipsis(t *testing.T) {
	const outage = "no quorum 05:18:56.944 to 05:19:06.018"
	const restart = 24 // the line of m1's log that ends the outage
	logOf := func(host string) []string { return linesOfFile(t, recordings+"/two-of-three-killed/"+host+".log.gz") }
	m2 := strings.Join(logOf("m2"), "")
	m3 := strings.Join(logOf("m3"), "")

	one := slices.Insert(logOf("m1"), restart-1, "...\n")
	three := slices.Concat([]string{"...\n"}, one, []string{"...\n"})
	reversed := slices.Clone(one)
	slices.Reverse(reversed)

	for name, test := range map[string]struct {
		m1   []string
		line int
	}{
		"before the restart": {one, restart},
		"among others":       {three, restart + 1},
		"newest first":       {reversed, len(one) + 1 - restart},
	} {
		t.Run(name, func(t *testing.T) {
			var r lines.Reader
			for i, log := range []string{strings.Join(test.m1, ""), m2, m3} {
				if err := r.Read(fmt.Sprintf("m%d.log", i+1), strings.NewReader(log)); err != nil {
					t.Fatal(err)
				}
			}
			checkPossible(t, analyze(t, &r), outage, lines.Gap{File: "m1.log", Line: test.line})
		})
	}

	t.Run("under headings", func(t *testing.T) {
		before := "## m2\n\n" + m2 + "\n## m1\n\n"
		in := readText(t, before+strings.Join(one, "")+"\n## m3\n\n"+m3)
		checkPossible(t, in, outage, lines.Gap{File: "paste.log", Line: strings.Count(before, "\n") + restart})
	})
}

// TestOutage_CitesWhereTimeGoesBack checks rotated files that were joined in the wrong order.
func TestOutage_CitesWhereTimeGoesBack(t *testing.T) {
	const rotated = 20 // the number of lines in the older file
	log := linesOfFile(t, recordings+"/two-of-three-killed/m2.log.gz")
	in := readText(t, strings.Join(slices.Concat(log[rotated:], log[:rotated]), ""))
	want := lines.Gap{File: "paste.log", Line: len(log) - rotated + 1}
	checkPossible(t, in, "no quorum 05:18:56.944 to 05:19:06.099", want)
}

// TestCompose_HasNoGapAtABanner checks a log in which each start prints a banner without timestamps.
func TestCompose_HasNoGapAtABanner(t *testing.T) {
	var file strings.Builder
	for _, host := range []string{"s1", "s2", "s3"} {
		for _, line := range linesOfFile(t, recordings+"/vault/"+host+".log.gz") {
			file.WriteString(host + "-1  | " + line)
		}
	}

	in := readText(t, file.String())
	if gaps := in.Cluster.Log.Gaps; len(gaps) > 0 {
		t.Errorf("got the gaps %v, want none", gaps)
	}
	const want = "No quorum at least from about 18:52:23.171 to 18:52:44.051 (20.9s)"
	if got := New(in).Summary[0].Text; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
