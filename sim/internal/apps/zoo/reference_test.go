package zoo

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/testutil/golden"
)

// referenceFile is the manual's list of bugs, and zooLink is the path from there to [Dir].
const (
	referenceFile = root + "/sim/docs/reference/bugs.md"
	zooLink       = "../../../" + Dir + "/"
)

// A referencePage holds the values that testdata/bugs.tmpl formats.
type referencePage struct {
	Total       int
	Raft, Paxos originCounts

	Harmful, Harmless []string // table rows
}

// TestReference checks that referenceFile matches the bugs' files and the stored measurements.
func TestReference(t *testing.T) {
	bugs, power := loadZoo(t)
	page := referencePage{Total: len(bugs)}
	page.Raft, page.Paxos = countOrigins(bugs)
	for i := range bugs {
		page.add(&bugs[i], &power)
	}
	var text strings.Builder
	if err := template.Must(template.ParseFiles("testdata/bugs.tmpl")).Execute(&text, page); err != nil {
		t.Fatal(err)
	}
	golden.File(t, referenceFile, text.String())
}

// add appends b's row to the table of harmful or harmless bugs.
func (p *referencePage) add(b *Bug, power *Results) {
	own := power.progress(b.Name, Own)
	inStress := power.progress(b.Name, Stress)
	cells := []string{b.link(), b.About, checkCell(&own), own.medianText(Named)}
	if b.Harmless != "" {
		p.Harmless = append(p.Harmless, strings.Join(append(cells, stressCell(&inStress), b.Harmless), " | "))
		return
	}
	cells = append(cells, propertyCell(&own), stressCell(&inStress))
	p.Harmful = append(p.Harmful, strings.Join(cells, " | "))
}

// link returns a Markdown link from referenceFile to the bug's file.
func (b *Bug) link() string { return fmt.Sprintf("[%s](%s%[1]s%[3]s)", b.Name, zooLink, extension) }

// checkCell formats the check that detected the bug most often.
func checkCell(own *Finding) string {
	name, _, _ := strings.Cut(own.detectedBy(), " ")
	if _, known := check.Lookup(name); !known {
		return "expectation"
	}
	return "`" + name + "`"
}

// isInTime reports whether a search detected its bug within the time limit, which its last batch of
// seeds may exceed.
func isInTime(f *Finding) bool { return f.Detected[Named] > 0 && f.CPUTime <= blindTimeMax }

// stressCell formats the first seed of stress that detects a bug, and the CPU time until then.
// It rounds a time below 0.01s up, because 0.00s would look like a missing measurement.
func stressCell(f *Finding) string {
	switch {
	case f.Runs == 0:
		return "-"
	case !isInTime(f):
		return "missed"
	}
	return fmt.Sprintf("%d, %.2fs", f.First, max(f.CPUTime.Seconds(), 0.01))
}

// propertyCell formats the median number of seeds needed to violate a safety or liveness property.
// If the search found no such violation, the cell links to a saved scenario that shows one, if
// there is any.
func propertyCell(own *Finding) string {
	cell := own.medianText(Properties)
	file := theoremsDir + "/" + own.Bug + extension
	if _, err := os.Stat(filepath.Join(root, Dir, file)); err != nil || own.Detected[Properties] > 0 {
		return cell
	}
	return fmt.Sprintf("[%s](%s%s)", cell, zooLink, file)
}

// An origin classifies the source field of a bug.
type origin string

const (
	cited    origin = "cited"    // cites an issue or commit of another project
	invented origin = "invented" // invented, or derived from another bug of the zoo
	former   origin = "former"   // a former bug of this repository
	other    origin = "other"    // any other source, such as a paper
)

var (
	formerSource  = regexp.MustCompile(`^(a former bug|this Raft|raftkv)\b`)
	derivedSource = regexp.MustCompile(`^(?:similar to|the Raft equivalent is) ([\w-]+)$`)
	issueOrCommit = regexp.MustCompile(`#\d+|\b[0-9a-f]{7}\b`)
	// studyLabel matches the labels that a published study gives its bugs. They are not issue numbers.
	studyLabel = regexp.MustCompile(`\b(DaosRaft|PySyncObj|RaftOS|WRaft|Xraft-KV)#\d+`)
)

