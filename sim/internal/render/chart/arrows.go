package chart

import (
	"fmt"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// arrow is a message from one server to another.
type arrow struct {
	sender, receiver raft.ServerID
	from, to         vtime.Time
	color            string
	response         responseKind
	isLost           bool
}

// responseKind classifies a response. It is 0 for requests and for ordinary acknowledgments.
type responseKind uint8

const (
	voteGranted     responseKind = iota + 1 // a granted vote or pre-vote
	requestRejected                         // a rejected vote, pre-vote, or AppendEntries
)

func responseKindOf(r *record.Record) responseKind {
	switch r.Message {
	case raft.RequestVoteResponse, raft.PreVoteResponse:
		if r.Success {
			return voteGranted
		}
		return requestRejected
	case raft.AppendEntriesResponse:
		if !r.Success {
			return requestRejected
		}
	}
	return 0
}

// A messageID identifies a message in flight.
type messageID struct {
	sender, receiver raft.ServerID
	number           uint64
}

func (d *Diagram) send(r *record.Record) {
	if d.Origin != nil && r.Number == 0 {
		return // the real servers' logs do not show that the message arrived
	}
	color := d.colorOf(r)
	if color == "" || r.At < d.From || d.lost[[2]raft.ServerID{r.Server, r.Peer}] >= lossesMax {
		return
	}
	if d.reached && d.arrowsLeft == 0 {
		d.complete = true
		return
	}
	d.arrowsLeft--
	m := &arrow{
		sender: r.Server, receiver: r.Peer, from: r.At, to: vtime.Never, color: color,
		response: responseKindOf(r),
	}
	d.inFlight[messageID{r.Server, r.Peer, r.Number}] = m
	d.messages = append(d.messages, m)
}

// colorOf returns the color of a message's arrow. It returns "" for a message that is not drawn
// because it carries no new information.
func (d *Diagram) colorOf(r *record.Record) string {
	switch r.Message {
	case 0:
		return d.colorOfKind(vocabulary.MessageKind(r.Key))
	case raft.AppendEntries:
		if r.Count == 0 {
			return ""
		}
		return "append"
	case raft.AppendEntriesResponse:
		response := fmt.Sprint(r.Peer, r.Term, r.Success, r.Index)
		if d.lastResponse[r.Server] == response {
			return ""
		}
		d.lastResponse[r.Server] = response
		return "answer"
	case raft.InstallSnapshot, raft.InstallSnapshotResponse:
		return "snapshot"
	case raft.ReadIndex, raft.ReadIndexResponse:
		return "answer"
	}
	return "vote"
}

// kindColors holds the colors of the messages of black boxes. The first kinds to appear get one
// each, and all others share the last.
var kindColors = []string{"vote", "snapshot", "append", "answer"}

func (d *Diagram) colorOfKind(kind string) string {
	if !slices.Contains(d.kinds, kind) && len(d.kinds) <= len(kindColors) {
		d.kinds = append(d.kinds, kind)
	}
	if i := slices.Index(d.kinds, kind); i >= 0 && i < len(kindColors) {
		return kindColors[i]
	}
	return kindColors[len(kindColors)-1]
}

// kindsLegend returns a legend item for each color of the messages of black boxes.
func (d *Diagram) kindsLegend() (items []legendItem) {
	for i, kind := range d.kinds[:min(len(d.kinds), len(kindColors))] {
		items = append(items, legendItem{kindColors[i], "→", kind})
	}
	if len(d.kinds) > len(kindColors) {
		items[len(items)-1].text += " and others"
	}
	return items
}

func (d *Diagram) arrive(r *record.Record) {
	if link := [2]raft.ServerID{r.Server, r.Peer}; r.Kind == record.Lost {
		d.lost[link]++
	} else {
		delete(d.lost, link)
	}
	name := messageID{r.Server, r.Peer, r.Number}
	if m := d.inFlight[name]; m != nil {
		m.to = r.At
		m.isLost = r.Kind == record.Lost
	}
	delete(d.inFlight, name)
}

// drawMessages draws an arrow for each message. The arrow for a granted vote ends in a disc. The
// arrow for a rejection is dashed and ends in a ring, so the two can be distinguished without
// color.
func (d *Diagram) drawMessages(
	out, above *drawing, s scale, lanes map[raft.ServerID]coord, until vtime.Time,
) {
	for _, color := range []string{"answer", "append", "snapshot", "vote"} {
		for response, head := range [...]string{
			0:               "cf-" + color,
			voteGranted:     "cf-" + color + " cs-paper",
			requestRejected: "cf-paper cs-" + color,
		} {
			var lines, heads, losses strings.Builder
			for _, m := range d.messages {
				if m.color == color && int(m.response) == response && m.from >= d.from {
					m.draw(&lines, &heads, &losses, s, lanes, until)
				}
			}
			line := "cs-" + color
			if response == int(requestRejected) {
				line += `" stroke-dasharray="4 3`
			}
			out.path(line, lines.String())
			above.path(head, heads.String())
			above.path("cs-wrong c-bold", losses.String())
		}
	}
}

// draw appends the arrow's shaft to lines and its end to heads or losses.
func (m *arrow) draw(
	lines, heads, losses *strings.Builder, s scale, lanes map[raft.ServerID]coord, until vtime.Time,
) {
	from := lanes[m.sender]
	to := lanes[m.receiver]
	down := coord(1)
	if to < from {
		down = -1
	}
	x := s.at(int64(m.from))
	x2 := s.at(int64(min(m.to, until)))
	if m.isLost || m.to > until {
		to = from + (to-from)*2/5 // end between two servers' lines
	} else {
		to -= down * 30
	}
	fmt.Fprintf(lines, "M%s %sL%s %s", x.text(), from.text(), x2.text(), to.text())
	switch {
	case m.isLost:
		fmt.Fprintf(losses, "M%s %sl8 8m0-8l-8 8", (x2 - 40).text(), (to - 40).text())
	case m.to > until:
	case m.response != 0:
		fmt.Fprintf(heads, "M%s %sa3 3 0 1 0 6 0a3 3 0 1 0-6 0", (x2 - 30).text(), to.text())
	default:
		fmt.Fprintf(heads, "M%s %sl-2.5 %sh5z",
			x2.text(), (to + down*20).text(), (-down * 70).text())
	}
}
