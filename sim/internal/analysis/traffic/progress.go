package traffic

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Limits on the parts of a report.
const (
	linksMax     = 12
	lineBytesMax = 300
)

// A link is silent if it has carried nothing for the second half of the period, or for longSilence.
const longSilence = 2 * vtime.Second

// Progress describes the last period of a [Log], in which the run may have made no progress.
type Progress struct {
	From, To vtime.Time
	Leader   raft.ServerID // the leader of the highest term, if it is known
	// Subject is the server that is furthest behind or, in a message storm, the receiver. If no
	// server is behind, it is the leader or the last server to change its role.
	Subject raft.ServerID
	// Advanced is the event in which Subject last applied a new entry.
	Advanced uint64

	Links  []Link // the links with messages in the period, the busiest first
	Silent []Link // the silent links of the leader or, if there is none, of the subject
	Queue  Queue

	log *Log
}

// A Link counts the messages that one server has sent to another.
type Link struct {
	From, To   raft.ServerID
	Sent, Lost int
	ByName     map[string]int
}

// A Queue describes the largest number of messages that were in flight to one server. They may wait
// in the network or in the server's inbox.
type Queue struct {
	Server raft.ServerID
	Length int
	At     vtime.Time
	Delay  vtime.Duration // the longest delay of a message to Server
}

// Progress analyzes the end of the log. The period begins when the message storm began, when the
// faults healed, or when the subject last applied a new entry.
func (l *Log) Progress() *Progress {
	p := &Progress{To: l.last.At, Leader: l.leader(), log: l}
	p.Subject = l.subject(p.Leader)
	switch {
	case l.last.Ending == record.Stormed:
		p.Subject = l.last.Peer
		p.From = p.To.Add(-l.last.Bound)
	case l.healed.Kind != 0:
		p.From = l.healed.At
	default:
		p.From = l.servers[p.Subject].advanced
	}
	if len(l.steps) > 0 && (l.steps[0].Kind != record.Sent || l.steps[0].Number > 1) {
		p.From = max(p.From, l.steps[0].At) // earlier messages have been discarded
	}
	p.Advanced = l.servers[p.Subject].advancedIn
	p.countMessages()
	p.findSilentLinks()
	return p
}

// expected returns the servers that are expected to make progress.
func (l *Log) expected() (ids []raft.ServerID) {
	for i := range l.servers {
		id := raft.ServerID(i)
		isMember := l.members == 0 || l.members.Has(id)
		isHealed := l.healed.Kind == 0 || l.healed.Servers.Has(id)
		if l.servers[id].isUp && isMember && isHealed {
			ids = append(ids, id)
		}
	}
	return ids
}

func (l *Log) leader() (leader raft.ServerID) {
	for _, id := range l.expected() {
		r := &l.servers[id].role
		if r.Kind == record.BecameLeader && r.Term > l.servers[leader].role.Term {
			leader = id
		}
	}
	return leader
}

func (l *Log) subject(leader raft.ServerID) raft.ServerID {
	ids := l.expected()
	if len(ids) == 0 {
		return raft.None
	}
	behind := slices.MinFunc(ids, func(a, b raft.ServerID) int {
		return cmp.Compare(l.servers[a].applied, l.servers[b].applied)
	})
	if l.servers[behind].applied < l.applied {
		return behind
	}
	return cmp.Or(leader, slices.MaxFunc(ids, func(a, b raft.ServerID) int {
		return cmp.Compare(l.servers[a].role.Event, l.servers[b].role.Event)
	}))
}

