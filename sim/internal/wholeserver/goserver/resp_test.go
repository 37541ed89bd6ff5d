package goserver

import (
	"strings"
	"testing"

	"raftkv/sim/record"
)

func TestArgumentsInRESP(t *testing.T) {
	const grouped = "*4\r\n$4\r\nEVAL\r\n$3\r\na b\r\n$1\r\nk\r\n$9\r\nc1-1 c1-2\r\n"
	for _, c := range []struct{ template, want, warning string }{
		{`["RESP", "n{i}:1", "EVAL", "a b", "{key}", "{expected} {value}"]`, grouped, ""},
		{`'RESP n{i}:1 EVAL "a b" {key} "{expected} {value}"'`,
			"*6\r\n$4\r\nEVAL\r\n$2\r\n\"a\r\n$2\r\nb\"\r\n$1\r\nk\r\n$5\r\n\"c1-1\r\n$5\r\nc1-2\"\r\n",
			`["RESP", "n{i}:1", "EVAL", "a b", "{key}", "{expected} {value}"]`},
		{`'RESP n{i}:1 CAS {"{key}":"{expected}{value}"}'`, "*2\r\n$3\r\nCAS\r\n$16\r\n{\"k\":\"c1-1c1-2\"}\r\n", ""},
	} {
		d := parse(t, minimal+"mismatch = '^200 0'\ncas = "+c.template)
		fields := d.fields(&d.requests[record.CompareAndSet], bindings{i: 2, key: "k", expected: "c1-1", value: "c1-2"})
		warnings := strings.Join(d.warnings, "")
		if fields[2] != "n2:1" || fields[3] != c.want || (warnings == "") != (c.warning == "") ||
			!strings.Contains(warnings, c.warning) {
			t.Errorf("%s: got %q and the warnings %q", c.template, fields, d.warnings)
		}
	}
	for _, list := range []string{
		`[]`, `["RESP", "n1:1"]`, `["GET", "n1:1", "{key}"]`, `["RESP", "n1:1", 1]`, `["RESP", "n1:1", "DEL"]`,
	} {
		if _, err := parseDescription("s.toml", []byte(minimal+"local_get = "+list)); err == nil {
			t.Errorf("%s is accepted", list)
		}
	}
}

func TestBroadKnownFailuresGetAWarning(t *testing.T) {
	for entry, want := range map[string]int{
		"hang in main.apply": 0, "stale read, for an unknown reason": 1, "the servers have different states": 1,
	} {
		if d := parse(t, minimal+"known_failures = ['"+entry+"']"); len(d.warnings) != want {
			t.Errorf("%q has the warnings %q, want %d", entry, d.warnings, want)
		}
	}
}
