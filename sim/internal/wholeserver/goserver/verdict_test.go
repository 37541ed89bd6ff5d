package goserver_test

import (
	"cmp"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/record"
)

// TestPanicsAndExits checks the failures of servers that keep working, or work again after a restart.
func TestPanicsAndExits(t *testing.T) {
	const (
		nilMap = "panic: assignment to entry in nil map, in main.misbehave"
		fatal  = "exit: the applied index is wrong"
	)
	pause := small(`{do = "pause", at = "0.1s", node = "n2", for = "1ms"}`)
	restart := small(`{do = "restart", at = "1s", node = "n1", for = "100ms"}`)
	for _, c := range []struct {
		name, bug, keys, scenario, identity string
		isKnown                             bool
	}{
		{"net/http recovers", "handler-panic", "", "", "panic: unknown state, in main.misbehave", false},
		{"the handler recovers", "nil-map", "", "", nilMap, false},
		{"a fault is no excuse", "nil-map", "", pause, nilMap, false},
		{"restart_panics", "handler-panic", "restart_panics = true", "", "", false},
		{"a server that keeps running", "late-panic", "", "", "panic: stopped, in main.misbehave", false},
		{"a server that is stopping", "late-panic -drain 2s", "", restart, "", false},
		{"ErrAbortHandler", "abort", "fail_on = ['recovered']", "", "", false},
		{"a quoted report", "quote", "fail_on = ['recovered']", "", "", false},
		{"outside a handler", "background-index", "", "", "", false},
		{"a known warning", "nil-map", "fail_on = ['recovered']\nknown_failures = ['fail_on: recovered']", "",
			nilMap, true},
		{"a handler of TCP", "text-index", "put = 'RESP localhost:600{i} SET {key} {value}'\n" +
			"get = 'RESP localhost:600{i} GET {key}'\ndelete = 'RESP localhost:600{i} DEL {key}'", "",
			"panic: runtime error: index out of range [...] with length N, in main.indexBadly", false},
		{"an exit", "fatal", "", "", fatal, false},
		{"an exit after a fault", "fatal", "", pause, "", false},
		{"a known exit", "fatal", "fail_on = ['exits']\nknown_failures = ['fail_on: exits']", "",
			"fail_on: exits", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r, verdict := verdictOf(load(t, describe(t, "-bug "+c.bug, c.keys), cmp.Or(c.scenario, small())))
			got := r.Identity()
			if got != c.identity || r.IsKnownFailure() != c.isKnown || (got == "" && r.Status != lab.Pass) {
				t.Errorf("want the identity %q, and known: %v; got %q in\n%s", c.identity, c.isKnown, got, verdict)
			}
		})
	}
}

func TestOddValuesAreInconclusive(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]lab.Status{
		"":                                      lab.Undecided,
		"stale_reads = true":                    lab.Undecided,
		"fail_on = ['odd values']":              lab.Violated,
		`value = '^200 \x12{"value": "(.*)"}$'`: lab.Pass,
		`value = '^200 {"value": "(.*)"}$'`:     lab.Violated,
	} {
		r, verdict := verdictOf(load(t, describe(t, "-bug garbage", keys), small()))
		if r.Status != want || (want == lab.Undecided && !strings.Contains(verdict, "the key value")) {
			t.Errorf("with %q, want the status %v; got\n%s", keys, want, verdict)
		}
	}
}

func TestSeveralRaftGroups(t *testing.T) {
	const stale, lost = "stale_reads = true", "lost write"
	for _, c := range []struct{ name, flags, keys, scenario, symptom string }{
		{"two leaders", "-two-leaders", "", small(), ""},
		{"two leaders with stale reads", "-two-leaders", stale, small(), ""},
		{"two leaders lose a write", "-two-leaders -bug no-sync", stale, powerLoss, lost},
		{"two leaders are not every server", "-two-leaders", "every_server = true\nlimits.recovery = '5s'", small(),
			"some servers do not serve reads"},
		{"a group lags", "-local -group-lag 50s", stale, small(), ""},
		{"a group lags for too long", "-local -group-lag 50s", stale + "\nlimits.recovery = '20s'", small(), lost},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r, verdict := verdictOf(load(t, describe(t, c.flags, c.keys), c.scenario))
			if r.Symptom != c.symptom || (c.symptom == "" && (r.Status != lab.Pass || r.Ending != record.Mended)) {
				t.Errorf("want the symptom %q, got %q in\n%s", c.symptom, r.Symptom, verdict)
			}
		})
	}
}

// TestASendInASelect also checks that the identity that it had as a wait for input still matches.
func TestASendInASelect(t *testing.T) {
	t.Parallel()
	const keys = "stale_reads = true\nlimits.recovery = '5s'\nknown_failures = " +
		"['a server still does not return the value of an acknowledged write, for an unknown reason']"
	description := describe(t, "-local -bug select-send", keys)
	r, verdict := verdictOf(load(t, description, small(stop("crash", "answered n1 #5"))))
	if r.Identity() != "hang in main.offer" || !r.IsKnownFailure() {
		t.Errorf("want a known hang in main.offer, got %q in\n%s", r.Identity(), verdict)
	}
}

func TestAPassSaysThatNoCopyWasRead(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]bool{"": true, "local_get = 'GET localhost:800{i}/{key}?local'": false} {
		r, verdict := verdictOf(load(t, describe(t, "", keys), small()))
		if r.Status != lab.Pass || strings.Contains(verdict, "local_get") != want {
			t.Errorf("with %q, want a pass that names local_get: %v; got\n%s", keys, want, verdict)
		}
	}
}
