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

// rules is the progress of a timeline through [Options.Rules].
type rules struct {
	matched []uint64        // for each rule, the number of matching messages so far
	delayed []record.Record // the Sent records of the delayed messages in flight
	pending []ruleMatch     // of the current event
	// named holds the operation of each request that a rule names, by client and request number.
	named map[[2]uint32]record.Action
}

// A ruleMatch is a message that a rule has selected.
type ruleMatch struct {
	rule   int // index in Options.Rules
	sent   record.Record
	isLost bool
}

// observeRules notes whether r is about a message that a rule selects.
func (s *Printer) observeRules(r *record.Record) {
	server, client := Party{Server: r.Server}, Party{Client: r.Client}
	switch r.Kind {
	case record.Sent:
		s.matchRules(r, server, Party{Server: r.Peer})
	case record.Invoked, record.Retried:
		s.matchRules(r, client, server)
	case record.Answered, record.Refused:
		s.matchRules(r, server, client)
	case record.Delivered:
		s.noteLateArrival(r)
	case record.Lost, record.Missed:
		for i := range s.rules.pending {
			m := &s.rules.pending[i]
			m.isLost = m.isLost || isLossOf(r, &m.sent)
		}
	}
}

func (s *Printer) matchRules(r *record.Record, from, to Party) {
	for i := range s.options.Rules {
		rule := &s.options.Rules[i]
		if rule.Request != 0 && !s.rules.concern(rule, r) {
			continue
		}
		if rule.From != from || rule.To != to || r.At < rule.Since ||
			rule.Type != 0 && rule.Type != r.Message {
			continue
		}
		if s.rules.matched[i]++; s.rules.matched[i] == rule.Nth {
			s.rules.pending = append(s.rules.pending, ruleMatch{rule: i, sent: *r})
		}
	}
}

// concern reports whether r is about a request with the operation that the rule names. Only the
// first record of a request has the operation.
func (all *rules) concern(rule *MessageRule, r *record.Record) bool {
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

// noteLateArrival prints the delivery r if a rule delayed its message.
func (s *Printer) noteLateArrival(r *record.Record) {
	i := slices.IndexFunc(s.rules.delayed, func(sent record.Record) bool {
		return isSameMessage(&sent, r)
	})
	if i < 0 {
		return
	}
	sentAt := s.rules.delayed[i].At
	s.rules.delayed = slices.Delete(s.rules.delayed, i, i+1)
	s.printServer(r.Peer, s.sprintf("receives the delayed %s that %v sent at %v",
		s.vocab.MessageFields(r), r.Server, sentAt))
}

// printRules prints the rules that applied in the current event.
func (s *Printer) printRules() {
	for _, m := range s.rules.pending {
		rule := &s.options.Rules[m.rule]
		effect := rule.Effect
		if m.isLost && !rule.Drops {
			effect = "is lost, so the rule has no effect"
		} else if rule.Delays && m.sent.Kind == record.Sent {
			s.rules.delayed = append(s.rules.delayed, m.sent)
		}
		s.print(clusterRow("", s.sprintf("=== message rule %d: %s %s ===", m.rule+1,
			s.ruleSubject(&m.sent), effect)).alert())
	}
	s.rules.pending = s.rules.pending[:0]
}
