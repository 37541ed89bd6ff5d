package play_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"raftkv/sim/internal/apps/play"
	"raftkv/sim/internal/testutil/chromium"
	"raftkv/sim/internal/testutil/deeptest"
)

func faultAt(at, do, node string) string {
	return fmt.Sprintf("[[fault]]\nat = %q\ndo = %q\nnode = %q\n", at, do, node)
}

// TestLessons: each lesson and task begins undone, and there is a way to do it by what the page has to click. Of a try
// that does not do it, a lesson says why.
func TestLessons(t *testing.T) {
	const heal = "[[fault]]\nat = \"3100ms\"\ndo = \"heal\"\n"
	everyone := ""
	for _, n := range []string{"n1", "n2", "n3", "n4", "n5"} {
		everyone += faultAt("1s", "crash", n) + faultAt("2s", "restart", n)
	}
	ways := []struct{ title, missed, why, lines, prepare string }{
		{"1. An election", faultAt("290ms", "stand", "n3") + faultAt("290ms", "stand", "n4"),
			"all hear from the leader", faultAt("290ms", "crash", "leader"), ""},
		{"2. A split vote", faultAt("110ms", "crash", "n2"), "strike before", faultAt("50ms", "crash", "n2"), ""},
		{"3. A lost vote", faultAt("310ms", "crash", "n3"), "when what n2 asks arrives",
			faultAt("310ms", "crash", "n3") + faultAt("320ms", "restart", "n3"), ""},
		{"4. Logs that disagree", faultAt("2300ms", "isolate", "n2"), "Heal the links",
			faultAt("2300ms", "isolate", "n2") + faultAt("2700ms", "stand", "n3") + heal, ""},
		{"5. Figure 8", faultAt("2700ms", "crash", "n3"), "n3 still wins", faultAt("900ms", "restart", "n1"), ""},
		{"6. A stale read", faultAt("1400ms", "crash", "n1"), "not yours to choose", "",
			`withValue(text, "clock", "rho", 0.5)`},
		{"Two leaders", "", "", faultAt("1s", "isolate", "n1"), ""},
		{"Split votes", "", "", faultAt("1s", "crash", "n1") + faultAt("1.4s", "stand", "n2") +
			faultAt("1.4s", "stand", "n3"), ""},
		{"A coup", "", "", faultAt("1s", "stand", "n3"),
			`withValue(withValue(text, "raft", "pre_vote", false), "raft", "check_quorum", false)`},
		{"A lost write", "", "", everyone, `withValue(text, "storage", "lie_sync", 1)`},
	}
	tab := chromium.Open(t)
	tab.Visit(pageOf(t, "default", 1), "")
	if n := chromium.Ask[int](tab, "lessons.length"); n != len(ways) {
		t.Fatalf("%d lessons, and %d ways to do one", n, len(ways))
	}
	for i, way := range ways {
		said := chromium.Ask[[]string](tab, fmt.Sprintf(`(async (missed, lines) => {
			$("lesson").value = %d;
			$("lesson").dispatchEvent(new Event("change"));
			await page.running;
			const before = $("done").textContent + $("outcome").textContent;
			if (missed) await page.add({ lines: missed });
			const why = $("outcome").textContent.replace(/\s+/g, " ") + $("done").textContent;
			if (missed) await page.go(-1);
			await page.add({ lines, prepare: text => %s });
			return [$("title").textContent, before, $("done").textContent, $("mistakes").textContent, why];
		})(%s, %s)`, i+1, or(way.prepare, "text"), quoted(way.missed), quoted(way.lines)))
		if said[0] != way.title || said[1] != "" || said[2] != "✓ done" {
			t.Errorf("%s: at first the page says %q, then %q, with mistakes %q", said[0], said[1], said[2], said[3])
		}
		if why := said[4]; !strings.Contains(why, way.why) || strings.Contains(why, "✓") {
			t.Errorf("%s: of a try that does not do it, the page says %q, want %q", way.title, why, way.why)
		}
	}
}

