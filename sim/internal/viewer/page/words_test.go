package page_test

import (
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/chromium"
	"raftkv/sim/internal/viewer/page"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"

	_ "raftkv/sim/guest/multipaxos"
)

// The page of a run of MultiPaxos speaks of ballots and slots, and of what clients hear as the verdict does.
func TestWordsOfMultiPaxos(t *testing.T) {
	tab := chromium.Open(t)
	s, err := scenario.Parse("paxos", []byte("protocol = \"multipaxos\""))
	if err != nil {
		t.Fatal(err)
	}
	result := new(lab.Lab).Run(s, 42, nil)
	view := page.New(s, &result, 0)
	new(lab.Lab).Run(s, 42, view.Observe)
	path := write(t, view)
	tab.Visit(path, "")
	text := chromium.Ask[string](tab, `document.querySelector("main").textContent`)
	for _, want := range []string{
		"promises", "how much of the log is\n      chosen", "ballot ", "promise to n1", "key exists or key missing",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in %s", want, text)
		}
	}
}
