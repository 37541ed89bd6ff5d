package client

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A wrong result after a change of leader is often visible only briefly, and only on one server, so
// random requests miss it. With the route [Challenge], three clients wait for each change.
const (
	// Writer writes through the new leader without a pause. Once that leader is cut off, these
	// writes become its uncommitted entries.
	Writer = iota + 1
	// Reader reads from the new leader, from the moment of its election.
	Reader
	// Straggler reads from the previous leader as soon as the new one has acknowledged a write.
	Straggler

	// Challengers is the number of these clients.
	Challengers = iota
)

// A step is a request of a challenger.
type step struct {
	action record.Action
	key    string
	via    raft.ServerID
	tries  int // the number of times that the step is repeated if it fails
}

// A challenge is the state of a challenger.
type challenge struct {
	steps []step // the requests that it has yet to begin
	last  step   // the one that it has begun last

	// A server that seems to be the new leader may still be a candidate, and only a message can
	// change that. After a failure, a challenger therefore waits until the server has heard one.
	hasHeard, isWaiting bool

	// Once the leader has acknowledged a write, the writer gives up on each later one after a
	// multiple of that write's latency. It thus leaves several entries on a leader that is cut off.
	multiple, patience vtime.Duration
}

const (
	writesPerLeader = 64
	firstStepTries  = 8
)

// IsChallenger reports whether the client sends requests only after a change of leader.
func (c *Client) IsChallenger() bool {
	return c.config.Route == Challenge && 0 < c.number && c.number <= Challengers &&
		!c.config.isScripted(c.number)
}

// HasNext reports whether the client has a request to begin.
func (c *Client) HasNext() bool {
	hasStep := len(c.steps) > 0 && !c.isWaiting
	return c.Remaining() > 0 && (hasStep || !c.IsChallenger())
}

// WriteTo replaces the pending requests of the [Writer]. If the workload only reads, it writes just
// once. A server that is cut off then stays eligible, and may be elected during a lease.
func (c *Client) WriteTo(leader raft.ServerID) {
	multiples := [...]vtime.Duration{0, 3, 6, 12}
	draw := c.stream.Draw(uint64(c.begun)+1, random.ThinkTime)
	c.challenge = challenge{
		steps: c.steps[:0], multiple: multiples[random.Below(draw, uint64(len(multiples)))],
	}
	if !c.config.Mix.has((*operation.Row).IsChange) {
		c.steps = append(c.steps, step{action: record.Write, via: leader, tries: firstStepTries})
		return
	}
	for range writesPerLeader {
		c.steps = append(c.steps, step{action: record.Write, via: leader})
	}
}

// ReadFrom replaces the pending requests of the [Reader]. It reads the keys, and then overwrites
// the key inDoubt, unless that is "". A write that takes effect twice then shows.
func (c *Client) ReadFrom(leader raft.ServerID, keys []string, inDoubt string) {
	c.challenge = challenge{steps: c.steps[:0]}
	for _, key := range keys {
		c.steps = append(c.steps, step{action: record.Get, key: key, via: leader})
	}
	if inDoubt != "" {
		c.steps = append(c.steps, step{action: record.Write, key: inDoubt, via: leader})
	}
	if len(c.steps) > 0 {
		c.steps[0].tries = firstStepTries
	}
}

// Straggle replaces the pending requests of the [Straggler]. It reads a key that the leader has
// just changed from the previous leader. It also writes through that server, and reads the result
// from the leader. Either may come first, because a server that is cut off answers neither.
func (c *Client) Straggle(leader, previous raft.ServerID, changed string) {
	n := uint64(c.begun) + 1
	key := c.key(c.stream.Draw(n, random.Key))
	c.challenge = challenge{steps: append(c.steps[:0],
		step{action: record.Write, key: key, via: previous},
		step{action: record.Get, key: key, via: leader})}
	at := 0
	if random.Below(c.stream.Draw(n, random.Operation), 3) == 0 {
		at = len(c.steps)
	}
	c.steps = slices.Insert(c.steps, at, step{action: record.Get, key: changed, via: previous})
}

// takeStep fills in the operation of the challenger's next step.
func (c *Client) takeStep(o *record.Operation) {
	hasRead := operation.Of(c.last.action).IsRead()
	c.last = c.steps[0]
	c.steps = c.steps[1:]
	c.hasHeard = false
	if c.number == Writer { // it follows the workload's mix, but at least half must be changes
		c.last.key = c.key(c.stream.Draw(uint64(c.begun), random.Key))
		action := c.action(c.stream.Draw(uint64(c.begun), random.Operation))
		isSecondRead := hasRead && operation.Of(action).IsRead()
		isAppend := action == record.Append && c.config.hasLists
		followsMix := len(c.steps) > 0 && !action.SetsValue() && !isSecondRead
		if followsMix || isAppend {
			c.last.action = action
		}
	}
	o.Action = c.last.action
	o.Key = c.last.key
	if c.number == Writer && c.config.hasLists {
		c.fitOwnStore(o)
	} else if o.Action == record.Write && c.config.isList(o.Key) {
		o.Action = record.Append
	}
	c.setValue(o)
}

// OnFailure notes that a challenger's last request has ended without a result.
func (c *Client) OnFailure() {
	if again := c.last; again.tries > 0 {
		again.tries--
		c.steps = slices.Insert(c.steps, 0, again)
	}
	c.isWaiting = !c.hasHeard && c.last.action != 0 && c.number != Straggler
}

// OnHeard notes that the leader has received a message, or that it has had time enough for one.
func (c *Client) OnHeard() {
	c.hasHeard = true
	c.isWaiting = false
}

// OnResult notes that a challenger's last request has had a result after the given time.
func (c *Client) OnResult(latency vtime.Duration) {
	if c.patience == 0 && c.last.action != 0 {
		c.patience = c.multiple * latency
	}
}

// Patience returns the time after which the client gives up on a request, or 0 if it never does.
func (c *Client) Patience() vtime.Duration {
	if c.patience > 0 && !c.config.UsesSessions() {
		return c.patience
	}
	return c.config.GiveUp
}
