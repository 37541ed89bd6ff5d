package hint_test

import (
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
)

func TestUnsentScriptHint(t *testing.T) {
	const (
		noQuorum = `fault = [{at = "1s", do = "crash", nodes = ["n2", "n3"]}]` + "\n"
		get      = `{at = "4s", client = "c2", get = "x"}`
	)
	for _, test := range []struct {
		settings, requests string
		want               []string // nil for no hint
	}{
		{"", get, nil},
		{noQuorum, `{at = "4s", client = "c2", get = "x", via = "n1"}`, nil},
		{noQuorum, get, []string{"script[1]", "for a leader", "via"}},
		{noQuorum, get + "," + get, []string{"script[1]", "script[2]", "its client"}},
		{noQuorum + `workload.retry = "10ms"`, get, []string{"script[1]", "for a leader", "session"}},
		{`fault = [{at = "1s", do = "pause", node = "c2"}]`, get, []string{"script[1]", "its client"}},
		{"", `{at = "9s", client = "c2", get = "x"}`, []string{"script[1]", "not due"}},
		{"max_events = 200", get, []string{"script[1]", "cut short"}},
	} {
		var l lab.Lab
		r := l.Run(parse(t, "unsent", "num_nodes = 3\nduration = '5s'\n"+test.settings+
			"\nworkload.script = [{at = '500ms', client = 'c1', get = 'x'}, "+test.requests+"]"), 1, nil)
		hint := ""
		for _, h := range r.Hints {
			if strings.Contains(h.Says, "never sent") {
				hint = h.Says
			}
		}
		if (hint == "") != (test.want == nil) || strings.Contains(hint, "script[0]") {
			t.Errorf("%s%s: got the hint %q, want %q in it and not script[0]",
				test.settings, test.requests, hint, test.want)
		}
		for _, word := range test.want {
			if !strings.Contains(hint, word) {
				t.Errorf("%s%s: %q lacks %q", test.settings, test.requests, hint, word)
			}
		}
	}
}