// originOf classifies a source field. It uses bugs to recognize references to other bugs of the zoo.
func originOf(source string, bugs []Bug) origin {
	derived := derivedSource.FindStringSubmatch(source)
	switch {
	case formerSource.MatchString(source):
		return former
	case strings.HasPrefix(source, "invented"), derived != nil && findBug(bugs, derived[1]) != nil:
		return invented
	case issueOrCommit.MatchString(studyLabel.ReplaceAllString(source, "")):
		return cited
	}
	return other
}

// findBug returns the bug with the given name, or nil.
func findBug(bugs []Bug, name string) *Bug {
	if i := slices.IndexFunc(bugs, func(b Bug) bool { return b.Name == name }); i >= 0 {
		return &bugs[i]
	}
	return nil
}

// originCounts holds the number of bugs of one protocol for each origin.
type originCounts struct{ Cited, Invented, Former, Other, Total int }

func countOrigins(bugs []Bug) (raft, paxos originCounts) {
	for i := range bugs {
		c := &raft
		if strings.HasPrefix(bugs[i].Name, "paxos-") {
			c = &paxos
		}
		counters := map[origin]*int{cited: &c.Cited, invented: &c.Invented, former: &c.Former, other: &c.Other}
		*counters[originOf(bugs[i].Source, bugs)]++
		c.Total++
	}
	return raft, paxos
}

func TestOriginOf(t *testing.T) {
	bugs := []Bug{{Name: "vote-cleared"}}
	for source, want := range map[string]origin{
		"etcd#14143":                          cited,
		"etcd 7a8ab37":                        cited,
		"similar to cockroach#133764":         cited,
		"WRaft#1, openraft#510":               cited,
		"WRaft#3":                             other,
		"thesis §4.2.3":                       other,
		"similar to no-such-bug":              other,
		"similar to vote-cleared":             invented,
		"the Raft equivalent is vote-cleared": invented,
		"invented: a line of raftkv/raft":     invented,
		"a former bug; see also etcd#10998":   former,
		"raftkv; the ABA case of etcd/raft":   former,
	} {
		if got := originOf(source, bugs); got != want {
			t.Errorf("%q is %s, want %s", source, got, want)
		}
	}
}

// readPage returns the text of a file, whose name is relative to the root of the source tree.
func readPage(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(root + "/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// TestStressRate checks the manual's detection rates of stress against the stored measurements.
func TestStressRate(t *testing.T) {
	bugs, power := loadZoo(t)
	page := readPage(t, "sim/docs/validation.md")
	reasons := readPage(t, "sim/internal/apps/zoo/testdata/bugs.tmpl")
	reasons, _, _ = strings.Cut(reasons, "[From the outside]")
	detected, total := 0, 0
	for _, b := range bugs {
		if b.isInGuest() {
			continue
		}
		inSimulator := slices.ContainsFunc(b.Changes, func(c Change) bool { return strings.HasPrefix(c.File, "sim/") })
		total++
		switch f := power.progress(b.Name, Stress); {
		case isInTime(&f):
			detected++
		case inSimulator:
			t.Errorf("stress misses %s, but bugs.tmpl says that all misses are in raft/ or kv/", b.Name)
		case f.Runs == 0 || f.Cut:
			t.Errorf("%s has no complete search for %s in stress", powerFile, b.Name)
		case !strings.Contains(reasons, "`"+b.Name+"`"):
			t.Errorf("bugs.tmpl does not say why stress misses %s", b.Name)
		}
	}
	if want := fmt.Sprintf("| %d of %d |", detected, total); !strings.Contains(page, want) {
		t.Errorf("validation.md lacks the cell %s", want)
	}
}

// TestHeadline checks that the README gives the manual's rates for the zoo and for real bugs.
func TestHeadline(t *testing.T) {
	readme := strings.Join(strings.Fields(readPage(t, "README.md")), " ")
	rows := regexp.MustCompile(`(?:the zoo's Raft bugs|drawn at random) \|.*\| (\d+ of \d+) \|`).FindAllStringSubmatch(
		readPage(t, "sim/docs/validation.md"), -1)
	if len(rows) != 2 {
		t.Errorf("validation.md has %d of the 2 detection rates", len(rows))
	}
	for _, row := range rows {
		if !strings.Contains(readme, " "+row[1]+" ") {
			t.Errorf("README.md does not give the rate %s", row[1])
		}
	}
}
