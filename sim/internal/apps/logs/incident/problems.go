package incident

import (
	"cmp"
	"slices"
	"strings"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// A Problem is one error or warning message with all its occurrences on all servers.
type Problem struct {
	Level       lines.Level
	Count       int
	First, Last Occurrence
	Sources     []Occurrence // the last one in each stream
	Topic       *Topic       // nil if the message belongs to none
	// Symptom reports that the message accompanies most incidents and identifies none, or is the
	// expected result of a membership change.
	Symptom bool
	// Cut reports that the only occurrence is the last line of a log, and looks truncated.
	Cut       bool
	redundant bool // another problem has the whole message
}

// An Occurrence is a warning, and the file and the name of the stream that contain it.
type Occurrence struct {
	*Event
	File, Host string
}

// A Topic is the common name for a class of errors, and what such an error means.
type Topic struct {
	Name, Meaning string
	phrases       []string
}

const memberRemoved = "member removed"

// topics only label and rank problems. A message that matches none is reported all the same.
var topics = []Topic{
	{"disk full", "", []string{"no space left on device", "disk quota exceeded"}},
	{"database quota exceeded", "",
		[]string{"nospace", "etcdserver: no space", "database space exceeded",
			"exceeded backend quota"}},
	{"certificate expired or not yet valid", "", []string{"certificate has expired"}},
	{"TLS error", "", []string{"x509:", "bad certificate", "tls: failed", "tls: first record",
		"does not match any of"}},
	{"cluster ID mismatch", "The servers belong to different clusters and ignore each other. A " +
		"cluster's ID derives from its initial token and member list.",
		[]string{"cluster id mismatch"}},
	{"member already bootstrapped", "This usually means that a member has lost its data. " +
		"Restore the data directory, or remove the member and add it again.",
		[]string{"has already been bootstrapped"}},
	{memberRemoved, "", []string{"permanently removed", "it was removed", "from removed member"}},
	{"data corruption or loss", "",
		[]string{"corrupted", "corrupt cluster", "data inconsistency", "crc mismatch"}},
	{"disk error or read-only disk", "", []string{"input/output error", "read-only file system"}},
	{"out of memory", "", []string{"out of memory", "cannot allocate memory", "oom-kill"}},
	{"out of file descriptors", "", []string{"too many open files"}},
	{"slow fsync", "", []string{"slow fdatasync", "expected less than"}},
	{"clock drift", "", []string{"clock drift", "clock difference"}},
}

// symptoms are the consequences of almost any failure. They rank below other messages.
var symptoms = []string{
	"connection refused", "connection reset", "broken pipe", "eof", "timeout", "timed out",
	"deadline", "canceled", "cancelled", "closed", "too long", "no leader", "no cluster leader",
	"leader changed", "leadership lost", "not the leader", "lost tcp", "lost the tcp",
	"became inactive", "unhealthy", "health check", "failed to contact", "rejecting",
	"has newer term", "appendentries rejected", "failed to get previous log", "buffer is full",
	"quorum is not active", "request stats", "failed to find local node", "is closing",
	"readindex", "read index", "overloaded", "heartbeat on time", "clearing log suffix",
	"failed to find member", "failed to find remote peer", "using fallback address",
	"refuting a suspect",
}

func (p *Problem) classify() {
	text, _ := p.First.Quote()
	if text = strings.ToLower(text); strings.Contains(text, "took too long") {
		text = "took too long" // the line includes keys, which may contain any phrase
	}
	contains := func(phrase string) bool { return strings.Contains(text, phrase) }
	for _, topic := range topics {
		if slices.ContainsFunc(topic.phrases, contains) {
			p.Topic = &topic
			return
		}
	}
	saysLittle := p.Level == lines.Info || strings.Count(text, " ") < 2
	namesFlag := contains(" --") // such as a timeout that is misconfigured
	isGeneric := slices.ContainsFunc(symptoms, contains) && !namesFlag
	p.Symptom = p.Level < lines.Fatal && (saysLittle || isGeneric)
}

// followsRemoval reports whether p is a warning about a peer that an operator has removed. Such a
// peer keeps sending messages until it learns of its removal.
func (a *analyzer) followsRemoval(p *Problem) bool {
	if p.Topic == nil || p.Topic.Name != memberRemoved || p.Level >= lines.Error {
		return false
	}
	isOwnRemoval := strings.Contains(p.First.Text, "permanently removed")
	return !isOwnRemoval && a.Forced == nil && slices.ContainsFunc(a.Changes, isRemoval)
}

func isRemoval(e *Event) bool { return e.Kind == lines.MemberRemoved }

// findCut sets p.Cut if p's message is very short, has an open quotation or bracket, or is the
// start of another message apart from numbers.
func (a *analyzer) findCut(p *Problem) {
	letters := func(p *Problem) string {
		text, _ := p.First.Quote()
		return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r <= '9' }), "")
	}
	text, _ := p.First.Quote()
	n, own := func(s string) int { return strings.Count(text, s) }, letters(p)
	p.redundant = slices.ContainsFunc(a.Problems, func(other Problem) bool {
		rest, starts := strings.CutPrefix(letters(&other), own)
		return starts && rest != ""
	})
	isOpen := (n(`"`)-n(`\"`))%2 == 1 || n("(")+n("[") > n(")")+n("]")
	p.Cut = p.redundant || n(" ") < 4 || isOpen
	if line := p.First.Text; strings.Contains(line, `{"`) {
		p.Cut = strings.Count(line, "{") > strings.Count(line, "}")
	}
}

