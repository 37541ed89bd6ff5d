// Package fault defines the data for fault injection: a fault ([Fault]), the servers that it
// affects ([Target]), the set of active faults ([Timeline]), and the generator of random faults
// ([Nemesis]). Package world injects the faults, in faults.go.
package fault

import (
	"strconv"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Fault is one fault of a scenario: when it begins, what it does to which servers or links, and
// when it ends.
type Fault struct {
	Name string // for others to refer to it; "" for none

	// A fault begins after another one has ended, or when something happens, or at a moment.
	After string             // the name of the other fault; "" for none
	When  coverage.Condition // the zero value for none
	At    vtime.Time

	For vtime.Duration // 0: until its counterpart ends it
	Do  record.Verb

	// Each run draws At from AtWithin, and For from ForWithin. The zero Distribution draws nothing.
	AtWithin, ForWithin random.Distribution

	// What it strikes: servers, a link, or all links between groups of servers.
	Node   Target
	Groups []raft.ServerSet // Partition: servers that share no group are separated
	From   raft.ServerID    // of a link: messages in this direction
	To     raft.ServerID
	Both   bool // of a link: in both directions

	Learns bool // AddNode: the new server gets no vote, until Promote
	Count  int  // AddNode: how many servers join; 0 counts as 1

	// SpareMajority makes it strike no server if less than a majority would be left running.
	SpareMajority bool

	// PreVote, unless it is nil, sets this option of [raft.Options] for the server's next start:
	// Crash, PowerLoss, Restart.
	PreVote *bool

	Line string // Stall: of the statement before which a thread is held, as "raft.go:593"

	// How much it does.
	By    random.Distribution // SlowLink, SlowDisk, SlowCPU: how much longer each time, in ns
	Rate  random.Ratio        // SlowLink, Loss, Duplicate: how likely a message is struck
	Drift int64               // ClockDrift: how much faster the clock runs, in parts per billion
	Jump  vtime.Duration      // ClockJump: how far; below 0, backwards
}

// AtMoment reports whether it begins at a moment, not when something happens.
func (f *Fault) AtMoment() bool { return f.After == "" && f.When == coverage.Condition{} }

// Begins says in words when it begins: "at 2s", "when leader_elected #2", "after x".
func (f *Fault) Begins() string {
	switch {
	case f.After != "":
		return "after " + f.After
	case !f.AtMoment():
		return "when " + f.When.String()
	}
	if f.AtWithin.Kind != 0 {
		return "at " + spanText(&f.AtWithin, " to ")
	}
	return "at " + f.At.Sub(0).String()
}

// Lasts reports whether it is in force for a while. A transfer of the leadership is, if it has a
// name: another fault may wait for its end.
func (f *Fault) Lasts() bool {
	return f.Do.Lasts() || f.Do == record.TransferLeader && f.Name != ""
}

// Joiners returns how many servers it adds to the cluster.
func (f *Fault) Joiners() int {
	switch f.Do {
	case record.AddNode:
		return max(1, f.Count)
	case record.ReplaceNode:
		return max(1, f.Node.Servers.Len())
	}
	return 0
}

// Draws reports whether each run draws when it begins, or how long it lasts.
func (f *Fault) Draws() bool { return f.AtWithin.Kind != 0 || f.ForWithin.Kind != 0 }

// Drawn returns the fault with the times that chance gives it.
func (f Fault) Drawn(chance random.Stream) Fault {
	if f.AtWithin.Kind != 0 {
		f.At = vtime.Time(f.AtWithin.Draw(chance.Draw(1, random.FaultMoment)))
	}
	if f.ForWithin.Kind != 0 {
		drawn := f.ForWithin.Draw(chance.Draw(1, random.FaultLength))
		f.For = vtime.Duration(max(drawn, 1)) // 0 would be for ever
	}
	f.AtWithin, f.ForWithin = random.Distribution{}, random.Distribution{}
	return f
}

// String returns the description that records store for the fault, which omits its time. The result
// is hashed and must not change. To display it, pass it to vocabulary.FaultText.
func (f *Fault) String() string {
	text := f.Do.String() + f.struckText()
	if f.PreVote != nil {
		text += stored.FaultPreVote + strconv.FormatBool(*f.PreVote)
	}
	switch f.Do {
	case record.SlowLink:
		text += stored.FaultBy + spanText(&f.By, stored.FaultRange)
		if f.Rate != random.One {
			text += stored.FaultAt + f.Rate.String()
		}
	case record.SlowDisk, record.SlowCPU:
		text += stored.FaultBy + spanText(&f.By, stored.FaultRange)
	case record.Loss, record.Duplicate:
		text += stored.FaultAt + f.Rate.String()
	case record.ClockDrift:
		text += stored.FaultBy + DriftText(f.Drift)
	case record.ClockJump:
		text += stored.FaultBy + f.Jump.String()
	case record.Stall:
		text += stored.FaultAt + f.Line
	case record.AddNode:
		if f.Count > 1 {
			text += " " + strconv.Itoa(f.Count) + stored.FaultTimes
		}
		if f.Learns {
			text += stored.FaultAsLearner
		}
	}
	return text
}

// struckText names the target of the fault, after a space; "" if that is everything.
func (f *Fault) struckText() string {
	switch {
	case f.Do == record.Partition:
		return " " + groupsText(f.Groups)
	case f.Do == record.Heal, f.Do == record.AddNode:
		return ""
	case f.From != raft.None && f.Both:
		return " " + f.From.String() + stored.FaultBothWays + f.To.String()
	case f.From != raft.None:
		return " " + f.From.String() + stored.FaultOneWay + f.To.String()
	}
	return " " + f.Node.String()
}

// spanText formats a constant duration, or the bounds of a distribution around separator.
func spanText(d *random.Distribution, separator string) string {
	least, most := d.Bounds()
	if least == most {
		return vtime.Duration(least).String()
	}
	return vtime.Duration(least).String() + separator + vtime.Duration(most).String()
}

// DriftText returns a drift in parts per billion as the decimal that scenarios use: "0.01".
func DriftText(drift int64) string {
	if drift < 0 {
		return "-" + random.Ratio(-drift).String()
	}
	return random.Ratio(drift).String()
}

func groupsText(groups []raft.ServerSet) string {
	parts := make([]string, len(groups))
	var all, bridges raft.ServerSet
	for i, group := range groups {
		parts[i] = group.String()
		bridges |= all & group
		all |= group
	}
	text := strings.Join(parts, stored.FaultGroups)
	if bridges != 0 {
		text += stored.FaultBridgedBy + bridges.String()
	}
	return text
}
