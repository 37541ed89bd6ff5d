package command

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"raftkv/sim/guest"
	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"
)

// pages returns the pages of the manual, by their paths from the top of the repository: each README, and the
// page of each study.
func pages(t *testing.T) map[string]string {
	t.Helper()
	pages := make(map[string]string)
	err := filepath.WalkDir(".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && len(name) > 1 && name[0] == '.' {
			return filepath.SkipDir
		}
		if err != nil || path.Ext(entry.Name()) != ".md" {
			return err
		}
		text, err := os.ReadFile(name)
		pages[filepath.ToSlash(name)] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

// TestSessions runs the commands of the manual's sessions, lines that begin with "$ ", and compares
// what they print with what stands below them. A line "..." stands for any number of lines. Sessions that build
// the command with a bug in it take longer than all others together. They are for a deep test, and so are the pages of
// single studies: what their commands print is laid out as on the page of all studies.
func TestSessions(t *testing.T) {
	t.Chdir("../..")
	for name, text := range pages(t) {
		t.Run(name, func(t *testing.T) {
			now := text
			for _, block := range fenced(text) {
				rest, ok := strings.CutPrefix(block, "$ ")
				if !ok || !deeptest.Deep && !golden.Update() &&
					(strings.Contains(block, " zoo run ") || isOfOneStudy(name)) {
					continue
				}
				command, want, _ := strings.Cut(rest, "\n")
				printed := session(t, command)
				if strings.Contains(strings.Join(printed, " "), "They take: etcd") {
					t.Errorf("%s advises what etcd refuses:\n%s", command, strings.Join(printed, "\n"))
				}
				switch {
				case matches(printed, strings.Split(want, "\n")):
				case golden.Update():
					renewed := strings.Join(renew(printed, strings.Split(want, "\n")), "\n")
					now = strings.Replace(now, command+"\n"+want, command+"\n"+renewed, 1)
				default:
					t.Errorf("%s prints\n%s\nthe manual says\n%s\nTo write it anew: go test ./sim/command "+
						"-run Sessions -update", command, strings.Join(printed, "\n"), want)
				}
			}
			if now != text {
				if err := os.WriteFile(name, []byte(now), 0o644); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// isOfOneStudy reports whether a page of the manual is about a single study, with its scenario beside it.
func isOfOneStudy(page string) bool {
	folder, _ := path.Split(page)
	_, missing := os.Stat(strings.TrimSuffix(page, ".md") + ".toml")
	return folder == "scenarios/studies/" && missing == nil
}

// TestSessionsDrawn: the diagrams of one run with two protocols are what the commands beside them print.
func TestSessionsDrawn(t *testing.T) {
	t.Chdir("../..")
	page := pages(t)["scenarios/studies/protocols.md"]
	for _, protocol := range []string{"raft", "multipaxos"} {
		command := "go run ./sim export svg protocols@2 -at 1.25s -set protocol=" + protocol
		path := "testdata/pictures/" + protocol + ".svg"
		for _, words := range []string{command + "\n", "](../../" + path + ")"} {
			if !strings.Contains(page, words) {
				t.Errorf("the page has no %q", words)
			}
		}
		drawn := strings.Join(session(t, command), "\n")
		if golden.Update() {
			if err := os.WriteFile(path, []byte(drawn), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if shown, err := os.ReadFile(path); err != nil || string(shown) != drawn {
			t.Errorf("%s is not what %q prints (%v). To write it anew: go test ./sim/command -run Sessions -update",
				path, command, err)
		}
	}
}

// TestSetUp: the commands that a newcomer needs are in the README, and the main job is the first of them.
func TestSetUp(t *testing.T) {
	t.Chdir("../..")
	blocks := strings.Join(fenced(pages(t)["README.md"]), "\n")
	for _, command := range []string{
		"go run ./sim -scenario scenarios/default.toml -seed 42\ngo run ./sim play -lesson 1\n", "go test ./...\n",
	} {
		if !strings.Contains(blocks, command) {
			t.Errorf("the README has no %q", command)
		}
	}
}

var (
	link    = regexp.MustCompile(`\]\(([^()\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.*)$`)
	// declared is a link to a file for something that the file declares, such as [`Node`](raft.go).
	declared = regexp.MustCompile("\\[`(\\w+)`\\]\\(([^()\\s]+\\.go)\\)")
	numbered = regexp.MustCompile(`\.go(:|#L)[0-9]+`)
	stall    = regexp.MustCompile(`(stalls at |at_line = ")\w+\.go:[0-9]+`) // in a program of somebody else

	measurements = regexp.MustCompile(`file = .*}`)
)

// TestLinks: a link within the repository leads to a file that is there, and to a heading that it has, or to a function
// or a type that it declares. No page names a line of a file, since lines move.
func TestLinks(t *testing.T) {
	t.Chdir("../..")
	manual := pages(t)
	for name, text := range manual {
		for _, found := range link.FindAllStringSubmatch(text, -1) {
			if strings.Contains(found[1], "://") {
				continue
			}
			file, anchor, _ := strings.Cut(found[1], "#")
			to := name
			if file != "" {
				to = path.Join(path.Dir(name), file)
			}
			if entry, err := os.Stat(to); err != nil {
				t.Errorf("%s: %v", name, err)
			} else if entry.IsDir() {
				to = path.Join(to, "README.md")
			}
			if anchor != "" && !slices.Contains(anchors(manual[to]), anchor) {
				t.Errorf("%s: %s has no heading %q", name, to, anchor)
			}
		}
		for _, found := range declared.FindAllStringSubmatch(text, -1) {
			source, _ := os.ReadFile(path.Join(path.Dir(name), found[2]))
			if !regexp.MustCompile(`(?m)^(type|func|func \(.*\)) ` + found[1] + `\b`).Match(source) {
				t.Errorf("%s: %s declares no %s", name, found[2], found[1])
			}
		}
		if found := numbered.FindString(stall.ReplaceAllString(text, "")); found != "" {
			t.Errorf("%s names a line, %s: name a function, or only the file", name, found)
		}
	}
}

// anchors returns what the headings of a page are called in links.
func anchors(page string) (names []string) {
	for _, h := range heading.FindAllStringSubmatch(page, -1) {
		names = append(names, strings.Map(func(r rune) rune {
			switch {
			case r == ' ':
				return '-'
			case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
				return unicode.ToLower(r)
			}
			return -1
		}, h[1]))
	}
	return names
}

// TestPagesAreShort: somebody reads them. Tables and sessions are looked at, and do not count.
func TestPagesAreShort(t *testing.T) {
	t.Chdir("../..")
	for name, text := range pages(t) {
		most, lines := 300, strings.Count(text, "\n")
		if name == "README.md" {
			most = 150
		} else {
			lines -= strings.Count(text, "\n|")
		}
		if lines > most {
			t.Errorf("%s has %d lines, want at most %d", name, lines, most)
		}
	}
}

// fenced returns the fenced blocks of a text in Markdown.
func fenced(text string) []string {
	var blocks []string
	for i, part := range strings.Split(text, "```") {
		if i%2 == 1 {
			_, block, _ := strings.Cut(part, "\n")
			blocks = append(blocks, block)
		}
	}
	return blocks
}

// session returns the lines that a command of the manual prints.
func session(t *testing.T, command string) []string {
	t.Helper()
	arguments, ok := strings.CutPrefix(command, "go run ./sim")
	if !ok {
		t.Fatalf("the manual runs %q, want go run ./sim", command)
	}
	var stdout, stderr bytes.Buffer
	if code := sim(&shell{stdout: &stdout, stderr: &stderr}, strings.Fields(arguments)); code != exitPass {
		stdout.Write(stderr.Bytes())
	}
	return strings.Split(stdout.String(), "\n")
}

// matches reports whether the lines are those wanted, in which "..." stands for any number of lines.
func matches(lines, want []string) bool {
	switch {
	case len(want) == 0:
		return len(lines) == 0
	case want[0] == "...":
		for skip := range len(lines) + 1 {
			if matches(lines[skip:], want[1:]) {
				return true
			}
		}
		return false
	}
	return len(lines) > 0 && lines[0] == want[0] && matches(lines[1:], want[1:])
}

// renew returns what a session prints now, cut as the old one was: each part between two "..." has as many
// lines as before, from where they are most like the old ones.
func renew(lines, old []string) (renewed []string) {
	if !slices.Contains(old, "...") {
		return lines
	}
	for len(old) > 0 {
		end := slices.Index(old, "...")
		if end == 0 {
			renewed, old = append(renewed, "..."), old[1:]
			continue
		}
		if end < 0 {
			end = len(old)
		}
		part, best, at := old[:end], -1, 0
		for from := range max(1, len(lines)-len(part)+1) {
			if n := alike(lines[from:], part); n > best {
				best, at = n, from
			}
		}
		if len(renewed) == 0 {
			at = 0
		}
		if end == len(old) {
			at = max(at, len(lines)-len(part))
		}
		until := min(at+len(part), len(lines))
		renewed, lines, old = append(renewed, lines[at:until]...), lines[until:], old[end:]
	}
	return renewed
}

// alike counts the words that lines share with others at the same place.
func alike(lines, others []string) (n int) {
	for i := range min(len(lines), len(others)) {
		words := strings.Fields(others[i])
		for _, word := range strings.Fields(lines[i]) {
			if slices.Contains(words, word) {
				n++
			}
		}
	}
	return n
}

// TestExamples: each scenario, or part of one, that the manual shows is one.
func TestExamples(t *testing.T) {
	t.Chdir("../..")
	guest.Register(guest.Protocol{Name: "pointed", Follows: []string{"stall"}}) // the reader's program
	for name, text := range pages(t) {
		for _, block := range strings.Split(text, "```toml\n")[1:] {
			block, _, _ = strings.Cut(block, "```")
			block = measurements.ReplaceAllString(block, `values = ["1ms"]}`) // their files are the reader's
			if strings.Contains(block, "[guest]") {
				block = "protocol = \"pointed\"\n" + block
			}
			if _, err := scenario.Parse("example.toml", []byte(block)); err != nil {
				t.Errorf("%s: %v\n%s", name, err, block)
			}
		}
	}
}

// TestTheMapIsWhole: whoever looks for a package finds it in the table of "Reading the code".
func TestTheMapIsWhole(t *testing.T) {
	t.Chdir("..")
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	packages, err := filepath.Glob("internal/*/*")
	if err != nil || len(packages) == 0 {
		t.Fatal(packages, err)
	}
	for _, p := range packages {
		code, _ := filepath.Glob(p + "/*.go")
		if len(code) > 0 && !strings.Contains(string(page), "]("+filepath.ToSlash(p)+"/") {
			t.Errorf("sim/README.md does not name %s", p)
		}
	}
}
