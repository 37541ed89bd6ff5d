package incident

import (
	"slices"
	"strings"

	"raftkv/sim/internal/operating/logs/lines"
)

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
	text = strings.ToLower(text)
	if strings.Contains(text, "took too long") {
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

// SameTopic reports whether p and q have a topic, and the same one.
func (p *Problem) SameTopic(q *Problem) bool {
	return p.Topic != nil && q.Topic != nil && p.Topic.Name == q.Topic.Name
}
