package fault

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Plan has the faults that a nemesis may draw, how often, and for how long.
type Plan struct {
	Start vtime.Time
	Stop  vtime.Time // from then on it draws none; 0 for never

	Every random.Distribution // from one fault to the next, in nanoseconds
	Lasts random.Distribution // how long each is in force, in nanoseconds
	Kinds Weights

	// Majority allows it to take down a majority of the servers at once, or all of them.
	Majority bool
	// Swarm makes each seed switch off some kinds, and draw how often the others come. A run with
	// few kinds of faults goes deeper than one with a little of each (Groce and others, "Swarm
	// Testing", ISSTA 2012).
	Swarm bool

	// Leases says that the servers rely on their clocks (thesis §6.4.1). Then no clock jumps, and
	// none drifts by more than Rho, in parts per billion.
	Leases bool
	Rho    int64
}

// Joins reports whether the nemesis may add servers.
func (p *Plan) Joins() bool { return p.Kinds[record.AddNode]+p.Kinds[record.ReplaceNode] > 0 }

// Kind is a kind of fault that a nemesis can draw: one of the verbs, with its number and name, or a
// pattern of several faults.
type Kind uint8

// The patterns.
const (
	// Bridge is a partition into two groups that have one server in common.
	Bridge Kind = Kind(record.VerbCount) + iota
	// Swizzle clogs all links of some servers, one server after another, and unclogs them in
	// another order. It is FoundationDB's.
	Swizzle
	// PowerLoss takes the power from several servers at once, or from all.
	PowerLoss
	// AimedCrash crashes a server between two of its actions: for example right after it has
	// written, and before it does anything else.
	AimedCrash

	// KindCount is one more than the highest kind.
	KindCount
)

// firstPattern is the number that random draws use for the first pattern.
const firstPattern = 29

// number returns the number that random draws use for the kind. It does not change when verbs are
// added, and so neither does what a nemesis draws.
func (k Kind) number() uint64 {
	switch {
	case k >= Bridge:
		return firstPattern + uint64(k-Bridge)
	case k >= firstPattern:
		return uint64(k + KindCount - Bridge)
	}
	return uint64(k)
}

// Weights are how likely each kind is.
type Weights [KindCount]uint64

var patternNames = [...]string{"bridge", "swizzle", "power_loss", "aimed_crash"}

// Kinds returns all kinds in a fixed order.
func Kinds() []Kind {
	var kinds []Kind
	for _, verb := range record.Verbs() {
		switch {
		case verb == record.PowerLoss: // there is a pattern of it
		case verb == record.Stall: // the world draws them, where threads are
		case verb == record.RevertDisk: // no Raft survives it
		case verb.Lasts(), jumps(verb):
			kinds = append(kinds, Kind(verb))
		}
	}
	return append(kinds, Bridge, Swizzle, PowerLoss, AimedCrash)
}

// jumps reports whether faults of the verb are over at once and can be drawn by themselves.
func jumps(v record.Verb) bool {
	return v == record.ClockJump || v == record.TransferLeader || v.DamagesDisk()
}

// String returns the kind as scenarios write it.
func (k Kind) String() string {
	switch {
	case k < Bridge:
		return record.Verb(k).String()
	case k < KindCount:
		return patternNames[k-Bridge]
	}
	return fmt.Sprintf("Kind(%d)", uint8(k))
}

// Nemesis draws the faults of a run, one after another, depending on the state of the cluster. They
// are faults like any others: if the scenario lists them instead, the run is the same.
type Nemesis struct {
	plan    *Plan
	stream  random.Stream
	weights Weights
	pace    vtime.Duration // how long it waits between faults, in quarters of the planned time
	drawn   uint64         // how often it has drawn: the ordinal of the next draw
	left    int            // how many faults it may still draw
	next    vtime.Time     // when it draws next
}

// Reset makes n the nemesis of the plan in the run of seed. Without a plan it never draws.
func (n *Nemesis) Reset(plan *Plan, seed uint64) {
	*n = Nemesis{plan: plan, stream: random.NewStream(seed, random.Nemesis()), next: vtime.Never}
	if plan == nil {
		return
	}
	n.weights, n.pace, n.left = plan.Kinds, 4, DrawnMax
	if plan.Leases {
		n.weights[record.ClockJump] = 0
		if plan.Rho == 0 {
			n.weights[record.ClockDrift] = 0
		}
	}
	if n.weights == (Weights{}) {
		return // it was to draw nothing but clock faults
	}
	if plan.Swarm {
		n.swarm()
	}
	n.next = plan.Start
	n.wait()
}

// swarm switches off each kind with a chance of one half, and draws how often the others come.
func (n *Nemesis) swarm() {
	found, all := false, n.weights
	for k, weight := range n.weights {
		number := Kind(k).number()
		if random.Below(n.stream.Draw(number, random.SwarmSwitch), 2) == 0 {
			n.weights[k] = 0
		} else if weight > 0 {
			n.weights[k] = 1 + random.Below(n.stream.Draw(number, random.SwarmRate), 2*weight)
			found = true
		}
	}
	if !found {
		only := random.WeightedIndex(n.stream.Draw(0, random.SwarmSwitch), all[:])
		n.weights[only] = 1
	}
	n.pace = 1 + vtime.Duration(random.Below(n.stream.Draw(0, random.SwarmRate), maxPace))
}

