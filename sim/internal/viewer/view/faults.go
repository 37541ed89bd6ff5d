package view

import (
	"regexp"
	"strings"

	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

// span is when a fault was in force.
type span struct {
	number  uint64
	Event   uint64     `json:"event"`            // in which it began
	Verb    string     `json:"verb"`             // as a scenario spells it
	Text    string     `json:"text"`             // the display text
	Groups  [][]string `json:"groups,omitempty"` // see groupsOf
	Servers []string   `json:"servers"`          // the targets; none if they are links
	FromNS  int64      `json:"from_ns"`
	ToNS    int64      `json:"to_ns"` // FromNS if instantaneous; -1 if it never ends
}

const untilTheEnd = -1

// spans is the faults of a run so far, in the order in which they began.
type spans []span

func (s *spans) observe(r *record.Record) {
	switch r.Kind {
	case record.FaultBegan:
		one := span{
			number: r.Number, Event: r.Event,
			Verb: r.Verb.String(), Text: vocabulary.RecordText(r), Groups: groupsOf(r),
			Servers: strings.Fields(r.Servers.String()), FromNS: int64(r.At), ToNS: int64(r.At),
		}
		if r.Success && r.Lasts() {
			one.ToNS = untilTheEnd
		}
		*s = append(*s, one)
	case record.FaultEnded:
		for i := range *s {
			if one := &(*s)[i]; one.number == r.Number {
				one.ToNS = int64(r.At)
			}
		}
	}
}

// groupsOf returns the groups of a partition, or the two ends of a cut link as one group. It
// returns nil for other faults. A record has this information only in its stored Text.
func groupsOf(r *record.Record) (groups [][]string) {
	if r.Verb != record.Partition && r.Verb != record.Cut {
		return nil
	}
	sides, _, _ := strings.Cut(r.Text, stored.FaultBridgedBy)
	for side := range strings.SplitSeq(sides, stored.FaultGroups) {
		if group := serverName.FindAllString(side, -1); group != nil {
			groups = append(groups, group)
		}
	}
	return groups
}

var serverName = regexp.MustCompile(`\bn\d+\b`)
