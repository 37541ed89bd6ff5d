package lab

import "testing"

// TestMaxChangeTime checks that max_change_time covers membership changes that complete, are
// abandoned, or are still pending at the end of the run.
func TestMaxChangeTime(t *testing.T) {
	const (
		add      = `{at = "100ms", do = "add_node"}`
		expires  = `{at = "100ms", do = "add_node", for = "20ms"}`
		noQuorum = `{at = "50ms", do = "crash", nodes = ["n2", "n3"]}, `
		key      = "expect.max_change_time"
	)
	for _, test := range []struct{ faults, limit, unmet string }{
		{add, "500ms", ""},
		{add, "10ms", key},
		{expires, "40ms", key}, // abandoned at the second attempt, after 50ms
		{expires, "60ms", ""},
		{noQuorum + add, "1500ms", key},
	} {
		text := "num_nodes = 3\nnum_clients = 0\nduration = \"2s\"\nfault = [" + test.faults + "]\n" +
			"expect.max_change_time = \"" + test.limit + "\""
		if r := new(Lab).Run(parse(t, "f", text), 1, nil); unmetKeys(&r) != test.unmet {
			t.Errorf("%s\nexpectations not met: %q, want %q", text, r.Unmet, test.unmet)
		}
	}
}
