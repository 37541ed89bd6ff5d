package export_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/encoding/marker"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/render/export"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// These expressions match the subset of Mermaid's sequence diagram grammar that the export uses.
// The text of an arrow or note extends to the end of the line. It may contain "#" and ";" only in
// numeric entities.
var (
	mermaidText        = `: ((?:[^#;\n]|#[0-9]+;)*)$`
	mermaidTitle       = regexp.MustCompile(`^    %% [^%{}]*$`) // a comment without directives
	mermaidParticipant = regexp.MustCompile(`^    participant ([nc][0-9]+)$`)
	mermaidArrow       = regexp.MustCompile(`^    ([nc][0-9]+)(?:->>|-->>|-x)([nc][0-9]+)` + mermaidText)
	mermaidNote        = regexp.MustCompile(`^    Note over ([nc][0-9]+)(?:,([nc][0-9]+))?` + mermaidText)
)

// readMermaid checks the syntax of each line of a diagram and returns the texts of the arrows and
// notes.
func readMermaid(t *testing.T, name, text string) (texts []string) {
	t.Helper()
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if lines[0] != "sequenceDiagram" || lines[1] != "    "+marker.Mermaid || !mermaidTitle.MatchString(lines[2]) {
		t.Errorf("%s begins with %q", name, lines[:3])
	}
	var participants []string
	for _, line := range lines[3:] {
		if m := mermaidParticipant.FindStringSubmatch(line); m != nil {
			if len(texts) > 0 || slices.Contains(participants, m[1]) {
				t.Errorf("%s: %s comes late, or twice", name, m[1])
			}
			participants = append(participants, m[1])
			continue
		}
		m := mermaidArrow.FindStringSubmatch(line)
		if m == nil {
			m = mermaidNote.FindStringSubmatch(line)
		}
		if m == nil {
			t.Fatalf("%s: %q is no line of a diagram", name, line)
		}
		for _, actor := range m[1:3] {
			if actor != "" && !slices.Contains(participants, actor) {
				t.Errorf("%s: %s is no participant", name, actor)
			}
		}
		texts = append(texts, m[3])
	}
	return texts
}

func TestMermaidGrammar(t *testing.T) {
	for name, run := range runs(t) {
		for _, focus := range []export.Focus{{}, {Event: 1}, {Event: 90}, {At: vtime.Time(20 * vtime.Millisecond)}} {
			run.Focus = focus
			text := write(t, "mermaid", run)
			texts := readMermaid(t, name, text)
			if (len(texts) < 9 && focus.Event != 1) || len(texts) > 50 || len(text) > 10_000 {
				t.Errorf("%s has %d lines of %d bytes around %v", name, len(texts), len(text), focus)
			}
		}
	}
}

// TestMermaidShowsWhatIsWrong checks that the diagram describes a violation and shows the lines
// around it.
func TestMermaidShowsWhatIsWrong(t *testing.T) {
	run := runOf(t, "leader-crash", 5)
	run.Focus = export.Focus{Event: 300, At: vtime.Time(vtime.Second), Text: "all; is #lost: a:b"}
	texts := readMermaid(t, "leader-crash", write(t, "mermaid", run))
	at := slices.Index(texts, "1.000000s all#59; is #35;lost: a#58;b")
	if at < 9 || at >= len(texts)-1 {
		t.Errorf("the words are in line %d of %q", at, texts)
	}
}

// TestMermaidKeepsWhatWasLongBefore checks that early notes are kept, because a violation may
// contradict an earlier commit or leader.
func TestMermaidKeepsWhatWasLongBefore(t *testing.T) {
	run := runOf(t, "leader-crash", 5)
	run.Focus = export.Focus{Event: 550, At: vtime.Time(1162 * vtime.Millisecond)}
	text := write(t, "mermaid", run)
	crash := strings.Index(text, "Note over n1: 1.000000s ")
	ask := strings.Index(text, raft.PreVote.String())
	if crash < 0 || crash > ask || strings.Contains(text[:crash], ">") {
		t.Errorf("no note of the crash, or messages before it, in\n%s", text)
		return
	}
	note, _, _ := strings.Cut(text[crash:], "\n")
	golden.Printf(t, "%s", note)
}

// TestMermaidOfACrowd checks that the diagram of a large cluster shows only decisive messages.
func TestMermaidOfACrowd(t *testing.T) {
	run := runOf(t, "large-cluster", 5)
	var vote, elected record.Record // the deciding vote of the first election, and its result
	err := run.Play(func(r *record.Record) {
		switch {
		case elected.Kind != 0:
		case r.Kind == record.Delivered && r.Message == raft.RequestVoteResponse:
			vote = *r
		case r.Kind == record.BecameLeader:
			elected = *r
		}
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	text := write(t, "mermaid", run)
	texts := readMermaid(t, "large-cluster", text)
	led := slices.IndexFunc(texts, func(text string) bool { return strings.HasPrefix(text, elected.At.String()+" ") })
	if led < 1 || led > 10 || !strings.Contains(texts[led-1], vocabulary.Of("").Message(&vote)) {
		t.Fatalf("the election is in line %d of\n%s", led, text)
	}
	golden.Printf(t, "%s\n%s", texts[led-1], texts[led])
}

// TestMermaidEscapesWhatUsersWrite checks that arbitrary names, keys, and values are escaped.
func TestMermaidEscapesWhatUsersWrite(t *testing.T) {
	const evil = "end; #\n%%{init: {'theme': 'dark'}}%%`<br/>\"\u00e9"
	run := &export.Run{Name: "evil", Header: trace.Header{Scenario: evil}, Play: trace.FromRun(func(sink record.Sink) {
		sink(&record.Record{
			Kind: record.Invoked, Event: 1, Client: 1, Operation: 1, Server: 1,
			Action: record.Put, Key: evil, Value: evil,
		})
		sink(&record.Record{Kind: record.Panicked, Event: 2, Server: raft.MaxServers, Text: evil})
	})}
	if texts := readMermaid(t, "evil", write(t, "mermaid", run)); len(texts) != 2 {
		t.Errorf("the texts are %q", texts)
	}
}

func TestMermaidRefusesWhatIsNotThere(t *testing.T) {
	mermaid, _ := export.Lookup("mermaid")
	run := runOf(t, "default", 5)
	for _, test := range []struct {
		focus export.Focus
		value string // must appear in the message
	}{
		{export.Focus{Event: 1e6}, "1000000"},
		{export.Focus{At: 1e12}, "1000.000000s"},
	} {
		run.Focus = test.focus
		err := mermaid.Write(new(strings.Builder), run)
		golden.Error(t, "focus on "+test.value, err)
		if !strings.Contains(err.Error(), run.Name) || !strings.Contains(err.Error(), test.value) {
			t.Errorf("%q does not name %s and %s", err, run.Name, test.value)
		}
	}
}
