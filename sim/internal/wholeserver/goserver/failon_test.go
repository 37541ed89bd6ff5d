package goserver_test

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/shrink"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/claims"
	"raftkv/sim/scenario"
)

func TestFailOn(t *testing.T) {
	const crash = `{do = "crash", at = "2.9s", node = "n1", for = "1ms"}`
	full := three(`{do = "disk_full", at = "1s", node = "n1", for = "1s"}`)
	for _, c := range []struct{ name, bug, keys, scenario, want string }{
		{"a correct server", "none", `fail_on = ["exits", "idle", "not required", "skipped"]`, "", ""},
		{"another warning", "recover", `fail_on = ["exits"]`, "", ""},
		{"recovered", "recover", `fail_on = ["exits", "recovered"]`, "", "fail_on: recovered"},
		{"exits", "exit-once", `fail_on = ["exits"]`, small(crash), "fail_on: exits"},
		{"idle", "none", `fail_on = ["idle"]`, strings.Replace(small(), `"3s"`, `"0.5s"`, 1), "fail_on: idle"},
		{"skipped", "none", `fail_on = ["skipped"]`, small(stop("crash", "answered n1 #9999")), "fail_on: skipped"},
		{"not required", "panic-at-restart", allDiskFaults + "needs_repair = true\nfail_on = ['not required']", full,
			"fail_on: not required"},
		{"a known warning hides no other", "recover", "fail_on = ['recovered', 'not healed']\n" +
			"known_failures = ['fail_on: not healed']", three() + "heal = ['n1', 'n2']", "fail_on: recovered"},
		{"a violation comes first", "panic-at-restart", "restart_panics = true\nfail_on = ['exits']", small(crash),
			"a server keeps exiting: panic: cannot start"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := new(lab.Lab).Run(load(t, describe(t, "-bug "+c.bug, c.keys), cmp.Or(c.scenario, small())), 1, nil)
			if strings.Join(r.Symptoms, ", ") != c.want || (r.Status == lab.Violated) != (c.want != "") {
				t.Errorf("status %v with the symptoms %q, want %q", r.Status, r.Symptoms, c.want)
			}
		})
	}
}

func TestShrinkAWarning(t *testing.T) {
	t.Parallel()
	s := load(t, describe(t, "-bug recover", `fail_on = ["recovered"]`), small(stop("crash", "answered n1 #9")))
	c, ok := shrink.Shrink(s, 1, shrink.Options{Events: 20_000})
	if !ok || c.Violation.Assertion != "fail_on" || len(c.Scenario.Cluster.Faults) != 0 {
		t.Errorf("shrinks to %v, want the warning without faults", c.Violation)
	}
}

// TestWarningsAreListed checks the error for an unknown warning, and the table in the manual.
func TestWarningsAreListed(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/reference/servers.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(manual), "### What a pass reports")
	_, err = scenario.Parse("", fmt.Appendf(nil, "protocol = %q", describe(t, "", `fail_on = ["exit"]`)))
	for _, w := range claims.Warnings() {
		if !strings.Contains(fmt.Sprint(err), fmt.Sprintf("%q", w)) || !strings.Contains(table, "`"+string(w)+"`") {
			t.Errorf("%q is missing from the manual, or from the error: %v", w, err)
		}
	}
}
