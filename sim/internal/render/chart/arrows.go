package chart

import (
	"fmt"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// arrow is a message from one server to another.
type arrow struct {
	sender, receiver raft.ServerID
	from, to         vtime.Time
	ink              string
	says             word
	isLost           bool
}

// word is the answer to a request; 0 for other messages, and for the usual answer.
type word uint8

const (
	yes word = iota + 1 // a vote
	no                  // a refusal
)

func wordOf(r *record.Record) word {
	switch r.Message {
	case raft.RequestVoteResponse, raft.PreVoteResponse:
		if r.Success {
			return yes
		}
		return no
	case raft.AppendEntriesResponse:
		if !r.Success {
			return no
		}
	}
	return 0
}

// messageName names a message that is on its way.
type messageName struct {
	sender, receiver raft.ServerID
	number           uint64
}

func (d *Diagram) send(r *record.Record) {
	if d.Origin != nil && r.Number == 0 {
		return // nobody says that it arrived
	}
	ink := d.inkOf(r)
	if ink == "" || r.At < d.From || d.lost[[2]raft.ServerID{r.Server, r.Peer}] >= lossesMax {
		return
	}
	if d.reached && d.left == 0 {
		d.complete = true
		return
	}
	d.left--
	one := &arrow{
		sender: r.Server, receiver: r.Peer, from: r.At, to: vtime.Never, ink: ink,
		says: wordOf(r),
	}
	d.onTheWay[messageName{r.Server, r.Peer, r.Number}] = one
	d.messages = append(d.messages, one)
}

// inkOf returns the colour of a message; "" if it says nothing new.
func (d *Diagram) inkOf(r *record.Record) string {
	switch r.Message {
	case raft.AppendEntries:
		if r.Count == 0 {
			return ""
		}
		return "append"
	case raft.AppendEntriesResponse:
		says := fmt.Sprint(r.Peer, r.Term, r.Success, r.Index)
		if d.answered[r.Server] == says {
			return ""
		}
		d.answered[r.Server] = says
		return "answer"
	case raft.InstallSnapshot, raft.InstallSnapshotResponse:
		return "snapshot"
	}
	return "vote"
}

func (d *Diagram) arrive(r *record.Record) {
	if link := [2]raft.ServerID{r.Server, r.Peer}; r.Kind == record.Lost {
		d.lost[link]++
	} else {
		delete(d.lost, link)
	}
	name := messageName{r.Server, r.Peer, r.Number}
	if m := d.onTheWay[name]; m != nil {
		m.to, m.isLost = r.At, r.Kind == record.Lost
	}
	delete(d.onTheWay, name)
}

// drawMessages draws an arrow for each message. A vote that is granted ends in a disc. What is
// refused is dashed and ends in a ring: so they differ without colours too.
func (d *Diagram) drawMessages(
	out, above *drawing, s scale, lanes map[raft.ServerID]place, until vtime.Time,
) {
	for _, ink := range []string{"answer", "append", "snapshot", "vote"} {
		for says, head := range [...]string{0: "cf-" + ink, yes: "cf-" + ink + " cs-paper",
			no: "cf-paper cs-" + ink} {
			var lines, heads, losses strings.Builder
			for _, m := range d.messages {
				if m.ink == ink && int(m.says) == says && m.from >= d.from {
					m.draw(&lines, &heads, &losses, s, lanes, until)
				}
			}
			line := "cs-" + ink
			if says == int(no) {
				line += `" stroke-dasharray="4 3`
			}
			out.path(line, lines.String())
			above.path(head, heads.String())
			above.path("cs-wrong c-bold", losses.String())
		}
	}
}

// draw adds a message to the lines, and its end to the heads or the losses.
func (m *arrow) draw(
	lines, heads, losses *strings.Builder, s scale, lanes map[raft.ServerID]place, until vtime.Time,
) {
	from, to := lanes[m.sender], lanes[m.receiver]
	down := place(1)
	if to < from {
		down = -1
	}
	x, x2 := s.at(int64(m.from)), s.at(int64(min(m.to, until)))
	if m.isLost || m.to > until {
		to = from + (to-from)*2/5 // on no server's line
	} else {
		to -= down * 30
	}
	fmt.Fprintf(lines, "M%s %sL%s %s", x.text(), from.text(), x2.text(), to.text())
	switch {
	case m.isLost:
		fmt.Fprintf(losses, "M%s %sl8 8m0-8l-8 8", (x2 - 40).text(), (to - 40).text())
	case m.to > until:
	case m.says != 0:
		fmt.Fprintf(heads, "M%s %sa3 3 0 1 0 6 0a3 3 0 1 0-6 0", (x2 - 30).text(), to.text())
	default:
		fmt.Fprintf(heads, "M%s %sl-2.5 %sh5z",
			x2.text(), (to + down*20).text(), (-down * 70).text())
	}
}
