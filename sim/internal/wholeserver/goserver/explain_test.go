package goserver_test

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/record"
)

// explain runs a scenario with seed 1, and returns the result and the entries about its failure.
func explain(t *testing.T, flags, keys, text string) (lab.Result, string) {
	s := load(t, describe(t, flags, keys), text)
	r := new(lab.Lab).Run(s, 1, nil)
	r.Explain(s)
	var failure strings.Builder
	r.WriteFailure(&failure, 0)
	return r, strings.Join(strings.Fields(failure.String()), " ")
}

// powerLoss is a scenario in which n1 loses all its unsynced writes.
var powerLoss = strings.Replace(small(`{do = "power_loss", at = "2.5s", node = "n1", for = "100ms"}`),
	"reorder = 1.0", "reorder = 0.0", 1)

// TestExplanations checks that a verdict quotes the facts from which a reader finds the bug.
func TestExplanations(t *testing.T) {
	for _, c := range []struct {
		bug, keys, scenario, symptom string
		shown, hidden                []string
	}{
		{"no-sync", "stale_reads = true", powerLoss, "lost write",
			[]string{"unsynced writes to /srv/data/", "302 http://localhost:8001/", "stale_reads does not"}, nil},
		// The loss does not cause this failure.
		{"no-sync", "written = 'done'", powerLoss, "acknowledged",
			[]string{"n1 loses power", "also occurs if power losses keep", "the keys written"},
			[]string{"/srv/", "perhaps"}},
		{"stale-read", "", small(), "stale read", []string{"[404 page not found]"}, []string{"404 404", "write k"}},
		{"identity", "", small(stop("crash", "written n1 #2")), "the data directory belongs to server",
			[]string{`"data/id"`}, []string{"description may be", "spare_startup"}},
		{"panic", "", small(), "main.serve", []string{"main.go:"}, []string{"join_once", "restart_panics"}},
		{"corrupt", "", small(), "a get succeeds", []string{`[200 \x00`}, []string{`\\x00`, "restart_panics"}},
	} {
		t.Run(c.bug, func(t *testing.T) {
			t.Parallel()
			r, failure := explain(t, "-bug "+c.bug, c.keys, c.scenario)
			isShown := func(fact string) bool { return strings.Contains(failure, fact) }
			isMissing := func(fact string) bool { return !isShown(fact) }
			if !strings.Contains(r.Symptom, c.symptom) || slices.ContainsFunc(c.shown, isMissing) ||
				slices.ContainsFunc(c.hidden, isShown) {
				t.Errorf("symptom %q, want %q; want %q and not %q in\n%s",
					r.Symptom, c.symptom, c.shown, c.hidden, failure)
			}
		})
	}
}

// TestHintsOnDescriptions checks that the only hint names the key that is wrong.
func TestHintsOnDescriptions(t *testing.T) {
	const (
		put     = "put = 'PUT localhost:800{i}/{key} {value}'\n"
		get     = "get = 'GET localhost:800{i}/{key}'\n"
		linePut = "put = 'LINE localhost:600{i} SET {key} {value}'\n"
		lineGet = "get = 'LINE localhost:600{i} GET {key}'\n"
	)
	for _, c := range []struct{ flags, keys, want string }{
		{"-typo", "", "args"},
		{"", strings.Replace(put, "800", "900", 1) + get, "address in put"},
		{"", put + strings.Replace(get, "/{key}", "/kv/{key}", 1), "put and get"},
		{"", "written = 'done'", "written"},
		{"", put + get + "delete = 'PUT localhost:800{i}/other{key} gone'", "Check delete"},
		{"", "join = 'POST localhost:800{j}/join/{i}'", "Check join"},
		{"", linePut + get + "written = '^200'", "written"},
		{"", linePut + lineGet + "written = 'done'\nnot_found = '^200'", "not_found"},
		{"", linePut + lineGet + "written = 'done'\nnot_found = 'no such'\nfailed = 'primary'\nevery_server = true",
			"every_server"},
	} {
		t.Run(c.want, func(t *testing.T) {
			t.Parallel()
			r, failure := explain(t, c.flags, c.keys, strings.Replace(small(), "num_clients = 2", "num_clients = 6", 1))
			if len(r.Hints) != 1 || !strings.Contains(r.Hints[0].Says, c.want) {
				t.Errorf("want one hint, about %s:\n%s", c.want, failure)
			}
		})
	}
}

// TestFailedRunStopsEarly checks that a run with a wrong read does not wait for its liveness limit.
func TestFailedRunStopsEarly(t *testing.T) {
	t.Parallel()
	const keys = "put = 'PUT localhost:800{i}/{key} {value}'\nget = 'GET localhost:800{i}/kv/{key}'"
	for extra, want := range map[string]record.Ending{
		"": record.Abandoned, "checks = {linearizability = false}\n": record.Stuck,
	} {
		r, _ := explain(t, "", keys, extra+small())
		if r.Ending != want || r.Status != lab.Violated {
			t.Errorf("%q: the run ends with %v and status %v, want %v and a violation", extra, r.Ending, r.Status, want)
		}
	}
}

// TestPauseAtWrongRead checks that a paused run reports a wrong read from the event of its response.
func TestPauseAtWrongRead(t *testing.T) {
	t.Parallel()
	s := load(t, describe(t, "-bug stale-read", ""), small())
	want := new(lab.Lab).Run(s, 1, nil).Violation
	walk := (&lab.Lab{Thorough: true}).Walk(s, 1, nil)
	if m := walk.To(lab.AfterEvent(want.Event - 1)); m.Violation != nil {
		t.Errorf("the violation before the response is %+v, want none", m.Violation)
	}
	m := walk.To(lab.AfterEvent(want.Event))
	if m.Result != nil || m.Violation == nil || *m.Violation != *want || m.World.Violation == nil {
		t.Errorf("the violation is %+v, want %+v in a run that has not ended", m.Violation, want)
	}
}
