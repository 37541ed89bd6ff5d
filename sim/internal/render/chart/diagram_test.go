package chart

import (
	"bytes"
	"encoding/xml"
	"io"
	"strings"
	"testing"

	"raftkv/raft"
	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// voting is the records of an election in a cluster of two, in which n1 asks again and again until an answer comes;
// and of one request.
func voting() (records []record.Record) {
	at := func(ms int64, event uint64, r record.Record) {
		r.At, r.Event = vtime.Time(ms*int64(vtime.Millisecond)), event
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

func TestDiagram(t *testing.T) {
	whole := draw(t, Diagram{})
	for _, want := range []string{
		"a &lt;title&gt;", ">leader of term 1<", `class="cf-candidate"`, "c1 get &lt;a&gt;", ">200 ms<",
	} {
		if !strings.Contains(whole, want) {
			t.Errorf("no %q in\n%s", want, whole)
		}
	}
	if n := strings.Count(whole, "l8 8m0-8l-8 8"); n != lossesMax {
		t.Errorf("%d of 5 messages lost in a row are drawn, want %d", n, lossesMax)
	}
}

// Around an event: what comes long after it is left out, and the diagram says what is wrong there.
func TestDiagramOfAPart(t *testing.T) {
	part := draw(t, Diagram{Event: 21, Text: "it broke"})
	if strings.Contains(part, ">200 ms<") || !strings.Contains(part, "it broke") ||
		!strings.Contains(part, `class="cs-wrong c-bold" d="M`) {
		t.Errorf("the part is\n%s", part)
	}
}

// A request that is answered after the picture ends is answered; one that never is has no answer.
func TestDiagramEndsBeforeTheAnswer(t *testing.T) {
	to := vtime.Time(25 * vtime.Millisecond)
	for _, d := range []Diagram{{To: to}, {From: 1, To: to}} {
		svg := draw(t, d)
		if !strings.Contains(svg, "c1 get &lt;a&gt;: answered") || strings.Contains(svg, "no answer") {
			t.Errorf("from %v on, the request is not answered in\n%s", d.From, svg)
		}
		for _, r := range voting() {
			if r.Kind != record.Returned {
				d.Observe(&r)
			}
		}
		if svg = string(d.SVG("in vain")); !strings.Contains(svg, "no answer") {
			t.Errorf("from %v on, the request has an answer in\n%s", d.From, svg)
		}
	}
}

// A vote and a refusal differ in more than colour, and the legend says how. A candidate says of which term. The
// picture begins right before the first thing that happens, or where it is told to.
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
	for _, c := range []struct {
		from, to int64
		has, not []string
	}{
		{0, 0, []string{">100 ms<", ">600 ms<", yes, no, `stroke-dasharray="4 3" d="M`, ">●</tspan> granted",
			">○</tspan> refused"}, []string{">0<", "entries"}},
		{90, 130, []string{">candidate in term 7<", ">90 ms<", ">130 ms<", yes, no}, []string{">140 ms<", "down"}},
		{90, 115, []string{">candidate in term 7<"}, []string{yes, no}},
		{400, 0, []string{">400 ms<", ">600 ms<"}, []string{yes, no}},
	} {
		svg := d(c.from, c.to)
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

// Each fault has its name, and no two are written over each other: those that begin close together share a text. A
// server that is down says so.
func TestDiagramNamesFaults(t *testing.T) {
	d := Diagram{}
	struck := func(ms int64, number uint64, text string) {
		d.Observe(&record.Record{Kind: record.FaultBegan, At: vtime.Time(ms * int64(vtime.Millisecond)), Success: true,
			Number: number, Verb: record.Cut, Text: text})
	}
	d.Observe(&record.Record{Kind: record.Started, Server: 1})
	struck(1, 1, "cut a")
	struck(2, 2, "cut b")
	struck(90, 3, "cut c")
	d.Observe(&record.Record{Kind: record.Crashed, Server: 1, At: vtime.Time(90 * vtime.Millisecond)})
	d.Observe(&record.Record{Kind: record.Finished, At: vtime.Time(200 * vtime.Millisecond)})
	svg := string(d.SVG("faults"))
	for _, want := range []string{">cut a, cut b<", ">cut c<", ">down<"} {
		if !strings.Contains(svg, want) {
			t.Errorf("no %q in\n%s", want, svg)
		}
	}
}

// Paxos has ballots, and a phase 1 where Raft has votes.
func TestDiagramOfPaxos(t *testing.T) {
	d := Diagram{Protocol: "multipaxos"}
	for _, r := range voting() {
		d.Observe(&r)
	}
	svg := string(d.SVG("Paxos"))
	for _, want := range []string{">leader of ballot 1<", "proposer", "promises"} {
		if !strings.Contains(svg, want) {
			t.Errorf("no %q in\n%s", want, svg)
		}
	}
	if strings.Contains(svg, "leader of term") || strings.Contains(svg, "votes") {
		t.Errorf("it has words of Raft:\n%s", svg)
	}
}
