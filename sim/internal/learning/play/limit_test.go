package play_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
)

// TestEventLimit_IsStatedWithACommandThatWorks saves the scenario, as the page says, and runs the
// command in the directory of that file.
func TestEventLimit_IsStatedWithACommandThatWorks(t *testing.T) {
	l, _ := openAt(t, "")
	typeInto(l.Tab, "text", "num_nodes = 3\nduration = \"1h\"\nworkload.requests_per_client = 20_000")
	page := l.Eval[string]("document.body.innerText")
	words := l.Eval[string]("page.shown.heading.words")
	if !strings.Contains(page, "UNDECIDED: the playground stops at 500,000 events") ||
		strings.Contains(page+words, "max_events=") {
		t.Errorf("want the limit, and no advice to raise it, in\n%.3000s\n%s", page, words)
	}

	_, command, found := strings.Cut(page, "save the scenario, and run: sim ")
	command, _, _ = strings.Cut(command, "\n")
	if !found || !strings.Contains(command, " -at ") {
		t.Fatalf("got the command %q, want one with -at", command)
	}
	dir := t.TempDir()
	l.SetDownloadDir(dir)
	l.Eval[any](`$("scenario").click()`)
	saved(t, filepath.Join(dir, "default.toml"))
	sim := filepath.Join(t.TempDir(), "sim.exe")
	if out, err := exec.Command("go", "build", "-o", sim, "raftkv/sim").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	export := exec.Command(sim, strings.Fields(command)...)
	export.Dir = dir
	if out, err := export.CombinedOutput(); err != nil {
		t.Fatalf("sim %s: %v\n%s", command, err, out)
	}
	part, err := os.ReadFile(filepath.Join(dir, "part.html"))
	_, events, _ := strings.Cut(string(part), "of this long run (events ")
	if err != nil || events == "" || strings.HasPrefix(events, "1 to") {
		t.Errorf("sim %s: want a later part of the run (error %v)", command, err)
	}
}

// TestEventLimit_HidesNoMiss has a run within the limit, whose repetition with steady requests
// exceeds the limit before it reaches the crash.
func TestEventLimit_HidesNoMiss(t *testing.T) {
	const text = `num_nodes = 5
		duration = "40m"
		workload = {think_time = "20s", retry = "100ms"}
		fault = [{at = "39m", do = "crash", node = "leader", for = "10s"}]
		expect.max_unavailable = "150ms"`
	l, _ := openAt(t, "")
	l.Eval[any](`void page.begin({ name: "rare", text: ` + quoted(text) + `, seed: "1" })`)
	l.Eval[any](until("page.halt.isConnected"))
	got := after[[]any](l, "page.halt.click()", `[$("now").dataset.status, page.resume.isConnected]`)
	if want := []any{"stopped", true}; !slices.Equal(got, want) {
		t.Errorf("after Stop, got %v, want %v", got, want)
	}

	got = after[[]any](l, "page.resume.click()", "[page.shown.heading.status, page.shown.heading.words]")
	if got[0] != string(lab.Undecided) || !strings.Contains(got[1].(string), "hides a miss") {
		t.Errorf("got %v, want a hidden miss\n%v", got[0], got[1])
	}
}

func TestShrink_AsksToFixErrorsFirst(t *testing.T) {
	l, _ := openAt(t, "")
	const failing = "num_nodes = 3\nstorage.lie_sync = 1\n"
	const invalid = failing + "no_such_key = 1"
	typeInto(l.Tab, "text", failing)
	typeInto(l.Tab, "text", invalid)
	const result = `[$("shrunk").textContent, $("text").value]`
	got := after[[]string](l, shrinkNow, result)
	if want := []string{"Fix the errors in the scenario first.", invalid}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	typeInto(l.Tab, "text", failing)
	if got := after[[]string](l, shrinkNow, result); got[0] != "" || got[1] == failing {
		t.Errorf("without the error, got %q, want a smaller scenario", got)
	}
}
