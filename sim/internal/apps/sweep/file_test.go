package sweep

import (
	"bytes"
	"slices"

	"math/rand/v2"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/lab"
)

// withoutChecksum returns the JSON object of line without its checksum field.
func withoutChecksum(line []byte) []byte {
	body, _, _ := bytes.Cut(line, []byte(`,"checksum":"`))
	return append(bytes.Clone(body), '}')
}

// asVersion4 converts file to format version 4, as written by the given build.
func asVersion4(t testing.TB, build string, file []byte) (old []byte) {
	t.Helper()
	for line := range bytes.Lines(file) {
		old = append(append(old, withoutChecksum(line)...), '\n')
	}
	for _, change := range [][2]string{
		{`"version":5,"sources":"[0-9a-f]*","build":"[^"]*"`, `"version":4,"build":"` + build + `"`},
		{`,"checks_off":\[[^]]*\],"sometimes":\[[^]]*\]`, ""},
	} {
		changed := regexp.MustCompile(change[0]).ReplaceAllLiteral(old, []byte(change[1]))
		if bytes.Equal(changed, old) {
			t.Fatalf("there is no %s in\n%s", change[0], old)
		}
		old = changed
	}
	return old
}

// TestEveryBit checks that the checksum detects any single flipped bit in a header or in the line
// of a run.
func TestEveryBit(t *testing.T) {
	p := planOf(t, "1", 0)
	for _, line := range referenceLines(&p) {
		if !campaign.IsIntact(line) {
			t.Fatalf("as it was written it is not intact:\n%s", line)
		}
		for bit := range 8 * len(line) {
			line[bit/8] ^= 1 << (bit % 8)
			if campaign.IsIntact(line) {
				t.Fatalf("bit %d of byte %d went unseen in\n%s", bit%8, bit/8, line)
			}
			line[bit/8] ^= 1 << (bit % 8)
		}
	}
}

// TestDamagedFiles checks that the reader detects any single bit flip and never returns a modified
// line. It may reject the header, skip a line, or report a truncated file.
func TestDamagedFiles(t *testing.T) {
	p := planOf(t, "1-2", 0)
	lines := referenceLines(&p)
	file := joined(lines)
	bits := []int{8 * bytes.Index(file, []byte(`5,"sources"`))} // changes version 5 to 4
	for at, b := range file {
		if b == '\n' {
			for bit := range 8 {
				bits = append(bits, 8*at+bit)
			}
		}
	}
	rng := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		bits = append(bits, rng.IntN(8*len(file)))
	}
	for _, bit := range bits {
		file[bit/8] ^= 1 << (bit % 8)
		intact, noticed := readAll(file)
		if !noticed {
			t.Errorf("bit %d of byte %d went unseen", bit%8, bit/8)
		}
		for _, text := range intact {
			if !bytes.Contains(joined(lines), text) {
				t.Errorf("bit %d of byte %d: a line that was not written: %s", bit%8, bit/8, text)
			}
		}
		file[bit/8] ^= 1 << (bit % 8)
	}
}

// readAll returns the intact lines of file and reports whether the reader detected any corruption.
func readAll(file []byte) (lines [][]byte, noticed bool) {
	all, err := Kind.Merge([]campaign.Source{source("file", file)})
	if err != nil || all.Validate() != nil {
		return nil, true
	}
	err = all.Each(func(text []byte) (bool, error) {
		lines = append(lines, text)
		return true, nil
	})
	return lines, err != nil || len(all.Notes) > 0
}

// TestFilesOfVersion4 checks that version 4 files produce the same report as files in the current
// format. Merging them must produce the current format and preserve the recorded build.
func TestFilesOfVersion4(t *testing.T) {
	p := planOf(t, "1-12", 0)
	old := asVersion4(t, "old", joined(referenceLines(&p)))
	merged, r, err := merge(old, old)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.HasPrefix(merged, []byte(`{"format":"raftkv-sweep","version":5,"sources":"","build":"old",`)) {
		t.Errorf("the file is\n%s", merged)
	}
	if lines, noticed := readAll(merged); len(lines) != 24 || noticed {
		t.Errorf("of the file %d lines are read", len(lines))
	}
	want := New(p)
	want.foreign = true
	sweepAll(t, want, 1)
	if got := flatReport(t, r); got != flatReport(t, want) {
		t.Errorf("the report is\n%s", got)
	}
	if again, _, err := merge(merged, old); err != nil || !bytes.Equal(again, merged) {
		t.Errorf("merged again it is another one: %v", err)
	}
	// In a file without checksums, an unknown field counts as corruption.
	if _, noticed := readAll(bytes.Replace(old, []byte(`"records"`), []byte(`"recorts"`), 1)); !noticed {
		t.Error("a damaged name went unseen")
	}
}

