package rehearse

import (
	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// begun is what was so when a fault of the plan began.
type begun struct {
	at, over vtime.Time // over is at if it did not end; both are [vtime.Never] if it did not begin
	struck   raft.ServerSet
	leads    bool // one of those struck
	strikes  bool // anybody, or links
}

// survey is what a run of a plan shows.
type survey struct {
	faults   []begun
	over     vtime.Time     // when the last of them began or ended
	late     raft.ServerSet // servers that a fault has struck, until they have caught up
	caughtUp vtime.Time     // when the last server did

	least   int               // as many servers could fail at any moment
	margins []tracker.Margins // of each victim, since when it was what

	victims   []victim
	servers   tracker.Servers
	inForce   tracker.Faults
	known     raft.ServerSet
	voters    raft.ServerSet // as the last leader had them
	committed raft.Index
	now       vtime.Time
	changed   bool // the margins, since the last instant
}

// What a victim is to the plan at some moment.
const (
	needed  = -1 // if it fails, nobody is left to answer; of nobody: so it is now
	spare   = 0
	missing = 1 // it has yet to join, or has left
	whole   = 2 // a region that has all votes: nobody expects to do without it
)

// survey runs a plan with a seed until its faults are over, and all that they struck have had time
// to catch up.
func (r *Rehearsal) survey(seed uint64, world *timelimit.Lab) *survey {
	s := r.led(seed)
	lasts := lengthOf(s)
	for {
		r.ask(s, lasts)
		w := &survey{victims: r.victims, faults: make([]begun, len(s.Cluster.Faults))}
		w.margins = make([]tracker.Margins, len(r.victims))
		for i := range w.faults {
			w.faults[i].at, w.faults[i].over = vtime.Never, vtime.Never
		}
		world.Unread = lab.Unread{Hash: true, Marks: true}
		result := world.Run(s, seed, w.observe)
		end := vtime.Time(result.Simulated)
		isOver := w.over.Add(vtime.Second) <= end && w.late&^w.held() == 0
		if isOver || lasts >= longest {
			w.note()
			_, w.least = result.Numbers.Margins.Range()
			for i := range w.margins {
				w.margins[i] = w.margins[i].Settled(s.Cluster.Patience(), end)
			}
			return w
		}
		lasts += lasts/2 + 5*vtime.Second // steps wait for others, or there is much to catch up
	}
}

// led returns the plan as it is with a seed: each has another leader at first, unless the plan says
// who leads.
func (r *Rehearsal) led(seed uint64) *scenario.Scenario {
	s := *r.plan
	if c := &s.Cluster; !r.leads {
		eligible := c.Eligible()
		c.FirstLeader = eligible.Nth(int((seed - 1) % uint64(eligible.Len())))
	}
	return &s
}

func (w *survey) observe(r *record.Record) {
	if r.At > w.now {
		w.note()
		w.now = r.At
	}
	planned := r.Number <= uint64(len(w.faults))
	switch {
	case r.Kind == record.FaultBegan && planned:
		w.over, w.faults[r.Number-1] = r.At, w.begin(r)
		if r.Lasts() {
			w.late |= r.Servers
		}
	case r.Kind == record.FaultEnded && planned:
		w.over, w.faults[r.Number-1].over = r.At, r.At
	case r.Kind == record.Started:
		w.known = w.known.With(r.Server)
	case r.Kind == record.Committed:
		w.committed = max(w.committed, r.Index)
	}
	w.servers.Observe(r)
	w.inForce.Observe(r)
	w.changed = w.changed || w.servers.ChangesMargin(r) || r.Kind == record.BecameLeader
	if w.late.Has(r.Server) && r.Kind != record.FaultBegan && w.hasCaughtUp(r.Server) {
		w.late, w.caughtUp = w.late.Without(r.Server), r.At
	}
}

// note finds out who can fail, as it is at the end of an instant.
func (w *survey) note() {
	if !w.changed {
		return
	}
	w.changed = false
	var members raft.ServerSet
	for id := w.known.Next(raft.None); id != raft.None; id = w.known.Next(id) {
		if w.servers.Server(id).State != tracker.Gone {
			members = members.With(id)
		}
		if w.servers.Leads(id) {
			w.voters = w.servers.Membership(id).Electors()
		}
	}
	now, soon := w.servers.Stands(0)
	w.margins[nobody].Note(w.now, spareIf(now), spareIf(soon))
	for i, v := range w.victims[nobody+1:] {
		m, hasAll := &w.margins[nobody+1+i], w.voters != 0 && w.voters&^v.servers == 0
		switch {
		case v.servers&members == 0:
			m.Note(w.now, missing, missing)
			continue
		case hasAll && v.servers.Len() > 1:
			m.Note(w.now, whole, whole)
			continue
		}
		stands, will := w.servers.Stands(v.servers)
		m.Note(w.now, spareIf(stands || !now), spareIf(will || !soon)) // the rest is not its fault
	}
}

func spareIf(stands bool) int {
	if stands {
		return spare
	}
	return needed
}

// worst returns the first moment between two at which a victim matters most, and what it is then.
func (w *survey) worst(victim int, from, to vtime.Time) (at vtime.Time, is int) {
	all := w.margins[victim]
	at, is = from, whole
	for i, m := range all {
		if m.From < to && (i+1 == len(all) || all[i+1].From > from) && m.More < is {
			at, is = max(m.From, from), m.More
		}
	}
	return at, is
}

func (w *survey) begin(r *record.Record) begun {
	b := begun{at: r.At, over: r.At, struck: r.Servers, strikes: r.Success}
	for id := r.Servers.Next(raft.None); id != raft.None; id = r.Servers.Next(id) {
		b.leads = b.leads || w.servers.Leads(id)
	}
	return b
}

// hasCaughtUp reports whether no fault strikes a server any more, and it has all that is committed.
func (w *survey) hasCaughtUp(id raft.ServerID) bool {
	s := w.servers.Server(id)
	return !w.held().Has(id) && s.State == tracker.Running && s.Log.Last >= w.committed
}

// held returns the servers that a fault strikes, or that are gone.
func (w *survey) held() (held raft.ServerSet) {
	for _, f := range w.inForce.InForce() {
		held |= f.Struck
	}
	for id := w.known.Next(raft.None); id != raft.None; id = w.known.Next(id) {
		if w.servers.Server(id).State == tracker.Gone || w.servers.Server(id).Lacks {
			held = held.With(id)
		}
	}
	return held
}

// longest is how long a plan is watched at most, if something is always left to do.
const longest = 60 * vtime.Minute

// lengthOf returns how long a plan takes, if no step waits for anything but the one before.
func lengthOf(s *scenario.Scenario) (length vtime.Duration) {
	for _, f := range s.Cluster.Faults {
		_, at := f.AtWithin.Bounds()
		_, lasts := f.ForWithin.Bounds()
		lasts = max(lasts, int64(f.For))
		if begins := max(f.At.Sub(0), vtime.Duration(at)); begins > length {
			length = begins
		}
		length += vtime.Duration(lasts)
	}
	return length + s.Cluster.Patience() + 2*vtime.Second
}

// mostRequests is how many requests a plan may take, so that it can be run often.
const mostRequests = 20_000

// ask has a scenario last so long, and its clients ask until then, as often as the plan says. If it
// does not, or if that is too often for a plan that takes so long, they make pauses.
func (r *Rehearsal) ask(s *scenario.Scenario, lasts vtime.Duration) {
	c := &s.Cluster
	c.Duration, c.UntilLeader, c.Clients = lasts, true, max(1, c.Clients)
	clients, length := vtime.Duration(c.Clients), lengthOf(r.plan)
	least, most := c.Client.ThinkTime.Bounds()
	pause := vtime.Duration(least+most) / 2
	if fewest := length * clients / mostRequests; pause < fewest || pause == 0 {
		if pause == 0 {
			fewest = min(length/200+vtime.Second/40, clients*vtime.Second/4)
		}
		pause = max(1, fewest/vtime.Millisecond) * vtime.Millisecond
		c.Client.ThinkTime = random.Constantly(int64(pause))
	}
	if rate := c.Client.Arrivals.Rate; rate > 0 { // in a thousand seconds, from all of them
		pause = clients * 1000 * vtime.Second / vtime.Duration(rate)
	}
	c.Client.Requests = uint32(lasts/pause) + 1
}
