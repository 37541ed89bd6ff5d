package page_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"raftkv/sim/internal/testutil/chromium"
	"raftkv/sim/internal/testutil/deeptest"
)

// seek moves the cursor to a time in milliseconds, and returns what the page then draws.
func seek(tab *chromium.Tab, moment string) pageState {
	tab.Helper()
	return tab.Eval[pageState](fmt.Sprintf(`(page.goToMoment(%s), page.draw(),
		{ Ring: %s, Members: $("members").textContent })`, moment, ringServers))
}

// TestRing_ShowsTheMembership demotes n2, and then removes the leader, n1.
func TestRing_ShowsTheMembership(t *testing.T) {
	deeptest.Only(t, "each page takes seconds")
	s := parse(t, `num_nodes = 4
		num_clients = 0
		duration = "3s"
		fault = [{at = "1s", do = "demote", node = "n2"}, {at = "2s", do = "remove_node", node = "n1"}]`)
	path, _ := pageOfScenario(t, s, 1, 0)
	tab := chromium.Open(t)
	tab.Visit(path, "")
	// change returns the time at which n1 appends the configuration with the given number, from 0.
	change := func(i int) string {
		return fmt.Sprintf(`time(page.run.records.filter(r => r.kind === "appended" && r.server === "n1" &&
			r.entry === "configuration" && time(r) >= 1000)[%d])`, i)
	}
	const (
		first     = "voters n1 n2 n3 n4"
		demoting  = "joint, old voters n1 n2 n3 n4, new voters n1 n3 n4, learner n2"
		demoted   = "voters n1 n3 n4, learner n2"
		removing  = "joint, old voters n1 n3 n4, new voters n3 n4, learner n2"
		removed   = "voters n3 n4, learner n2"
		onAll     = "Configuration on n1 n2 n3 n4: "
		onLeader  = "Configuration on n1: "
		onTheRest = "\nConfiguration on n2 n3 n4: "
	)
	for _, c := range []struct{ moment, members, seats string }{
		{"900", onAll + first, ""},
		{change(0), onLeader + demoting + onTheRest + first, ""},
		{"1900", onAll + demoted, "n2 learner;"},
		{change(3), onLeader + removed + onTheRest + removing, "n1 not a member;n2 learner;"},
	} {
		got := seek(tab, c.moment)
		seats := ""
		for _, server := range got.Ring {
			if seat, _, _ := strings.Cut(server.Note, ", "); strings.Contains(server.Class, "nonvoter") {
				seats += server.Name + " " + seat + ";"
			}
		}
		if got.Members != c.members || seats != c.seats {
			t.Errorf("at %s: got %q and %q, want %q and %q", c.moment, got.Members, seats, c.members, c.seats)
		}
	}
	titles := tab.Eval[string](`[...$("logs").rows[1].cells].map(cell => cell.title + "\n").join("")`)
	for _, want := range []string{demoting, demoted, removing, removed} {
		if !strings.Contains(titles, "configuration: "+want+"\n") {
			t.Errorf("the log of n1 has no entry with %q:\n%s", want, titles)
		}
	}
	if err := compareWithReplay(tab, s, 1); err != nil {
		t.Error(err)
	}

	path, _ = pageOf(t, "leader-crash", 1, 0)
	tab.Visit(path, "")
	if got := seek(tab, "page.run.end").Members; got != "" {
		t.Errorf("a run without a membership change shows %q", got)
	}
}

// TestRing_IsSizedForTheServersAtTheCursor replaces servers until a cluster of three has had 16 names.
func TestRing_IsSizedForTheServersAtTheCursor(t *testing.T) {
	deeptest.Only(t, "each page takes seconds")
	text := "num_nodes = 3\nnum_clients = 0\nduration = \"30s\"\n"
	for i := 1; i <= 13; i++ {
		text += fmt.Sprintf("[[fault]]\nat = \"%ds\"\ndo = \"replace_node\"\nnode = \"n%d\"\n", 2*i, i)
	}
	path, _ := pageOfScenario(t, parse(t, text), 1, 0)
	tab := chromium.Open(t)
	tab.Visit(path, "")
	if got := tab.Eval[int]("page.run.names.length"); got != 16 {
		t.Fatalf("the page has %d names, want 16", got)
	}
	for _, c := range []struct {
		moment string
		want   []string
	}{{"page.run.end", []string{"n14", "n15", "n16"}}, {"1000", []string{"n1", "n2", "n3"}}} {
		var withTerm []string
		ring := seek(tab, c.moment).Ring
		for _, server := range ring {
			if strings.HasPrefix(server.Term, "term ") {
				withTerm = append(withTerm, server.Name)
			}
		}
		hasVote := slices.ContainsFunc(ring, func(s ringServer) bool { return s.Note != "" })
		if len(ring) != len(c.want) || !slices.Equal(withTerm, c.want) || !hasVote {
			t.Errorf("at %s: the ring has %+v, want %q with their terms and votes", c.moment, ring, c.want)
		}
	}
}

// TestConfigurations_AreShownInFull visits each event at which a server appends a configuration.
func TestConfigurations_AreShownInFull(t *testing.T) {
	deeptest.Only(t, "each page takes seconds")
	path, _ := pageOf(t, "replace-all", 1, 0)
	tab := chromium.Open(t)
	tab.Do(chromedp.EmulateViewport(1280, 800))
	tab.Visit(path, "")
	lists := tab.Eval[[]struct{ Event, Lines, Hidden float64 }](`page.run.records
		.filter(r => r.kind === "appended" && r.entry === "configuration").map(({ event }) => {
			page.goToEvent(event);
			page.draw();
			const list = $("members"), lines = list.scrollHeight / parseFloat(getComputedStyle(list).lineHeight);
			return { event, lines, hidden: list.scrollHeight - list.clientHeight };
		})`)
	var longest float64
	for _, list := range lists {
		longest = max(longest, list.Lines)
		if list.Hidden > 0 {
			t.Errorf("at event %v, the list hides %v pixels", list.Event, list.Hidden)
		}
	}
	if longest < 5.5 {
		t.Errorf("the longest list has %.0f lines, want more than the five that the page reserves", longest)
	}
}