// TestWhatALessonLeavesAlone: lesson 6 is done by the one number that it is about, and by no other.
func TestWhatALessonLeavesAlone(t *testing.T) {
	deeptest.Only(t, "each page takes seconds")
	tab := chromium.Open(t)
	tab.Visit(pageOf(t, "default", 1), "#lesson=6")
	for prepare, want := range map[string]string{
		`withValue(text, "network", "latency", "200ms")`: "",
		`text.replace('at = "1450ms"', 'at = "450ms"')`:  "",
		`text.replace("rho = 0.01", "rho = 0.5")`:        "✓ done",
	} {
		said := chromium.Ask[string](tab, fmt.Sprintf(`(async () => {
			await page.add({ lines: "", prepare: text => %s });
			const said = $("done").textContent;
			await page.go(-1);
			return said;
		})()`, prepare))
		if said != want {
			t.Errorf("%s: the page says %q, want %q", prepare, said, want)
		}
	}
}

// TestAddressOfAnotherRaft: where a page has another Raft, the same scenario is another run, and it says so.
func TestAddressOfAnotherRaft(t *testing.T) {
	deeptest.Only(t, "each page takes seconds")
	tab := chromium.Open(t)
	path := pageOf(t, "default", 1)
	tab.Visit(path, "")
	run(tab)
	address := chromium.Ask[string](tab, "page.running.then(() => location.hash)")
	for _, test := range []struct {
		hash string
		want bool
	}{{address, false}, {strings.Replace(address, "trace=", "trace=0", 1), true}} {
		tab.Visit(path, test.hash)
		run(tab)
		if got := !chromium.Ask[bool](tab, `$("another").hidden`); got != test.want {
			t.Errorf("%s: the page says that it has another Raft: %v, want %v", test.hash[:40], got, test.want)
		}
	}
}

// TestRunsPartAtTheChange: a fault that is added gives those of a nemesis other numbers, and changes nothing before it.
func TestRunsPartAtTheChange(t *testing.T) {
	deeptest.Only(t, "each page takes seconds")
	tab := chromium.Open(t)
	tab.Visit(pageOf(t, "chaos", 17), "")
	run(tab)
	parted := chromium.Ask[float64](tab, fmt.Sprintf(`page.add({ lines: %s }).then(() => page.timeline.parted)`,
		quoted(faultAt("20s", "crash", "n2"))))
	if parted != 20_000 {
		t.Errorf("the runs part at %v ms, want at 20000", parted)
	}
}

