package timeline_test

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/apps/viewer/view"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TestTimeline_AgreesWithRecords compares the lines of a timeline with the records of its run. It
// searches the records for each claim, and shares no state with the printer.
func TestTimeline_AgreesWithRecords(t *testing.T) {
	for _, protocol := range []string{"raft", "multipaxos"} {
		t.Run(protocol, func(t *testing.T) {
			stress, err := scenario.Find("stress", scenario.Assignment{Key: "protocol", Value: protocol})
			if err != nil {
				t.Fatal(err)
			}
			checked := map[string]int{}
			check := func(t rapid.TB, seed uint64) {
				for _, problem := range falseLines(stress.ForSeed(seed), seed, checked) {
					t.Errorf("stress@%d: %s", seed, problem)
				}
			}
			rapid.Check(t, func(t *rapid.T) { check(t, rapid.Uint64Range(1, 1e9).Draw(t, "seed")) })
			for _, seed := range []uint64{1, 10, 18, 48, 62, 88, 106, 107, 147, 188, 201, 754554} {
				check(t, seed)
			}
			for _, c := range claims {
				isPossible := protocol == "raft" || c.name != afterJoint
				if checked[c.name] == 0 && isPossible {
					t.Errorf("no line matches the pattern for %s: has its wording changed?", c.name)
				}
			}
		})
	}
}

const (
	serversPattern = `(?P<servers>n\d+(?:-n\d+)?(?: n\d+(?:-n\d+)?)*)`
	entriesPattern = `(?:entry|entries|slots?) (?P<first>\d+)(?:-(?P<last>\d+))?`

	// The entries that are sent are those named last: the appended ones, unless others follow.
	sentPattern = `.*` + entriesPattern
)

// A claim is a kind of sentence. Its function returns what is false about one, or "".
type claim struct {
	name     string
	patterns []*regexp.Regexp
	check    func(*history, sentence) string
}

func patterns(all ...string) (compiled []*regexp.Regexp) {
	for _, p := range all {
		compiled = append(compiled, regexp.MustCompile(p))
	}
	return compiled
}

// afterJoint names a claim that Multi-Paxos never makes, because it has no joint configurations.
const afterJoint = "majorities after a joint configuration"

var claims = []claim{
	{"receivers", patterns(
		`sends `+entriesPattern+` to `+serversPattern,
		`asks `+serversPattern+` to accept `+entriesPattern,
		`^appends`+sentPattern+`.*, sends (?:it|them) to `+serversPattern,
		`^proposes`+sentPattern+`.*, asks `+serversPattern+` to accept (?:it|them)`,
		`^backs up `+serversPattern+`'s nextIndex and sends `+entriesPattern,
	), (*history).checkReceivers},
	{"heartbeats", patterns(`^sends (?P<first>\d+) rounds of heartbeats`), (*history).checkHeartbeats},
	{"confirmers", patterns(`^is confirmed as leader by ` + serversPattern), (*history).checkConfirmers},
	{"majorities", patterns(
		`^sees `+entriesPattern+` (?:on|accepted by) a majority(?: of \d+)? \(`+serversPattern+`\)`,
		`^sees `+entriesPattern+` (?:on|accepted by) `+serversPattern+`:`,
	), (*history).checkMajority},
	{afterJoint, patterns(
		`and in the new configuration also `+entriesPattern+` on a majority(?: of \d+)? \(`+serversPattern+`\)`,
		`and in the new configuration also `+entriesPattern+` on `+serversPattern,
	), (*history).checkNewMajority},
	{"outcomes", patterns(`: unknown, after .*(?:take effect|took effect|was executed|no effect|never arrived)`),
		(*history).checkOutcome},
}

// A sentence is a line of a timeline, with what it names.
type sentence struct {
	timeline.Line
	server      raft.ServerID // the subject, unless it is a client
	servers     raft.ServerSet
	first, last raft.Index
}

