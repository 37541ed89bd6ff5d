package inspect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
)

// What of the world around the servers is told at most.
const (
	messagesTold = 20
	clientsTold  = 20
	messageMax   = 100 // bytes of one
)

func (s *State) tellMessages(p *sheet) {
	count := len(s.Messages) + s.MessagesOmitted
	if count == 0 {
		return
	}
	p.line("")
	p.words("", fmt.Sprintf("in flight: %s, in order of arrival", text.Count(count, "message")))
	var rows [][]string
	told := min(len(s.Messages), messagesTold)
	for i := range told {
		m := &s.Messages[i]
		what := text.Clipped(m.Text, messageMax)
		if m.Term == 0 { // it is a client's
			what = m.Type + ", " + what
		}
		rows = append(rows, []string{
			"  " + clock(m.AtNS), m.From, "to " + m.To, what + s.obstacle(m),
		})
	}
	p.table("rl", rows)
	p.more(count - told)
}

// obstacle names the obstacle that a message would meet if it arrived now; "" for none.
func (s *State) obstacle(m *Message) string {
	if m.Waits {
		return " (arrived, queued)"
	}
	if m.Lost {
		return " (lost, will be retransmitted)"
	}
	for i := range s.Cuts {
		if c := &s.Cuts[i]; c.From.String() == m.From && c.To.has(m.To) {
			return " (link down)"
		}
	}
	if state := s.stateOf(m.To); state != "" && state != "running" {
		return fmt.Sprintf(" (%s is %s)", m.To, state)
	}
	return ""
}

func (s *State) tellClients(p *sheet) {
	count := len(s.Clients) + s.ClientsOmitted
	if count == 0 {
		return
	}
	p.line("")
	p.line("clients")
	told := min(len(s.Clients), clientsTold)
	for i := range told {
		c := &s.Clients[i]
		p.words("  "+c.Name+"  ", s.clientText(c))
	}
	p.more(count - told)
}

func (s *State) clientText(c *Client) string {
	switch {
	case c.Open != nil:
		return s.waitText(c)
	case c.Idle:
		return fmt.Sprintf("waits for a leader; %d left", c.Left)
	case c.Left == 0:
		return "has finished"
	case s.Healed != 0:
		return fmt.Sprintf("sends no more requests; %d left", c.Left)
	}
	return fmt.Sprintf("waits until %s, then sends a request to %s; %d left",
		clock(c.NextNS), cmp.Or(s.asked(c.Asks), "the leader"), c.Left)
}

// waitText describes the request that a client waits for, or will make again.
func (s *State) waitText(c *Client) string {
	o := c.Open
	asked := vocabulary.Plain(o.Text)
	text := fmt.Sprintf("waits for %s: %s, sent at %s, times out at %s", s.asked(c.Asks), asked,
		clock(o.SinceNS), clock(o.UntilNS))
	if o.Pauses {
		text = fmt.Sprintf("%s, first sent at %s; retries", asked, clock(o.SinceNS))
		if !c.Idle {
			text += " at " + clock(c.NextNS)
		}
	}
	if o.Attempt > 1 {
		text += fmt.Sprintf(" (attempt %d)", o.Attempt)
	}
	if more := len(c.More) + c.MoreOmitted; more > 0 {
		text += fmt.Sprintf("; %d more outstanding", more)
	}
	if c.InLine > 0 {
		text += fmt.Sprintf(", %d queued", c.InLine)
	}
	return text + fmt.Sprintf("; %d left", c.Left)
}

// asked names a server that a client asks, and says so if it does not run.
func (s *State) asked(name string) string {
	if state := s.stateOf(name); state != "" && state != "running" {
		return name + " (" + state + ")"
	}
	return name
}

// stateOf returns the state of the server of that name; empty if there is none.
func (s *State) stateOf(name string) string {
	for i := range s.Servers {
		if s.Servers[i].Name.String() == name {
			return s.Servers[i].State
		}
	}
	return ""
}

func (s *State) tellFaults(p *sheet) {
	if len(s.Faults) == 0 && len(s.Cuts) == 0 {
		return
	}
	p.line("")
	p.line("active faults")
	for i := range s.Faults {
		p.words("  ", s.Faults[i].String())
	}
	p.more(s.FaultsOmitted)
	s.tellCuts(p)
}

// String returns the fault in words: #1 crash leader (n1), since 1.000000s, until 2.500000s.
func (f *Fault) String() string {
	text := fmt.Sprintf("#%d %s", f.Number, vocabulary.FaultText(f.Text))
	struck := f.Struck.String()
	if struck != "" && !strings.Contains(f.Text+" ", " "+struck+" ") {
		text += " (" + struck + ")"
	}
	text += ", since " + clock(f.SinceNS)
	if f.UntilNS >= 0 {
		text += ", until " + clock(f.UntilNS)
	}
	return text
}

// cut is servers whose messages to others are lost.
type cut struct{ from, to names }

func (s *State) tellCuts(p *sheet) {
	cuts := s.gatherCuts()
	for i, c := range cuts {
		arrow := " -> "
		back := slices.IndexFunc(cuts, func(other cut) bool {
			return c.from == other.to && c.to == other.from
		})
		switch {
		case back >= 0 && back < i:
			continue
		case back >= 0:
			arrow = " <-> "
		}
		p.words("  blocked: ", joined(c.from)+arrow+joined(c.to))
	}
}

// gatherCuts puts servers together that are cut off from the same others.
func (s *State) gatherCuts() (cuts []cut) {
	for i := range s.Cuts {
		c := &s.Cuts[i]
		same := among(&cuts, cut{to: c.To}, func(other cut) bool { return c.To == other.to })
		same.from = same.from.with(c.From)
	}
	return cuts
}
