package view

import (
	"regexp"
	"strings"

	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/record"
)

// A faultInterval describes one fault and the period during which it was active.
type faultInterval struct {
	number  uint64
	Event   uint64     `json:"event"`            // event at which the fault began
	Verb    string     `json:"verb"`             // action name, as written in scenarios
	Text    string     `json:"text"`             // the display text
	Groups  [][]string `json:"groups,omitempty"` // partition groups, or the ends of a cut link
	Servers []string   `json:"servers"`          // target servers; empty for a link fault
	Clients []string   `json:"clients,omitempty"`
	FromNS  int64      `json:"from_ns"`
	ToNS    int64      `json:"to_ns"` // equal to FromNS if instantaneous; -1 if it never ends
}

const untilTheEnd = -1

// faultIntervals lists the faults of a run so far, in the order in which they began.
type faultIntervals []faultInterval

func (s *faultIntervals) observe(r *record.Record) {
	switch r.Kind {
	case record.FaultBegan:
		fault := faultInterval{
			number: r.Number, Event: r.Event,
			Verb: r.Verb.String(), Text: vocabulary.RecordText(r), Groups: groupsOf(r),
			Servers: strings.Fields(r.Servers.String()), FromNS: int64(r.At), ToNS: int64(r.At),
		}
		fault.Clients = strings.Fields(r.Value)
		if r.Success && r.Lasts() {
			fault.ToNS = untilTheEnd
		}
		*s = append(*s, fault)
	case record.FaultEnded:
		for i := range *s {
			if fault := &(*s)[i]; fault.number == r.Number {
				fault.ToNS = int64(r.At)
			}
		}
	}
}

// groupsOf returns the groups of a partition, or the two ends of a cut link as one group. It
// returns nil for other faults. It parses r.Text because no other field has this information.
func groupsOf(r *record.Record) (groups [][]string) {
	if r.Verb != record.Partition && r.Verb != record.Cut {
		return nil
	}
	sides, _, _ := strings.Cut(r.Text, frozen.FaultBridgedBy)
	for side := range strings.SplitSeq(sides, frozen.FaultGroups) {
		if group := partyName.FindAllString(side, -1); group != nil {
			groups = append(groups, group)
		}
	}
	return groups
}

var partyName = regexp.MustCompile(`\b[nc]\d+\b`)