func (c *claim) parse(line timeline.Line) (s sentence, ok bool) {
	for _, pattern := range c.patterns {
		match := pattern.FindStringSubmatch(line.What)
		if match == nil {
			continue
		}
		group := func(name string) string {
			if i := pattern.SubexpIndex(name); i >= 0 {
				return match[i]
			}
			return ""
		}
		s = sentence{Line: line, server: raft.ServerID(number(line.Who))}
		s.first = raft.Index(number(group("first")))
		s.last = max(s.first, raft.Index(number(group("last"))))
		for word := range strings.FieldsSeq(group("servers")) {
			low, high, _ := strings.Cut(word, "-")
			for id := number(low); id <= max(number(low), number(high)); id++ {
				s.servers = s.servers.With(raft.ServerID(id))
			}
		}
		return s, true
	}
	return s, false
}

// number returns the number in a word such as "7", "n7", or "c7", or 0 if there is none.
func number(word string) int {
	n, _ := strconv.Atoi(strings.TrimLeft(word, "nc"))
	return n
}

// falseLines runs a scenario and describes the false lines of its timeline. It adds the lines that
// it has checked to checked, by claim.
func falseLines(s *scenario.Scenario, seed uint64, checked map[string]int) (problems []string) {
	h := &history{isPaxos: s.Cluster.Server.Protocol == "multipaxos"}
	var lines []timeline.Line
	options := view.TimelineOptions(s, seed, nil)
	options.OnLine = func(l timeline.Line) { lines = append(lines, l) }
	printer := timeline.New(writer(func(p []byte) (int, error) { return len(p), nil }), options)
	new(lab.Lab).Run(s, seed, func(r *record.Record) {
		h.add(r)
		printer.Observe(r)
	})
	printer.Close()
	for _, c := range claims {
		count := 0
		for _, line := range lines {
			sentence, ok := c.parse(line)
			if !ok || count == linesPerClaim {
				continue
			}
			count++
			if problem := c.check(h, sentence); problem != "" {
				problems = append(problems, fmt.Sprintf("%v %s %s: %s", line.At, line.Who, line.What, problem))
			}
		}
		checked[c.name] += count
	}
	return problems
}

// linesPerClaim limits the time of a long run, because each check searches its records.
const linesPerClaim = 400

func (h *history) checkReceivers(s sentence) string {
	saysPart := strings.Contains(s.What, "only part")
	isPart := false
	for _, id := range each(s.servers) {
		var carried, delivered raft.Index
		for index := s.first; index <= s.last; index++ {
			sent, lost := h.copiesSent(s.Event, s.server, id, index)
			carried += raft.Index(min(sent, 1))
			delivered += raft.Index(min(sent-lost, 1))
		}
		switch all := s.last - s.first + 1; {
		case carried == 0:
			return fmt.Sprintf("%v is sent none of those entries", id)
		case carried < all && !saysPart:
			return fmt.Sprintf("%v is sent only %d of those entries", id, carried)
		case delivered < all:
			isPart = true
		}
	}
	if saysPart && !isPart {
		return "every receiver is sent all of those entries"
	}
	return ""
}

func (h *history) checkHeartbeats(s sentence) string {
	events := map[uint64]bool{}
	for _, r := range h.byKind[record.Sent] {
		if r.At <= s.At && r.Server == s.server && r.Message == raft.AppendEntries {
			events[r.Event] = true
		}
	}
	if len(events) < int(s.first) {
		return fmt.Sprintf("it has sent requests in only %d events", len(events))
	}
	return ""
}

func (h *history) checkConfirmers(s sentence) string {
	config := h.configuration(s.server, s.Event, maxIndex)
	if s.servers&^(config.Voters|config.Outgoing) != 0 || !isMajority(s.servers.With(s.server), config) {
		return fmt.Sprintf("these are not the voters of a majority of %v", config)
	}
	arrival := h.newestRead(s.server, s.Event)
	if strings.Contains(s.What, "read index") {
		arrival = h.newestReadIndex(s.server, s.Event)
	}
	for _, id := range each(s.servers) {
		if !h.hasRoundTrip(s.server, id, arrival, s.Event) {
			return fmt.Sprintf("%v has responded to no request since the read of event %d", id, arrival)
		}
	}
	return ""
}