func (p *Progress) countMessages() {
	var delays [raft.MaxServers + 1]vtime.Duration
	for i := range p.log.steps {
		s := &p.log.steps[i]
		switch {
		case s.sentAt < p.From || s.isReturn:
		case s.Kind == record.Delivered:
			delays[s.Peer] = max(delays[s.Peer], s.At.Sub(s.sentAt))
		case s.Kind == record.Lost:
			p.link(s).Lost++
		default:
			link := p.link(s)
			link.Sent++
			link.ByName[p.log.name(&s.Record)]++
			if s.queue > p.Queue.Length {
				p.Queue = Queue{Server: s.Peer, Length: s.queue, At: s.At}
			}
			if s.inFlight {
				delays[s.Peer] = max(delays[s.Peer], p.To.Sub(s.sentAt))
			}
		}
	}

	p.Queue.Delay = delays[p.Queue.Server]
	slices.SortFunc(p.Links, func(a, b Link) int {
		return cmp.Or(b.Sent-a.Sent, cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
	})
}

// link returns the element of p.Links for a step, and adds it if necessary.
func (p *Progress) link(s *step) *Link {
	i := slices.IndexFunc(p.Links, func(k Link) bool {
		return k.From == s.Server && k.To == s.Peer
	})
	if i < 0 {
		i = len(p.Links)
		p.Links = append(p.Links, Link{From: s.Server, To: s.Peer, ByName: map[string]int{}})
	}
	return &p.Links[i]
}

// findSilentLinks omits the links between followers, which are normally silent.
func (p *Progress) findSilentLinks() {
	center := cmp.Or(p.Leader, p.Subject)
	limit := min(p.To.Sub(p.From)/2, longSilence)
	for _, id := range p.log.expected() {
		for _, k := range []Link{{From: center, To: id}, {From: id, To: center}} {
			if id != center && p.To.Sub(p.log.servers[k.From].lastSent[k.To]) > limit {
				p.Silent = append(p.Silent, k)
			}
		}
	}
}

// Entries describes p as entries of a verdict.
func (p *Progress) Entries() (out text.Entries) {
	if p.Subject == raft.None {
		return nil
	}

	label, period := "no progress", "for"
	if p.mayBeAdvancing() {
		label, period = "end of run", "the last"
	}
	period += fmt.Sprintf(" %s, from %s to %s",
		vocabulary.Duration(p.To.Sub(p.From)), Seconds(p.From), Seconds(p.To))
	if applied := p.log.servers[p.Subject].applied; applied < p.log.applied {
		period += fmt.Sprintf("; %v has applied %d of %d", p.Subject, applied, p.log.applied)
	}
	out.Add(label, period)

	out.Add("servers", p.serverLines()...)
	if p.isLockstep() {
		out.Add("hint", lockstepHint)
	}
	out.Add("sent", p.linkLines()...)
	out.Add("silent", p.silentLines()...)
	if q := p.Queue; q.Length > 1 || q.Delay > 0 {
		out.Add("queue", fmt.Sprintf(
			"at most %s in flight to one server (%v at %s), delayed by up to %s",
			text.Count(q.Length, "message"), q.Server, Seconds(q.At), vocabulary.Duration(q.Delay)))
	}

	out = append(out, p.log.outputOf(p.Subject)...)
	if p.Leader != p.Subject {
		out = append(out, p.log.outputOf(p.Leader)...)
	}
	return append(out, p.log.stallEntries(p.Subject)...)
}

// mayBeAdvancing reports whether a limit has ended a run that may have been making progress. The
// time to converge is such a limit if the subject applied a new entry in the second half of it.
func (p *Progress) mayBeAdvancing() bool {
	ending := p.log.last.Ending
	if ending == record.Stuck {
		return p.To.Sub(p.log.servers[p.Subject].advanced) <= p.To.Sub(p.log.healed.At)/2
	}
	return ending != 0 && ending != record.Stormed
}

func (p *Progress) serverLines() (lines []string) {
	roles := map[record.Kind]string{
		record.BecameFollower: "follower", record.BecamePreCandidate: "pre-candidate",
		record.BecameCandidate: "candidate", record.BecameLeader: "leader",
	}

	for _, id := range p.log.expected() {
		s := &p.log.servers[id]
		line := id.String() + ": "
		if s.role.Kind != 0 {
			line += p.log.vocab.Sprintf("%s in %v since %s; ", roles[s.role.Kind], s.role.Term,
				Seconds(s.role.At))
		}
		switch {
		case s.applied < s.highest:
			line += fmt.Sprintf("applied through %d, but earlier through %d", s.applied, s.highest)
		case s.applied == 0:
			line += "applied nothing"
		default:
			line += fmt.Sprintf("applied through %d at %s", s.applied, Seconds(s.advanced))
		}
		if p.log.cannotCampaign(id) {
			line += p.log.vocab.Sprintf("; it is a %s with no leader and no election timer",
				p.log.vocab.Voter)
		}
		lines = append(lines, line)
	}
	return lines
}

// cannotCampaign reports whether a voter knows of no leader and has no election timer running.
func (l *Log) cannotCampaign(id raft.ServerID) bool {
	s := &l.servers[id]
	isStopped := s.deadline == vtime.Never || s.deadline < l.last.At
	return s.hasTimer && isStopped && s.leader == raft.None && l.voters.Has(id)
}

func (p *Progress) linkLines() (lines []string) {
	for _, k := range p.Links[:min(len(p.Links), linksMax)] {
		var counts []string
		for _, name := range slices.Sorted(maps.Keys(k.ByName)) {
			counts = append(counts, fmt.Sprint(k.ByName[name], " ", name))
		}
		line := fmt.Sprintf("%v to %v: %s", k.From, k.To,
			text.Truncate(strings.Join(counts, ", "), lineBytesMax))
		if k.Lost > 0 {
			line += fmt.Sprintf("; %d lost", k.Lost)
		}
		lines = append(lines, line)
	}
	if more := len(p.Links) - linksMax; more > 0 {
		lines = append(lines, "and "+text.Count(more, "quieter link"))
	}
	return lines
}

func (p *Progress) silentLines() (lines []string) {
	for _, k := range p.Silent {
		line := fmt.Sprintf("%v has sent %v nothing", k.From, k.To)
		if at := p.log.servers[k.From].lastSent[k.To]; at > 0 {
			line += fmt.Sprintf(" for %s, since %s", vocabulary.Duration(p.To.Sub(at)), Seconds(at))
		}
		lines = append(lines, line)
	}
	return lines
}

// outputOf formats the last lines that a server printed. It omits what a black box prints on
// request at the end of the run, which the verdict shows anyway.
func (l *Log) outputOf(id raft.ServerID) (out text.Entries) {
	var lines text.Entries
	for _, r := range l.servers[id].printed {
		if l.last.Ending != record.Stuck || r.Event != l.last.Event {
			lines.Add(timeLabel(r.At), text.TruncateASCII(r.Text, lineBytesMax))
		}
	}
	if len(lines) == 0 {
		return nil
	}
	out.Add("output", fmt.Sprintf("the last lines that %v printed:", id))
	return append(out, lines[max(len(lines)-printedMax, 0):]...)
}

// timeLabel formats a time as the label of an entry.
func timeLabel(at vtime.Time) string { return fmt.Sprintf("%11s", Seconds(at)) }

// Seconds formats a time with three decimal places. Like the timeline, it truncates.
func Seconds(at vtime.Time) string {
	ms := int64(at) / int64(vtime.Millisecond)
	return fmt.Sprintf("%d.%03ds", ms/1000, ms%1000)
}
