package zoo

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"go/scanner"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/apps/explore"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
)

// proofsFile records the model-checking results: the bounds within which "sim explore" found no
// violation, and the violations that it finds when bugs are injected.
const proofsFile = root + "/testdata/proofs.md"

// proofLine matches a table row of proofsFile. Its columns are the description, the arguments of
// "sim explore", the result, the time in seconds, and the version. A description links to any bugs
// to inject, and bugLink matches those links.
var (
	proofLine = regexp.MustCompile("(?m)^\\| (.*) \\| `(.*)` \\| ?(.*?) \\| ?([\\d,]*) \\| ?([\\w/]*) \\|$")
	bugLink   = regexp.MustCompile(`zoo/([\w-]+)\.toml\)`)
)

// quickProof is a threshold in seconds. TestProofs always repeats the searches that took at most
// this long.
const quickProof = 4

// TestProofs checks the quick rows of proofsFile by repeating their searches. With -all, it also
// repeats the rows that were recorded for another version of raft/. With -rebaseline, it writes the
// new results to the file.
func TestProofs(t *testing.T) {
	needGo(t)
	if !*everything && !golden.Rebaseline() {
		deeptest.Only(t, "it model-checks many clusters")
	}
	page, err := os.ReadFile(proofsFile)
	if err != nil {
		t.Fatal(err)
	}
	model := fmt.Sprint(explore.ModelVersion, "/")
	sources := model + hashOfRaft(t)
	programs := map[string]Program{}
	tried := 0
	updated := proofLine.ReplaceAllStringFunc(string(page), func(text string) string {
		line := proofLine.FindStringSubmatch(text)
		if !strings.HasPrefix(line[5], model) && !golden.Rebaseline() {
			t.Errorf("%s: version %s is of another model; repeat the search or remove the row", line[2], line[5])
		}
		seconds, _ := strconv.Atoi(strings.ReplaceAll(line[4], ",", ""))
		if seconds > quickProof && (!*everything || line[5] == sources) {
			return text
		}
		names := fmt.Sprint(bugLink.FindAllString(line[1], -1))
		if _, has := programs[names]; !has {
			programs[names] = builtWith(t, bugLink.FindAllStringSubmatch(line[1], -1))
		}
		result, took := explored(t, programs[names], line[2], line[3])
		tried++
		if result == line[3] && line[5] == sources {
			return text
		}
		verdict := func(result string) string { return strings.FieldsFunc(result+" ?", isBreak)[0] }
		if !golden.Rebaseline() && (line[5] == sources || verdict(result) != verdict(line[3])) {
			t.Errorf("%s: %s, want %s", line[2], result, line[3])
		}
		return fmt.Sprintf("| %s | `%s` | %s | %d | %s |", line[1], line[2], result, took, sources)
	})
	if tried < 5 {
		t.Errorf("%d lines were tried", tried)
	}
	if golden.Rebaseline() {
		if err := os.WriteFile(proofsFile, []byte(updated), 0o666); err != nil {
			t.Error(err)
		}
	}
}

func isBreak(r rune) bool { return r == ' ' || r == ':' }

// hashOfRaft returns a prefix of the SHA-256 hash of the tokens in the source files of raft/, so a
// change of a comment keeps the proofs. It skips source.go, which only embeds the others.
func hashOfRaft(t *testing.T) string {
	files, _ := filepath.Glob(root + "/raft/*.go")
	types, _ := filepath.Glob(root + "/raft/api/*.go")
	sum := sha256.New()
	for _, file := range append(files, types...) {
		if !strings.HasSuffix(file, "_test.go") && filepath.Base(file) != "source.go" {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var s scanner.Scanner
			s.Init(token.NewFileSet().AddFile(file, -1, len(text)), text, nil, 0)
			for _, kind, literal := s.Scan(); kind != token.EOF; _, kind, literal = s.Scan() {
				fmt.Fprintf(sum, "%v %q\n", kind, literal)
			}
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:4])
}

// builtWith returns a binary with all the bugs named in links, which are submatches of bugLink.
func builtWith(t *testing.T, links [][]string) Program {
	bugs, err := Read(root)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, link := range links {
		if !slices.ContainsFunc(bugs, func(b Bug) bool { return b.Name == link[1] }) {
			t.Fatalf("there is no bug %s", link[1])
		}
		names = append(names, link[1])
	}
	return built(t, new(merged(bugs, names...)))
}