func (h *history) checkMajority(s sentence) string {
	for index := s.first; index <= s.last; index++ {
		config := h.governing(s.server, s.Event, index, s.last)
		if !isMajority(s.servers, config) {
			return fmt.Sprintf("that is no majority of %v, for index %d", config, index)
		}
		for _, id := range each(s.servers) {
			if !h.hasStored(id, s.server, s.Event, index) {
				return fmt.Sprintf("%v has not stored index %d", id, index)
			}
		}
	}
	return ""
}

// checkNewMajority checks the entries that a leader commits after it has left a joint configuration
// in the same event.
func (h *history) checkNewMajority(s sentence) string {
	joint := h.configuration(s.server, s.Event, s.first-1)
	config := h.configuration(s.server, s.Event, maxIndex)
	switch {
	case !joint.IsJoint() || config.IsJoint() || h.configuration(s.server, s.Event-1, maxIndex) != joint:
		return fmt.Sprintf("it does not leave a joint configuration: it goes from %v to %v", joint, config)
	case s.servers&^config.Voters != 0 || !isMajority(s.servers, config):
		return fmt.Sprintf("these are not the voters of a majority of %v", config)
	case isMajority(s.servers, joint):
		return fmt.Sprintf("that is already a majority of %v", joint)
	}
	commit := h.latest(record.Committed, s.Event, func(r *record.Record) bool { return r.Server == s.server })
	if commit.Event != s.Event || commit.Index != s.last {
		return fmt.Sprintf("it commits through index %d, in event %d", commit.Index, commit.Event)
	}
	for _, id := range each(s.servers) {
		if !h.hasStored(id, s.server, s.Event, s.last) {
			return fmt.Sprintf("%v has not stored index %d", id, s.last)
		}
	}
	return ""
}

func (h *history) checkOutcome(s sentence) (problem string) {
	problem = "no request returns with an unknown outcome"
	for _, r := range h.inEvent(record.Returned, s.Event) {
		if int(r.Client) == number(s.Who) && r.Outcome == record.Unknown && problem != "" {
			problem = h.checkOutcomeOf(s.What, r)
		}
	}
	return problem
}

var saysExecuted = regexp.MustCompile(`that it (took effect|was executed)`)

func (h *history) checkOutcomeOf(what string, returned *record.Record) string {
	ofRequest := func(kind record.Kind) []*record.Record {
		return slices.DeleteFunc(slices.Clone(h.byKind[kind]), func(r *record.Record) bool {
			return r.Client != returned.Client || r.Operation != returned.Operation
		})
	}
	proposals := ofRequest(record.Proposed)
	executedIn := h.firstExecution(proposals)
	isExecuted := executedIn != 0 && executedIn <= returned.Event
	switch {
	case ofRequest(record.Invoked)[0].Action == record.Get:
		return "a get has no effect"
	case saysExecuted.MatchString(what) && !isExecuted:
		return "it has not been executed"
	case strings.Contains(what, "had no effect") && executedIn != 0:
		return fmt.Sprintf("it is executed in event %d", executedIn)
	case strings.Contains(what, "may still") && (isExecuted || returned.Index != 0):
		return "it has been executed, or its session has expired"
	case strings.Contains(what, "may still") && len(proposals) == 0:
		return "it has no entry"
	case strings.Contains(what, "may still") && h.isOutdated(proposals[0], returned.Event):
		return "an entry of a later term precedes it"
	case strings.Contains(what, "never arrived") && len(proposals)+len(ofRequest(record.Refused)) > 0:
		return "a server receives it"
	}
	return ""
}