// SameTopic reports whether p and q have a topic, and the same one.
func (p *Problem) SameTopic(q *Problem) bool {
	return p.Topic != nil && q.Topic != nil && p.Topic.Name == q.Topic.Name
}

// rank orders problems: fatal errors, those with a topic, other errors, other warnings, symptoms,
// INFO lines, and truncated lines.
func (p *Problem) rank() int {
	switch {
	case p.Level == lines.Fatal:
		return 0
	case p.Topic != nil && !p.Symptom:
		return 1
	case p.redundant:
		return 6
	case !p.Symptom && p.Level == lines.Error:
		return 2
	case !p.Symptom:
		return 3
	case p.Level > lines.Info:
		return 4
	}
	return 5
}

// noteDiskErrors records the servers on which p is a disk error that lasts until the logs end.
func (a *analyzer) noteDiskErrors(p *Problem) {
	if p.Topic == nil || !strings.HasPrefix(p.Topic.Name, "disk ") {
		return
	}
	for _, s := range p.Sources {
		e, state := s.Event, &a.State
		if e.Server != raft.None && !state.Unwritable.Has(e.Server) && a.lastsUntilEnd(e) {
			state.Unwritable = state.Unwritable.With(e.Server)
			state.DiskErrors = append(state.DiskErrors, e)
		}
	}
}

// lastsUntilEnd reports whether an error is recent, and no election has succeeded since.
func (a *analyzer) lastsUntilEnd(e *Event) bool {
	return !e.At.After(a.To) && a.To.Sub(e.At) <= maxSilence && !a.ElectedBetween(e, nil)
}

// findProblems merges the warning groups of all streams that overlap the period of interest.
func (a *analyzer) findProblems() {
	c, index := a.Cluster, map[uint64]int{}
	for i := range c.Log.Warnings {
		g := &c.Log.Warnings[i]
		first := Occurrence{c.Resolve(&g.First), g.File, g.Host}
		last := Occurrence{c.Resolve(&g.Last), g.File, g.Host}
		if last.At.Before(first.At) && cluster.HasTime(last.At) {
			first, last = last, first
		}
		if cluster.HasTime(first.At) && a.excludes(first.At, last.At) {
			continue
		}
		if g.Harmless {
			a.Hidden += g.Count
			continue
		}
		at, seen := index[g.Key]
		if !seen {
			at, index[g.Key] = len(a.Problems), len(a.Problems)
			a.Problems = append(a.Problems, Problem{Level: g.First.Level, Last: last})
		}
		p := &a.Problems[at]
		if !seen || first.At.Before(p.First.At) {
			p.First = first
		}
		if !last.At.Before(p.Last.At) {
			p.Last = last
		}
		p.Count += g.Count
		p.Sources = append(p.Sources, last)
	}
	for i := range a.Problems {
		p := &a.Problems[i]
		p.classify()
		a.noteDiskErrors(p)
		if p.Count == 1 && p.Level < lines.Fatal && a.isLastLine(p.Last.Event) {
			// If a log ends before the others, its last line may say why.
			p.Symptom = p.Symptom && c.End.Sub(p.Last.At) <= time.Second
			a.findCut(p)
		}
		p.Symptom = p.Symptom || a.followsRemoval(p)
	}
	slices.SortStableFunc(a.Problems, func(x, y Problem) int {
		if x.Level == lines.Fatal && y.Level == lines.Fatal {
			return x.First.At.Compare(y.First.At)
		}
		return cmp.Or(x.rank()-y.rank(), y.Count-x.Count, int(y.Level)-int(x.Level),
			x.First.At.Compare(y.First.At))
	})
}

// excludes reports whether the period of interest was narrowed so that it omits the given one.
func (a *analyzer) excludes(from, to time.Time) bool {
	tooEarly := a.From.After(a.Cluster.Start) && to.Before(a.From)
	tooLate := a.To.Before(a.Cluster.End) && from.After(a.To)
	return tooEarly || tooLate
}

// isLastLine reports whether e ends its stream.
func (a *analyzer) isLastLine(e *Event) bool {
	return e.Stream >= 0 && a.Cluster.Log.Streams[e.Stream].LastLine == e.Line
}