// TestFilesOfOtherPrograms checks that a file from a different binary produces a full report, even
// with unknown checks, marks, fields, and scenario keys. None of its runs may be rerun.
func TestFilesOfOtherPrograms(t *testing.T) {
	p := planOf(t, "1-12", 0)
	p.Sources = "ba9876543210"
	p.Subjects[0].Scenario.ChecksOff = []string{"read_current"}
	lines := referenceLines(&p)
	h := &p.Subjects[0]
	h.Off = []string{"sorcery", "read_current"}
	h.Sometimes = []string{"new_mark", "paused"}
	h.Text += "[sorcery]\nspells = 7\n"
	h.Hash = campaign.HashOf(h.Text)
	lines[0] = header(&p)
	var file []byte
	for _, line := range lines {
		text := string(withoutChecksum(line))
		for _, change := range [][2]string{
			{`"marks":{`, `"marks":{"new_mark":7,`}, {`"violated":[`, `"violated":["sorcery",`},
			{`,"idle":[`, `,"new_field":1,"idle":[`},
		} {
			text = strings.Replace(text, change[0], change[1], 1)
		}
		file = append(file, campaign.AddChecksum([]byte(strings.ReplaceAll(text, `"sorcery",]`, `"sorcery"]`)))...)
	}
	merged, r, err := merge(file)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(merged, file) {
		t.Error("what this program does not know is lost")
	}
	r.Rerun()
	for _, g := range r.scenarios[0].groups.all {
		if g.Rerun != nil {
			t.Errorf("%s ran again", g.Signature)
		}
	}
	out := flatReport(t, r)
	if done, planned := r.Done(); done != planned || r.Status() != lab.Unmet ||
		!containsAll(out, "sorcery read_current", "paused") ||
		!slices.Equal(firstScenario(r).Lacking, []string{"paused"}) {
		t.Errorf("%d of %d runs, it says\n%s", done, planned, out)
	}
}

// TestLongMessages checks that a huge panic message is truncated so that its line remains readable.
func TestLongMessages(t *testing.T) {
	result := new(lab.Lab).Run(parse(t, "mixed", mixed), 1, nil)
	result.Status = lab.Violated
	result.Violation = &check.Violation{Message: strings.Repeat("\x00", 1<<20)}
	if text := lineText(&result); len(text) > 1<<18 {
		t.Errorf("it has %d bytes", len(text))
	}
}

// TestLinesThatWindowsHasEnded checks that CRLF line endings are accepted.
func TestLinesThatWindowsHasEnded(t *testing.T) {
	p := planOf(t, "1-6", 0)
	file := joined(referenceLines(&p))
	merged, _, err := merge(bytes.ReplaceAll(file, []byte("\n"), []byte("\r\n")))
	if err != nil || !bytes.Equal(merged, file) {
		t.Errorf("the file is another one: %v", err)
	}
}

// FuzzReader checks that the reader terminates on any input, with or without valid checksums, and
// that every line it returns survives an encoding round trip.
func FuzzReader(f *testing.F) {
	p := planOf(f, "1-2", 0)
	p.Subjects = p.Subjects[1:]
	var file []byte
	for _, line := range referenceLines(&p) {
		file = append(append(file, withoutChecksum(line)...), '\n')
	}
	f.Add(file)
	f.Add(append(bytes.Replace(file, []byte(`"canary":`), []byte(`"open_ended":true,"canary":`), 1),
		`{"jobs":[{"seeds":"1-2","shard":"1/2","done":true}]}`...))
	f.Add(bytes.Replace(file, []byte(`"shard":"1/1",`), nil, 1))
	f.Add(asVersion4(f, "old", joined(referenceLines(&p))))
	f.Fuzz(func(t *testing.T, file []byte) {
		readAgain(t, file)
		var written []byte
		for line := range bytes.Lines(file) {
			written = append(written, campaign.AddChecksum([]byte("{"+strings.Trim(string(line), "{}\n")+"}"))...)
		}
		readAgain(t, written)
	})
}

func readAgain(t *testing.T, file []byte) {
	lines, _ := readAll(file)
	for _, text := range lines {
		l, err := parseLine(text)
		if err != nil {
			t.Fatal(err)
		}
		parseKey(text) // must not panic
		if again, err := parseSkimmed(campaign.Line(l)); err != nil || !reflect.DeepEqual(again, l) {
			t.Fatalf("read again it is %+v, not %+v: %v", again, l, err)
		}
	}
}