// TestWhatLessonsSay: what a lesson says to look at is in its run.
func TestWhatLessonsSay(t *testing.T) {
	deeptest.Only(t, "each page takes seconds")
	said := []struct{ lesson, says, holds string }{
		{"1", "The first whose time is up",
			`!run.faults.all.length && time(happened("became_pre_candidate")({ run })) >= 150`},
		{"1", "three of five servers have voted", `run.names.length === 5 && elected(run)`},
		{"2", "n1 and n2 stand at the same moment", `run.elections.slice(0, 2).every((r, i) =>
			r.kind === "became_candidate" && r.server === "n" + (i + 1) && r.at_ns === run.elections[0].at_ns)`},
		{"2", "term 1 has no leader", `elected(run) && !elected(run, "", 1)`},
		{"3", "n3 gives it to n1, and refuses n2", `votes("n1") === "yes" && votes("n2") === "no"`},
		{"4", "ends with entries that nobody else has", `servers().get("n1").last > 0 && !others("n1").some(
			s => s.entry(servers().get("n1").last)?.entry_term === 1)`},
		{"4", "n2 was elected, and has another entry in their place", `happened("truncated", "n1")({ run }) &&
			servers().get("n2").entry(happened("truncated", "n1")({ run }).index + 1).entry_term === 2`},
		{"5", "There are two entries 2", `run.records.filter(r => r.kind === "appended" && r.index === 2)
			.map(r => r.server + r.entry_term).slice(0, 2).join() === "n11,n32"`},
		{"5", "n2 votes for n3", `elected(run, "n3", 4) && happened("truncated", "n2")({ run })`},
		{"6", "n2 leads and has deleted k", `elected(run, "n2") && fails("linearizability")(page.shown)`},
	}
	tab := chromium.Open(t)
	tab.Visit(pageOf(t, "default", 1), "")
	for _, one := range said {
		holds := chromium.Ask[bool](tab, fmt.Sprintf(`(async lesson => {
			if ($("lesson").value !== lesson) await page.begin(page.lessons.state(lesson));
			const { run } = page;
			const servers = () => { run.servers.goTo(page.taken); return run.servers.all; };
			const others = name => [...servers().values()].filter(s => s.name !== name);
			const votes = to => run.records.filter(r => r.kind === "sent" && r.message === "RequestVoteResponse" &&
				r.server === "n3" && r.peer === to).map(r => r.success ? "yes" : "no").join();
			return $("see").textContent.replace(/\s+/g, " ").includes(%s) && Boolean(%s);
		})(%q)`, quoted(one.says), one.holds, one.lesson))
		if !holds {
			t.Errorf("lesson %s says %q, and its run does not show it", one.lesson, one.says)
		}
	}
}

// TestLogsAreInSight: who is asked to look at the logs sees them, and the servers, on a common screen.
func TestLogsAreInSight(t *testing.T) {
	deeptest.Only(t, "each page takes seconds")
	tab := chromium.Open(t)
	tab.Do(chromedp.EmulateViewport(1400, 900))
	tab.Visit(pageOf(t, "default", 1), "#lesson=4")
	if bottom := chromium.Ask[float64](tab, `$("logs").getBoundingClientRect().bottom`); bottom > 900 {
		t.Errorf("the logs end at %v pixels, want at most 900", bottom)
	}
	if hidden := chromium.Ask[float64](tab, `$("ring").getBoundingClientRect().top`); hidden > 700 {
		t.Errorf("the ring of servers begins at %v pixels, want at most 700", hidden)
	}
}

func or(text, otherwise string) string {
	if text == "" {
		return otherwise
	}
	return text
}

// TestOpenLesson: a page opens with a lesson that was asked for, at its moment, and so does each other by its address.
// The lessons are those of the manual.
func TestOpenLesson(t *testing.T) {
	program, err := built()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "lesson.html")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := play.Write(file, play.Scenario{Name: "lesson-2", Lesson: 2}, program); err != nil {
		t.Fatal(err)
	}
	tab := chromium.Open(t)
	tab.Visit(path, "")
	const here = `[$("title").textContent, String(page.moment), $("hash").textContent]`
	if got := chromium.Ask[[]string](tab, here); got[0] != "2. A split vote" || got[1] != "121" {
		t.Errorf("the page opens with %q at %s ms, want the second lesson at 121", got[0], got[1])
	}
	tab.Visit(path, "#lesson=1")
	got := chromium.Ask[[]string](tab, here)
	text := chromium.Ask[string](tab, `$("text").value`)
	if want := hashOf(t, text, 42); got[0] != "1. An election" || got[2] != want {
		t.Errorf("the first lesson has the title %q and trace %s, want %s", got[0], got[2], want)
	}
	manual, err := os.ReadFile(root + "/raft/README.md")
	if err != nil {
		t.Fatal(err)
	}
	titles := chromium.Ask[[]string](tab, "lessons.map(l => l.title)")
	for i, title := range titles[:play.Lessons] {
		number, _, _ := strings.Cut(title, " ")
		if !strings.Contains(string(manual), "\n### "+title) || number != fmt.Sprint(i+1, ".") {
			t.Errorf("the manual has no lesson %q", title)
		}
	}
}
