package chart

import (
	"bytes"
	"encoding/xml"
	"io"
	"regexp"
	"strings"
	"testing"

	"raftkv/raft"
	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// voting returns the records of an election in a two-server cluster. Five RequestVote messages from
// n1 are lost, then n1 becomes leader, and a client sends one request.
func voting() (records []record.Record) {
	at := func(ms int64, event uint64, r record.Record) {
		r.At = vtime.Time(ms * int64(vtime.Millisecond))
		r.Event = event
		records = append(records, r)
	}
	at(0, 1, record.Record{Kind: record.Started, Server: 1})
	at(0, 1, record.Record{Kind: record.Started, Server: 2})
	at(1, 2, record.Record{Kind: record.BecameCandidate, Server: 1, Term: 1})
	for n := range uint64(5) {
		ask := record.Record{Server: 1, Peer: 2, Message: raft.RequestVote, Term: 1, Number: n + 1}
		ask.Kind = record.Sent
		at(2+int64(n), 3+n, ask)
		ask.Kind = record.Lost
		at(3+int64(n), 4+n, ask)
	}
	at(20, 20, record.Record{Kind: record.BecameLeader, Server: 1, Term: 1})
	at(21, 21, record.Record{Kind: record.Invoked, Client: 1, Operation: 1, Action: record.Get, Key: "<a>"})
	at(30, 30, record.Record{Kind: record.Returned, Client: 1, Operation: 1, Action: record.Get, Key: "<a>",
		Outcome: record.KeyMissing})
	at(200, 99, record.Record{Kind: record.Finished})
	return records
}

func draw(t *testing.T, d Diagram) string {
	t.Helper()
	for _, r := range voting() {
		d.Observe(&r)
	}
	svg := d.SVG("a <title>")
	for document := xml.NewDecoder(bytes.NewReader(svg)); ; {
		if _, err := document.Token(); err == io.EOF {
			return string(svg)
		} else if err != nil {
			t.Fatalf("%v in\n%s", err, svg)
		}
	}
}

var (
	labelElement = regexp.MustCompile(`<text.*?</text>|<title>.*?</title>`)
	tag          = regexp.MustCompile(`<[^>]*>`)
)

// labelsOf returns the texts and tooltips of an SVG document, one per line.
func labelsOf(svg string) string {
	text := tag.ReplaceAllString(strings.Join(labelElement.FindAllString(svg, -1), "\n"), "")
	return strings.ReplaceAll(text, "\u2002", " ")
}

func TestDiagram(t *testing.T) {
	whole := draw(t, Diagram{})
	for _, want := range []string{
		"a &lt;title&gt;", `class="cf-leader"`, `class="cf-candidate"`, "c1 get &lt;a&gt;", ">200ms<",
	} {
		if !strings.Contains(whole, want) {
			t.Errorf("no %q in\n%s", want, whole)
		}
	}
	if n := strings.Count(whole, "l8 8m0-8l-8 8"); n != lossesMax {
		t.Errorf("%d of 5 messages lost in a row are drawn, want %d", n, lossesMax)
	}
	golden.Printf(t, "%s", labelsOf(whole))
}

// TestDiagramOfAPart checks that a diagram around an event omits much later records and describes
// the violation.
func TestDiagramOfAPart(t *testing.T) {
	part := draw(t, Diagram{Event: 21, Text: "it broke"})
	if strings.Contains(part, ">200ms<") || !strings.Contains(part, "it broke") ||
		!strings.Contains(part, `class="cs-wrong c-bold" d="M`) {
		t.Errorf("the part is\n%s", part)
	}
}

// TestDiagramEndsBeforeTheAnswer checks requests that are still outstanding at the end of the
// diagram. Such a request is drawn as completed only if it completes later in the run.
func TestDiagramEndsBeforeTheAnswer(t *testing.T) {
	const isAnswered, isUnknown = `class="cf-answered c-area"`, `class="cf-unknown`
	to := vtime.Time(25 * vtime.Millisecond)
	for _, d := range []Diagram{{To: to}, {From: 1, To: to}} {
		svg := draw(t, d)
		if !strings.Contains(svg, isAnswered) || strings.Contains(svg, isUnknown) {
			t.Errorf("from %v on, the request is not answered in\n%s", d.From, svg)
		}
		for _, r := range voting() {
			if r.Kind != record.Returned {
				d.Observe(&r)
			}
		}
		if svg = string(d.SVG("in vain")); !strings.Contains(svg, isUnknown) {
			t.Errorf("from %v on, the request has an answer in\n%s", d.From, svg)
		}
	}
}

// haltedLabel is the class of the label on a server that is down or paused.
const haltedLabel = `class="cf-quiet c-halo c-wide cs-paper"`

// TestDiagramOfASplitVote checks the diagram of a split vote. Granted and rejected votes must
// differ in shape and appear in the legend. A candidate's label must include its term. The diagram
// must start at From or, by default, just before the first activity.
func TestDiagramOfASplitVote(t *testing.T) {
	d := func(from, to int64) string {
		d := Diagram{From: vtime.Time(from * int64(vtime.Millisecond)), To: vtime.Time(to * int64(vtime.Millisecond))}
		observe := func(ms int64, r record.Record) {
			r.At = vtime.Time(ms * int64(vtime.Millisecond))
			d.Observe(&r)
		}
		for id := range raft.ServerID(3) {
			observe(0, record.Record{Kind: record.Started, Server: id + 1})
		}
		observe(100, record.Record{Kind: record.BecameCandidate, Server: 1, Term: 7})
		for id, vote := range []bool{true, false} {
			answer := record.Record{Kind: record.Sent, Server: raft.ServerID(id + 2), Peer: 1, Term: 7,
				Message: raft.RequestVoteResponse, Success: vote}
			observe(110, answer)
			answer.Kind = record.Delivered
			observe(120, answer)
		}
		observe(500, record.Record{Kind: record.Crashed, Server: 3})
		observe(600, record.Record{Kind: record.Finished})
		return string(d.SVG("votes"))
	}
	const yes, no = `class="cf-vote cs-paper" d="M`, `class="cf-paper cs-vote" d="M`
	const candidate = `class="cf-candidate"`
	term := vocabulary.Of("").Sprintf("%v", raft.Term(7))
	for _, c := range []struct {
		from, to int64
		has, not []string
	}{
		{0, 0, []string{">100ms<", ">600ms<", yes, no, `stroke-dasharray="4 3" d="M`, ">●</tspan> ",
			">○</tspan> "}, []string{">0<", `class="cs-append`, `class="cf-append`}},
		{90, 130, []string{candidate, term, ">90ms<", ">130ms<", yes, no}, []string{">140ms<", haltedLabel}},
		{90, 115, []string{candidate, term}, []string{yes, no}},
		{400, 0, []string{">400ms<", ">600ms<"}, []string{yes, no}},
	} {
		svg := d(c.from, c.to)
		golden.Printf(t, "from %d to %d: %s", c.from, c.to, strings.ReplaceAll(labelsOf(svg), "\n", " | "))
		for _, want := range c.has {
			if !strings.Contains(svg, want) {
				t.Errorf("from %d to %d: no %q in\n%s", c.from, c.to, want, svg)
			}
		}
		for _, never := range c.not {
			if strings.Contains(svg, never) {
				t.Errorf("from %d to %d: %q in\n%s", c.from, c.to, never, svg)
			}
		}
	}
}

// TestDiagramNamesFaults checks that the diagram labels each fault and each server that is down.
// Faults that begin close together must share a label.
func TestDiagramNamesFaults(t *testing.T) {
	d := Diagram{}
	inject := func(ms int64, number uint64, text string) {
		d.Observe(&record.Record{Kind: record.FaultBegan, At: vtime.Time(ms * int64(vtime.Millisecond)), Success: true,
			Number: number, Verb: record.Cut, Text: text})
	}
	d.Observe(&record.Record{Kind: record.Started, Server: 1})
	inject(1, 1, "cut a")
	inject(2, 2, "cut b")
	inject(90, 3, "cut c")
	d.Observe(&record.Record{Kind: record.Crashed, Server: 1, At: vtime.Time(90 * vtime.Millisecond)})
	d.Observe(&record.Record{Kind: record.Finished, At: vtime.Time(200 * vtime.Millisecond)})
	svg := string(d.SVG("faults"))
	for _, want := range []string{">cut a, cut b<", ">cut c<", haltedLabel} {
		if !strings.Contains(svg, want) {
			t.Errorf("no %q in\n%s", want, svg)
		}
	}
	golden.Printf(t, "%s", labelsOf(svg))
}

// TestDiagramOfPaxos checks that a Paxos diagram refers to ballots and phase 1 instead of terms and
// votes.
func TestDiagramOfPaxos(t *testing.T) {
	d := Diagram{Protocol: "multipaxos"}
	for _, r := range voting() {
		d.Observe(&r)
	}
	text := labelsOf(string(d.SVG("Paxos")))
	vocab := vocabulary.Of(d.Protocol)
	ofRaft := vocabulary.Of("")
	for _, want := range []string{vocab.Sprintf("%v", raft.Term(1)), vocab.DisplayName(raft.Candidate.String()),
		vocab.Votes} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
	if strings.Contains(text, ofRaft.Sprintf("%v", raft.Term(1))) || strings.Contains(text, ofRaft.Votes) {
		t.Errorf("it has words of Raft:\n%s", text)
	}
	golden.Printf(t, "%s", text)
}
