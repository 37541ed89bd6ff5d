package zoo

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
)

// proofsFile has what sim explore has proved, and what it finds with some bugs.
const proofsFile = root + "/sim/proofs.md"

// A line of its tables: words, the arguments of sim explore, the result, seconds, and the hash of the sources. The
// words link to the bugs that are put in.
var (
	proofLine = regexp.MustCompile("(?m)^\\| (.*) \\| `(.*)` \\| ?(.*?) \\| ?([\\d,]*) \\| ?(\\w*) \\|$")
	bugLink   = regexp.MustCompile(`zoo/([\w-]+)\.toml\)`)
	noFailure = regexp.MustCompile(`which no scenario can|but no check fails there`)
	proved    = regexp.MustCompile(`^no violation in all (.*)\n`)
)

// quickProof is how many seconds a line may have taken that is always tried again.
const quickProof = 2

// TestProofs repeats the quick lines. With -all it repeats those that are about other sources of raft/, too, and with
// -rebaseline it writes down what they say now.
func TestProofs(t *testing.T) {
	needGo(t)
	page, err := os.ReadFile(proofsFile)
	if err != nil {
		t.Fatal(err)
	}
	sources, programs, tried := hashOfRaft(t), map[string]Program{}, 0
	again := proofLine.ReplaceAllStringFunc(string(page), func(text string) string {
		line := proofLine.FindStringSubmatch(text)
		seconds, _ := strconv.Atoi(strings.ReplaceAll(line[4], ",", ""))
		if seconds > quickProof && (!*everything || line[5] == sources) {
			return text
		}
		names := fmt.Sprint(bugLink.FindAllString(line[1], -1))
		if _, has := programs[names]; !has {
			programs[names] = builtWith(t, bugLink.FindAllStringSubmatch(line[1], -1))
		}
		result, took := explored(t, programs[names], line[2])
		if tried++; result == line[3] && line[5] == sources {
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
		if err := os.WriteFile(proofsFile, []byte(again), 0o666); err != nil {
			t.Error(err)
		}
	}
}

func isBreak(r rune) bool { return r == ' ' || r == ':' }

// hashOfRaft returns the beginning of the SHA-256 of the sources of raft/, one after the other.
func hashOfRaft(t *testing.T) string {
	files, _ := filepath.Glob(root + "/raft/*.go")
	sum := sha256.New()
	for _, file := range files {
		if !strings.HasSuffix(file, "_test.go") {
			text, err := readSource(root, "raft/"+filepath.Base(file))
			if err != nil {
				t.Fatal(err)
			}
			sum.Write([]byte(text))
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:4])
}

// builtWith returns a program with the bugs of some links.
func builtWith(t *testing.T, links [][]string) Program {
	bugs, err := Read(root)
	if err != nil {
		t.Fatal(err)
	}
	bugs = slices.DeleteFunc(bugs, func(b Bug) bool {
		return !slices.ContainsFunc(links, func(link []string) bool { return link[1] == b.Name })
	})
	if len(bugs) != len(links) {
		t.Fatalf("there are not all of %v", links)
	}
	if len(bugs) == 1 {
		return built(t, &bugs[0])
	}
	all := Bug{Name: "several"}
	for _, b := range bugs {
		all.Changes = append(all.Changes, b.Changes...)
	}
	return built(t, &all)
}

// explored returns what sim explore finds, and in how many seconds of the processor. The scenario of a history must
// fail, unless it says why not.
func explored(t *testing.T, p Program, arguments string) (result string, seconds int) {
	history := filepath.Join(t.TempDir(), "history.toml")
	c := p.command(t.Context(), append([]string{"explore", "-q", "-o", history}, strings.Fields(arguments)...)...)
	c.Dir = root
	output, _ := c.CombinedOutput()
	seconds = 1 + int((c.ProcessState.UserTime() + c.ProcessState.SystemTime()).Seconds())
	if m := proved.FindStringSubmatch(string(output)); m != nil {
		return "proved: " + m[1], seconds
	}
	m := found.FindStringSubmatch(string(output))
	if m == nil {
		t.Errorf("%s: %s", arguments, output)
		return "undecided", seconds
	}
	run, _ := p.command(t.Context(), history).Output()
	if !strings.Contains(string(run), m[1]) && !noFailure.Match(output) {
		t.Errorf("%s: its scenario does not show %s:\n%s", arguments, m[1], run)
	}
	return fmt.Sprintf("%s breaks with event %s", m[1], m[3]), seconds
}

// sim cause proves what it can.
func TestCausesAreProved(t *testing.T) {
	p := builtWith(t, [][]string{{"", "older-term-counted"}})
	c := p.command(t.Context(), "cause", Folder+"/older-term-counted.toml", "-set", "checks.commit_own_term=true")
	c.Dir = root
	if output, _ := c.CombinedOutput(); !strings.Contains(string(output), "It is proved inevitable from event ") {
		t.Errorf("%s", output)
	}
}
