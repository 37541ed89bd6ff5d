package cluster

import (
	"slices"
	"time"

	"raftkv/raft"
)

// mostSteps is how often clocks may jump. If they do more often, the logs are not what they seem.
const mostSteps = 8

// setClocks finds out how far the clocks are apart, and sets all times right by that.
func (c *Cluster) setClocks(logs []serverLog) {
	link(logs)
	c.setZones(logs)
	ties, refused := tiesIn(logs)
	parts, known := steady(logs, ties)
	if known == nil {
		c.Torn = true
		return
	}
	for _, t := range slices.Concat(ties, refused) {
		c.Servers[t.sent.Server-1].Clock.Pairs++
		c.Servers[t.arrived.Server-1].Clock.Pairs++
	}
	for i, clock := range known.with(refused).clocks() {
		parts[i].clock = clock
	}
	slices.SortFunc(parts, func(a, b part) int { return a.from - b.from })
	for _, p := range parts {
		log := logs[p.server]
		log[p.from:p.to].shift(p.clock.Ahead)
		c.Servers[p.server].Clock.add(p.clock, log, p.from)
	}
	for i := range c.Servers {
		c.Servers[i].Clock.split()
	}
}

// steady returns the parts of the logs in which no clock jumped, and what messages say of them; nil
// if they contradict each other however the logs are cut.
func steady(logs []serverLog, ties []tie) (parts []part, known bounds) {
	for i, log := range logs {
		parts = append(parts, part{server: i, to: len(log)})
		log.mark(parts, i)
	}
	parts, back := cutBack(logs, parts)
	ties = append(ties, back...)
	for range mostSteps + 1 {
		if known = boundsOf(ties, len(parts), nil); known.agree() {
			return parts, known
		}
		which, at := leap(ties, logs, parts)
		parts = cut(logs, parts, which, at)
	}
	return parts, nil
}

// cutBack makes parts of the logs in which stamps go back. Where they often do, the lines are not
// in order. Else it returns what a server wrote right before and behind: the clock was set back.
// But an older log may stand behind a newer one, and then the terms are no later ones.
func cutBack(logs []serverLog, parts []part) (all []part, order []tie) {
	for i, log := range logs {
		var back []int
		for j := 1; j < len(log); j++ {
			if log[j-1].from.Sub(log[j].from) > drift {
				back = append(back, j)
			}
		}
		if len(back) > mostSteps {
			continue
		}
		for _, at := range slices.Backward(back) {
			before, behind := log[:at].terms(), log[at:].terms()
			if len(before) > 0 && len(behind) > 0 && slices.Max(behind) > before[0] {
				order = append(order, tie{&log[at-1], &log[at]})
			}
			parts = cut(logs, parts, i, at)
		}
	}
	return parts, order
}

// terms returns the terms that a server was in.
func (l serverLog) terms() (all []raft.Term) {
	for i := range l {
		if term := l[i].Term; term > 0 && (len(all) == 0 || term != all[len(all)-1]) {
			all = append(all, term)
		}
	}
	return all
}

// cut makes two parts of one: the clock jumped there.
func cut(logs []serverLog, parts []part, which, at int) []part {
	p := parts[which]
	parts = append(parts, part{server: p.server, from: at, to: p.to})
	parts[which].to = at
	logs[p.server].mark(parts, len(parts)-1)
	return parts
}

// add notes how the clock went from a moment of the log on.
func (c *Clock) add(part Clock, log serverLog, from int) {
	if from == 0 {
		c.Ahead, c.Exact = part.Ahead, part.Exact
		return
	}
	by := part.Ahead - c.Ahead
	for _, step := range c.Steps {
		by -= step.By
	}
	if by.Abs() > max(drift, part.Exact) {
		c.Steps = append(c.Steps, Step{log[from].from, by, part.Exact})
	}
}

// split tells the difference between two zones from what else a clock is ahead.
func (c *Clock) split() {
	if c.Ahead == 0 {
		return
	}
	all := c.Zone + c.Ahead
	c.Zone, c.Ahead = 0, all
	if zone, rest := zoneIn(all); rest < 10*drift {
		c.Zone, c.Ahead = zone, all-zone
	}
}

// mark notes for the moments of a part that they are of it.
func (l serverLog) mark(parts []part, which int) {
	for i := parts[which].from; i < parts[which].to; i++ {
		l[i].part, l[i].place = which, i
	}
}

// shift sets times right that are ahead by so much.
func (l serverLog) shift(ahead time.Duration) {
	for i := range l {
		m := &l[i]
		m.from, m.to = m.from.Add(-ahead), m.to.Add(-ahead)
		if !m.Until.IsZero() {
			m.Until = m.Until.Add(-ahead)
		}
	}
}

// clocks returns how each clock stands to the one with which most agree, of all that messages tie
// to each other.
func (b bounds) clocks() []Clock {
	clocks, placed := make([]Clock, len(b)), make([]bool, len(b))
	for {
		first, most := -1, 0
		for i := range b {
			if n := b.agreeing(i); !placed[i] && n > most {
				first, most = i, n
			}
		}
		if first < 0 {
			return clocks
		}
		placed[first] = true
		for i := range b {
			tied := b[first][i] < unbounded || b[i][first] < unbounded
			if i != first && tied && !placed[i] {
				clocks[i], placed[i] = between(-b[i][first], b[first][i]), true
			}
		}
	}
}

// agreeing returns with how many clocks one agrees, itself among them.
func (b bounds) agreeing(with int) (n int) {
	for i := range b {
		least, most := -b[i][with], b[with][i]
		if least > -unbounded && most < unbounded && least <= drift && most >= -drift {
			n++
		}
	}
	return n
}

// between returns the clock that is ahead by something between two bounds. Clocks agree if they
// can.
func between(least, most time.Duration) Clock {
	switch {
	case least <= 0 && most >= 0:
		if least == -unbounded || most == unbounded {
			return Clock{}
		}
		return Clock{Exact: max(-least, most, 1)}
	case least == -unbounded:
		if zone, rest := zoneIn(most); zone < most && rest < zoneSlack {
			return Clock{Ahead: zone, Exact: zoneSlack} // summer time ends
		}
		return Clock{Ahead: most}
	case most == unbounded:
		if zone, rest := zoneIn(least); zone > least && rest < zoneSlack {
			return Clock{Ahead: zone, Exact: zoneSlack}
		}
		return Clock{Ahead: least}
	}
	return Clock{Ahead: least + (most-least)/2, Exact: (most-least)/2 + 1}
}
