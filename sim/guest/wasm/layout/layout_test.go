package layout

import (
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/guest"
)

var (
	comment = regexp.MustCompile(`//.*`)
	field   = regexp.MustCompile(`[a-z_]+[,;]`)
	walked  = regexp.MustCompile(`&[ms]\.([A-Za-z.]+)`)
	capital = regexp.MustCompile(`([a-z])([A-Z])`)
)

// between returns the text of a file between the first occurrence of from and the next occurrence
// of to.
func between(t *testing.T, file, from, to string) string {
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	_, rest, found := strings.Cut(string(data), from)
	text, _, ends := strings.Cut(rest, to)
	if !found || !ends {
		t.Fatalf("%s has no %q", file, from)
	}
	return text
}

// TestFieldsAreThoseOfTheHeader checks that each walk method visits the fields that sim.h declares,
// in the same order.
func TestFieldsAreThoseOfTheHeader(t *testing.T) {
	inGo := strings.NewReplacer("Disk.Entries", "Log", "Disk.", "", "Options.", "", ".", "")
	for name, function := range map[string]string{
		"message":  "func (m *Message) walk",
		"snapshot": "func (s *Snapshot) walk",
		"start":    "func (s *Start) walk",
	} {
		var want, got []string
		declared := between(t, "../c/sim.h", "struct sim_"+name+" {", "\n}")
		for _, f := range field.FindAllString(comment.ReplaceAllString(declared, ""), -1) {
			want = append(want, f[:len(f)-1])
		}
		for _, f := range walked.FindAllStringSubmatch(between(t, "layout.go", function, "\n}"), -1) {
			got = append(got, strings.ToLower(capital.ReplaceAllString(inGo.Replace(f[1]), "${1}_$2")))
		}
		if !slices.Equal(got, want) {
			t.Errorf("sim_%s is read as\n%v, want\n%v", name, got, want)
		}
	}
}

// TestReadsWhatItWrites checks that structs round-trip at any base address and fit in Size bytes.
func TestReadsWhatItWrites(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		message := rapid.Make[raft.Message]().Draw(t, "message")
		entries := rapid.Make[[]raft.Entry]().Draw(t, "entries")
		message.Lacks = false // not in sim.h: a module's disk cannot lose entries
		message.Entries = nil
		if len(entries) > 0 {
			message.Entries = entries
		}
		start := guest.Start{ID: message.From, Founders: message.Membership, Heartbeat: 7}
		start.Disk.Entries = message.Entries
		start.Disk.Snapshot.Data = message.Data
		start.Disk.Base.Index = message.PrevLogIndex
		base := rapid.Uint32Max(1<<30).Draw(t, "base")
		for wrote, read := range map[Struct]Struct{
			(*Message)(&message): new(Message), (*Start)(&start): new(Start),
		} {
			memory := make([]byte, Size(wrote))
			Write(memory, base, base, wrote)
			Read(memory, base, base, read)
			if !reflect.DeepEqual(wrote, read) {
				t.Fatalf("wrote %+v, read %+v", wrote, read)
			}
		}
	})
}
