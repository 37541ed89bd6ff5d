package chart

import (
	"cmp"
	"maps"
	"slices"

	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// fate is the end of a request, as pictures show it.
type fate uint8

const (
	answered fate = iota // by the store, be it with an error of its own
	refused              // not done, and never will be
	unknown              // no answer in time, or none yet
	fateCount
)

// fateNames are CSV values and CSS class names. They are file format and must not change.
var fateNames = [fateCount]string{answered: "answered", refused: "refused", unknown: "unknown"}

// fateLabels is the display text for each fate.
var fateLabels = [fateCount]string{answered: "completed", refused: "rejected", unknown: "unknown"}

func fateOf(o record.Outcome) fate {
	switch {
	case o.Answered():
		return answered
	case o.NotDone():
		return refused
	}
	return unknown
}

// request is one that is over.
type request struct {
	client, number uint32
	invoked        vtime.Time
	took           vtime.Duration
	fate           fate
}

// requests has the requests of a run.
type requests struct {
	open map[uint64]vtime.Time // by client and number: when it was made
	over []request
}

func (r *requests) observe(what *record.Record) {
	if r.open == nil {
		r.open = make(map[uint64]vtime.Time)
	}
	name := uint64(what.Client)<<32 | uint64(what.Operation)
	if what.Kind == record.Invoked {
		r.open[name] = what.At
		return
	}
	invoked := r.open[name]
	delete(r.open, name)
	r.over = append(r.over, request{
		client: what.Client, number: what.Operation, invoked: invoked, took: what.At.Sub(invoked),
		fate: fateOf(what.Outcome),
	})
}

// outcome has the requests until some moment, as pictures show them.
type outcome struct {
	over    []request // in the order in which they returned
	list    []request // with those that are open, in the order in which they were made
	moments []moment  // instead of the list, if they are too many to be drawn one by one
	latency lengths   // of all that were answered
	count   [fateCount]int
}

// requestsMax is how many requests are drawn one by one, and momentsMax how many moments.
const (
	requestsMax = 5000
	momentsMax  = 250
)

// moment has the latencies of the requests that were made in a part of the run, by their fate.
type moment struct {
	from, to vtime.Time
	took     [fateCount]lengths
}

// lengths are spans, the shortest first.
type lengths []vtime.Duration

// within returns the shortest length that so many of a thousand spans do not exceed.
func (l lengths) within(perMille int) vtime.Duration {
	if len(l) == 0 {
		return 0
	}
	return l[max(1, (len(l)*perMille+999)/1000)-1]
}

// through returns the outcome of all requests if the run ends now. Those that are still open have
// had no answer for as long as they have waited.
func (r *requests) through(now vtime.Time) *outcome {
	o := &outcome{over: r.over, list: slices.Clone(r.over)}
	for _, name := range slices.Sorted(maps.Keys(r.open)) {
		at := r.open[name]
		o.list = append(o.list, request{uint32(name >> 32), uint32(name), at, now.Sub(at), unknown})
	}
	slices.SortStableFunc(o.list, func(a, b request) int {
		return cmp.Compare(a.invoked, b.invoked)
	})
	for i := range o.list {
		one := &o.list[i]
		if o.count[one.fate]++; one.fate == answered {
			o.latency = append(o.latency, one.took)
		}
	}
	slices.Sort(o.latency)
	if len(r.over) > requestsMax {
		o.gather(now)
	}
	return o
}

// gather parts the run into moments of equal length, 1 or 5 times a power of ten.
func (o *outcome) gather(end vtime.Time) {
	last, width := o.list[len(o.list)-1].invoked, vtime.Microsecond
	for by := 5; last >= momentsMax*vtime.Time(width); by = 10 / by {
		width *= vtime.Duration(by)
	}
	for _, one := range o.list {
		for len(o.moments) <= int(one.invoked/vtime.Time(width)) {
			from := vtime.Time(len(o.moments)) * vtime.Time(width)
			o.moments = append(o.moments, moment{from: from, to: min(from.Add(width), end)})
		}
		took := &o.moments[len(o.moments)-1].took[one.fate]
		*took = append(*took, one.took)
	}
	for i := range o.moments {
		for _, took := range o.moments[i].took {
			slices.Sort(took)
		}
	}
	o.list = nil
}