// leastWait prevents a nemesis from drawing faults without end at one instant. longestWait keeps
// its waits within the range of a Duration.
const (
	leastWait   = vtime.Millisecond
	longestWait = random.MaxNumber / maxPace
)

// maxPace is the slowest pace that a swarm can draw: four times the planned time.
const maxPace = 16

func (n *Nemesis) wait() {
	n.drawn++
	wait := min(n.plan.Every.Draw(n.stream.Draw(n.drawn, random.FaultWait)), longestWait)
	n.next = n.next.Add(max(leastWait, vtime.Duration(wait)/4*n.pace))
	if n.plan.Stop != 0 && n.next >= n.plan.Stop {
		n.next = vtime.Never
	}
}

// DrawnMax is the limit on the faults that a nemesis draws in a run, so that the faults of any run
// can be written to a scenario and read again.
const DrawnMax = 10_000

// Spent returns how many faults the nemesis has drawn if it has reached the limit, else 0.
func (n *Nemesis) Spent() int {
	if n.plan == nil || n.left > 0 {
		return 0
	}
	return DrawnMax
}

// Next returns when the nemesis draws next.
func (n *Nemesis) Next() vtime.Time { return n.next }

// Situation is a nemesis's view of the cluster when it draws.
type Situation struct {
	View
	// Seen returns how often a kind of record has happened to a server so far.
	Seen func(record.Kind, raft.ServerID) uint32
}

// Draw draws the next faults, which begin now or later, and appends them to the list. There may be
// none, if no server can be struck.
func (n *Nemesis) Draw(list []Fault, s *Situation) []Fault {
	d := drawing{Nemesis: n, Situation: s, now: n.next, ordinal: n.drawn << 8}
	kind := Kind(random.WeightedIndex(d.draw(random.FaultKind), n.weights[:]))
	before := len(list)
	list = d.faults(list, kind)
	list = list[:min(len(list), before+n.left)]
	n.left -= len(list) - before
	if n.left == 0 {
		n.next = vtime.Never
	} else {
		n.wait()
	}
	return list
}

// drawing is one draw of a nemesis.
type drawing struct {
	*Nemesis
	*Situation
	now     vtime.Time
	ordinal uint64 // of the next draw of each purpose
}

// draw returns random bits. Each call returns others.
func (d *drawing) draw(purpose random.Purpose) uint64 {
	d.ordinal++
	return d.stream.Draw(d.ordinal, purpose)
}

// below returns a number from 0 to n-1.
func (d *drawing) below(n uint64) uint64 { return random.Below(d.draw(random.FaultShape), n) }

// length returns how long a fault lasts.
func (d *drawing) length() vtime.Duration {
	return max(1, vtime.Duration(d.plan.Lasts.Draw(d.draw(random.FaultLength))))
}

// span returns a time from least to most.
func (d *drawing) span(least, most vtime.Duration) vtime.Duration {
	return vtime.Duration(random.Between(d.draw(random.FaultAmount), int64(least), int64(most)))
}

// rate returns a chance from least to most, in hundredths.
func (d *drawing) rate(least, most int64) random.Ratio {
	return random.One / 100 * random.Ratio(random.Between(d.draw(random.FaultAmount), least, most))
}

// one returns one of the servers. The leader, if it is among them, is more likely than the others.
func (d *drawing) one(from raft.ServerSet) raft.ServerSet {
	if d.Leader != raft.None && from.Has(d.Leader) && d.below(3) == 0 {
		return raft.SetOf(d.Leader)
	}
	return pick(from, d.draw(random.FaultTarget))
}

// some returns at least one of the servers, each with a chance of about one half.
func (d *drawing) some(from raft.ServerSet) raft.ServerSet {
	set := pick(from, d.draw(random.FaultTarget))
	for id := from.Next(raft.None); id != raft.None; id = from.Next(id) {
		if d.below(2) == 0 {
			set = set.With(id)
		}
	}
	return set
}

// aims are the records after which an aimed crash can strike.
var aims = [...]record.Kind{
	record.Written, record.Persisted, record.Held, record.Sent, record.Appended, record.Truncated,
	record.Committed, record.Applied, record.BecameCandidate, record.BecameLeader,
	record.Delivered, record.Restarted,
}

// aim returns the condition for an aimed crash: one of the next few records of some kind at the
// server. If its disk has lost a part of its log, that is often the moment when it has it again.
func (d *drawing) aim(id raft.ServerID) coverage.Condition {
	whole := d.Seen(record.LogRegained, id)
	if d.Seen(record.LogLost, id) > whole && d.below(2) == 0 {
		return coverage.Condition{
			What: coverage.OfKind(record.LogRegained), Server: id, Nth: whole + 1,
		}
	}
	kind := aims[d.below(uint64(len(aims)))]
	return coverage.Condition{
		What: coverage.OfKind(kind), Server: id, Nth: d.Seen(kind, id) + 1 + uint32(d.below(3)),
	}
}