// merged returns one bug with the changes of all the named bugs. Its name is derived from theirs,
// so that [built] finds it if allBugs includes it.
func merged(bugs []Bug, names ...string) Bug {
	all := Bug{Name: strings.Join(slices.Sorted(slices.Values(names)), "+")}
	for _, b := range bugs {
		if slices.Contains(names, b.Name) {
			all.Changes = append(all.Changes, b.Changes...)
		}
	}
	return all
}

// An exploration holds the values that sim explore reports.
type exploration struct {
	code     int
	states   string // number of states, with thousands separators
	rule     string // the violated rule, if any
	events   int    // the length of the counterexample
	warnings string
	seconds  int // CPU time
}

var (
	numberPattern = regexp.MustCompile(`\b\d+(,\d{3})*\b`)
	namePattern   = regexp.MustCompile(`\w+`)
	eventLine     = regexp.MustCompile(`(?m)^[ \d]{3}\d  `)
)

// explore runs "sim explore" in dir. That command has no JSON output, so explore parses only the
// parts that do not depend on wording: the exit code, the first check name, the numbered events,
// and numbers. The state count comes from the first line of output. It is the previously recorded
// count if that appears in the line, and otherwise the line's first number.
func (p Program) explore(t *testing.T, dir, recorded string, arguments ...string) exploration {
	c := p.command(t.Context(), append([]string{"explore", "-q"}, arguments...)...)
	var stderr strings.Builder
	c.Dir = dir
	c.Stderr = &stderr
	output, err := c.Output()
	if c.ProcessState == nil {
		t.Fatal(err)
	}
	e := exploration{
		code: c.ProcessState.ExitCode(), events: len(eventLine.FindAll(output, -1)), warnings: stderr.String(),
		seconds: 1 + int((c.ProcessState.UserTime() + c.ProcessState.SystemTime()).Seconds()),
	}
	e.states = numberPattern.FindString(string(output))
	first, _, _ := strings.Cut(string(output), "\n")
	if want := numberPattern.FindString(recorded); slices.Contains(numberPattern.FindAllString(first, -1), want) {
		e.states = want
	}
	for _, name := range namePattern.FindAllString(string(output), -1) {
		if _, isCheck := check.Lookup(name); isCheck && e.code == 1 && e.rule == "" {
			e.rule = name
		}
	}
	return e
}

// explored runs a search and returns the text for the result column of proofsFile, and the CPU
// time. If the search finds a counterexample, explored checks that replaying it fails, unless "sim
// explore" warned that it would not.
func explored(t *testing.T, p Program, arguments, recorded string) (result string, seconds int) {
	history := filepath.Join(t.TempDir(), "history.toml")
	e := p.explore(t, root, recorded, append([]string{"-o", history}, strings.Fields(arguments)...)...)
	switch {
	case e.code == 0:
		return fmt.Sprintf("proved: %s states", e.states), e.seconds
	case e.rule == "":
		t.Errorf("%s: %+v", arguments, e)
		return "inconclusive", e.seconds
	}
	run, _ := p.command(t.Context(), "run", "-json", "-scenario", history).Output()
	var verdict struct{ Checks map[string]string }
	json.Unmarshal(run, &verdict)
	if verdict.Checks[e.rule] != "violated" && e.warnings == "" {
		t.Errorf("%s: its scenario does not show %s:\n%s", arguments, e.rule, run)
	}
	return fmt.Sprintf("%s violated at event %d", e.rule, e.events), e.seconds
}

// TestCausesAreProved checks that "sim cause" uses model checking to prove that a failure is
// inevitable. The test looks for a state count in the output, since only a proof prints one.
func TestCausesAreProved(t *testing.T) {
	const event, states = "29", "16"
	p := builtWith(t, [][]string{{"", "older-term-counted"}})
	c := p.command(t.Context(), "cause", Dir+"/older-term-counted.toml", "-set", "checks.commit_own_term=true")
	c.Dir = root
	output, _ := c.Output()
	if numbers := numberPattern.FindAllString(string(output), -1); !slices.Contains(numbers, event) ||
		!slices.Contains(numbers, states) {
		t.Errorf("want a proof from event %s with %s states:\n%s", event, states, output)
	}
}
