package page_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/chromium"
	"raftkv/sim/internal/viewer/page"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// pageOf writes the page of a run of a built-in scenario, around an event if not all, and returns
// where.
func pageOf(t testing.TB, name string, seed, event uint64) (path string, result lab.Result) {
	t.Helper()
	return pageOfScenario(t, builtIn(t, name), seed, event)
}

// pageOfScenario is like pageOf for any scenario.
func pageOfScenario(t testing.TB, s *scenario.Scenario, seed, event uint64) (path string, result lab.Result) {
	t.Helper()
	result = new(lab.Lab).Run(s, seed, nil)
	view := page.New(s, &result, event)
	watched := lab.Lab{OnElectionTimer: view.ObserveTimer}
	if again := watched.Run(s, seed, view.Observe); again.Hash != result.Hash {
		t.Errorf("watching the timers changes the trace hash from %v to %v", result.Hash, again.Hash)
	}
	return write(t, view), result
}

// write writes a page, and returns where.
func write(t testing.TB, view *page.Page) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "index.html")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := view.Write(file); err != nil {
		t.Fatal(err)
	}
	return path
}

func builtIn(t testing.TB, name string) *scenario.Scenario {
	t.Helper()
	resolved, err := scenario.Load("../../../../scenarios/" + name + ".toml")
	if err != nil {
		t.Fatal(err)
	}
	return resolved.Scenario
}

// BenchmarkPage is the page of a run of more than 100,000 events: how long it takes to open, and the
// longest picture while it is moved, zoomed and played.
func BenchmarkPage(b *testing.B) {
	path, result := pageOf(b, "bench", 1, 0)
	info, err := os.Stat(path)
	if err != nil {
		b.Fatal(err)
	}
	tab := chromium.Open(b)
	tab.Visit(path, "") // the browser itself has to start
	for b.Loop() {
		tab.Visit(path, "")
	}
	b.ReportMetric(chromium.Ask[float64](tab, "performance.now()"), "ms/open")
	b.ReportMetric(float64(result.Events), "events")
	b.ReportMetric(float64(info.Size())/1e6, "MB")
	for name, moves := range map[string]string{
		"whole":  `page.timeline.scale.show(0, Infinity)`,
		"closer": `page.timeline.scale.zoom(0.9, 30000)`,
		"moved":  `page.timeline.scale.show(page.timeline.scale.from + 50, 2000)`,
		"back":   `page.goToMoment(page.moment - 500 < 0 ? 60000 : page.moment - 500)`,
	} {
		longest := chromium.Ask[float64](tab, fmt.Sprintf(`(() => {
			let longest = 0;
			for (let i = 0; i < 100; i++) {
				const begin = performance.now();
				%s;
				page.draw();
				longest = Math.max(longest, performance.now() - begin);
			}
			return longest;
		})()`, strings.TrimSpace(moves)))
		b.ReportMetric(longest, "ms/"+name)
	}
}
