package timeline

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A MessageRule is a [[message]] table of a scenario: it drops, delays, or duplicates one message.
// No record shows that a rule applied, so the timeline counts the messages as the network does.
type MessageRule struct {
	From, To Party
	Type     raft.MessageType // 0 matches any type
	Request  record.Action    // 0 matches any request and response
	Nth      uint64           // selects the Nth matching message, starting at 1
	Since    vtime.Time       // time at which counting starts
	Effect   string           // such as "is dropped"
	Delays   bool             // the message arrives late
	Drops    bool             // the message is lost
}

// A Party is a server or a client.
type Party struct {
	Server raft.ServerID
	Client uint32
}

// A RuleMatcher finds the messages that rules select. The zero value has no rules.
type RuleMatcher struct {
	Matches []RuleMatch // in the order of sending; the caller may remove them

	rules   []MessageRule
	matched []uint64 // for each rule, the number of matching messages so far
	// named holds the operation of each request that a rule names, by client and request number.
	named map[[2]uint32]record.Action
}

// A RuleMatch is a message that a rule has selected.
type RuleMatch struct {
	Rule   int // the index of the rule
	Sent   record.Record
	IsLost bool // in the event in which it was sent
}

// NewRuleMatcher returns a matcher for the start of a run.
func NewRuleMatcher(rules []MessageRule) RuleMatcher {
	return RuleMatcher{rules: rules, matched: make([]uint64, len(rules))}
}

// Observe processes the next records of the run.
func (all *RuleMatcher) Observe(records []record.Record) {
	if len(all.rules) == 0 {
		return
	}
	for i := range records {
		all.observe(&records[i])
	}
}

func (all *RuleMatcher) observe(r *record.Record) {
	server := Party{Server: r.Server}
	client := Party{Client: r.Client}
	switch r.Kind {
	case record.Sent:
		all.match(r, server, Party{Server: r.Peer})
	case record.Invoked, record.Retried:
		all.match(r, client, server)
	case record.Answered, record.Refused:
		all.match(r, server, client)
	case record.Lost, record.Missed:
		for i := range all.Matches {
			m := &all.Matches[i]
			m.IsLost = m.IsLost || (m.Sent.Event == r.Event && isLossOf(r, &m.Sent))
		}
	}
}

func (all *RuleMatcher) match(r *record.Record, from, to Party) {
	for i := range all.rules {
		rule := &all.rules[i]
		if rule.Request != 0 && !all.concern(rule, r) {
			continue
		}
		isOtherType := rule.Type != 0 && rule.Type != r.Message
		if rule.From != from || rule.To != to || r.At < rule.Since || isOtherType {
			continue
		}
		all.matched[i]++
		if all.matched[i] == rule.Nth {
			all.Matches = append(all.Matches, RuleMatch{Rule: i, Sent: *r})
		}
	}
}

// concern reports whether r is about a request with the operation that the rule names. Only the
// first record of a request has the operation.
func (all *RuleMatcher) concern(rule *MessageRule, r *record.Record) bool {
	request := [2]uint32{r.Client, r.Operation}
	if r.Kind == record.Invoked && r.Action == rule.Request {
		if all.named == nil {
			all.named = map[[2]uint32]record.Action{}
		}
		all.named[request] = r.Action
	}
	return all.named[request] == rule.Request
}

// isLossOf reports whether loss records the loss of the message that is sent in r.
func isLossOf(loss, r *record.Record) bool {
	if r.Kind == record.Sent {
		return loss.Kind == record.Lost && isSameMessage(loss, r)
	}
	return loss.Kind == record.Missed && loss.Client == r.Client && loss.Operation == r.Operation
}

func isSameMessage(a, b *record.Record) bool {
	return a.Server == b.Server && a.Peer == b.Peer && a.Number == b.Number
}

// rules is the progress of a timeline through [Options.Rules].
type rules struct {
	RuleMatcher               // its matches are those of the current event
	late        []lateMessage // in flight
}

// A lateMessage is a message between servers that a rule has delayed or duplicated.
type lateMessage struct {
	sent           record.Record
	adjective      string
	awaitsOriginal bool // the next arrival is not the duplicate
}

// observeRules notes whether r is about a message that a rule selects.
func (s *Printer) observeRules(r *record.Record) {
	s.rules.observe(r)
	if r.Kind == record.Delivered || r.Kind == record.Lost {
		s.noteLateArrival(r)
	}
}

// ruleSubject describes the message that is sent in r.
func (s *Printer) ruleSubject(r *record.Record) string {
	switch r.Kind {
	case record.Sent:
		return s.sprintf("%v's %s to %v", r.Server, s.vocab.MessageFields(r), r.Peer)
	case record.Invoked, record.Retried:
		return s.sprintf("%s to %v", requestText(r), r.Server)
	}
	return s.sprintf("%v's response to %s", r.Server, requestText(r))
}

// noteLateArrival prints r if it is the delivery of a late message.
func (s *Printer) noteLateArrival(r *record.Record) {
	i := slices.IndexFunc(s.rules.late, func(m lateMessage) bool {
		return isSameMessage(&m.sent, r)
	})
	if i < 0 {
		return
	}
	m := s.rules.late[i]
	if m.awaitsOriginal || r.Kind == record.Lost {
		s.rules.late[i].awaitsOriginal = false
		return
	}
	s.rules.late = slices.Delete(s.rules.late, i, i+1)
	s.printServer(r.Peer, s.sprintf("receives the %s %s that %v sent at %v",
		m.adjective, s.vocab.MessageFields(r), r.Server, m.sent.At))
}

// printRules prints the rules that applied in the current event.
func (s *Printer) printRules() {
	for _, m := range s.rules.Matches {
		rule := &s.options.Rules[m.Rule]
		effect := rule.Effect
		switch {
		case m.IsLost && !rule.Drops:
			effect = "is lost, so the rule has no effect"
		case rule.Drops || m.Sent.Kind != record.Sent:
		case rule.Delays:
			s.rules.late = append(s.rules.late, lateMessage{sent: m.Sent, adjective: "delayed"})
		default:
			s.rules.late = append(s.rules.late,
				lateMessage{sent: m.Sent, adjective: "duplicated", awaitsOriginal: true})
		}
		s.print(clusterRow("", s.sprintf("=== message rule %d: %s %s ===", m.Rule+1,
			s.ruleSubject(&m.Sent), effect)).alert())
	}
	s.rules.Matches = s.rules.Matches[:0]
}
