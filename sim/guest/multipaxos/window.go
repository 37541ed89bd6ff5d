package multipaxos

const (
	// windowMin is the smallest limit on the bytes in flight to one acceptor. The last value may
	// exceed the limit.
	windowMin = 64 << 10

	// batchBytes limits the size of a message in the same way. On a slow link, an acceptor hears
	// nothing while a message is crossing, and prepares a higher ballot if that takes too long.
	batchBytes = 64 << 10
)

// A window limits the size of the values in flight to one acceptor. No fixed limit suits every
// link: a small one leaves a long link idle, and a large one queues heartbeats behind values on a
// slow link. The limit is therefore twice what the acceptor acknowledges in a period, which is its
// shortest round trip, rounded up to whole heartbeat intervals. While the link has spare bandwidth,
// the limit doubles with each round trip. Once the link is full, its queue holds two periods.
type window struct {
	after, through Slot // the slots in flight at the last update are (after, through]
	inFlight       int  // the total size of their values

	acknowledged int // bytes acknowledged in this period
	carried      int // the limit that earlier periods justify

	round  uint64 // the heartbeat round that began this period, or 0 before the first
	age    int    // heartbeat intervals since then
	period int    // in heartbeat intervals; 0 until the acceptor has responded
}

// room returns how many more bytes may be sent.
func (w *window) room() int { return max(windowMin, w.carried, 2*w.acknowledged) - w.inFlight }

// update sets the slots in flight to (accepted, sent], without those that a has compacted. It
// visits only the slots that have entered or left, unless the range has moved back.
func (w *window) update(a *acceptor, accepted, sent Slot) {
	after := max(accepted, a.base)
	if w.after >= a.base {
		for ; w.after < min(after, w.through); w.after++ {
			size := len(a.at(w.after + 1).value.Command)
			w.inFlight -= size
			w.acknowledged += size
		}
	}
	if w.after != after || sent < w.through {
		w.after = after
		w.through = after
		w.inFlight = 0
	}
	for ; w.through < sent; w.through++ {
		w.inFlight += len(a.at(w.through + 1).value.Command)
	}
}

// onHeartbeat begins a new period with the round next if this one is over. The acceptor has
// responded to the round responded.
func (w *window) onHeartbeat(responded, next uint64) {
	w.age++
	switch {
	case w.round == 0:
	case responded >= w.round:
		w.period = w.age
	case w.age != w.period:
		return
	}
	// The limit only halves, because a load that comes in bursts leaves some periods empty.
	w.carried = max(w.carried/2, 2*w.acknowledged)
	w.acknowledged = 0
	w.round = next
	w.age = 0
}
