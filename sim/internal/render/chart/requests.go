package chart

import (
	"cmp"
	"maps"
	"slices"

	"raftkv/sim/internal/analysis/metrics"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// outcome is the result of a request, reduced to the three classes that charts show.
type outcome uint8

const (
	answered outcome = iota // the store responded, possibly with an application error
	refused                 // the request was not executed and never will be
	unknown                 // the request timed out or is still outstanding
	outcomeCount
)

// outcomeNames holds the CSV values and CSS class names. They are part of the file format and must
// not change.
var outcomeNames = [outcomeCount]string{
	answered: "answered", refused: "refused", unknown: "unknown",
}

// outcomeLabels holds the display text for each outcome.
var outcomeLabels = [outcomeCount]string{
	answered: "completed", refused: "rejected", unknown: "unknown",
}

func outcomeOf(o record.Outcome) outcome {
	switch {
	case o.Answered():
		return answered
	case o.NotDone():
		return refused
	}
	return unknown
}

// A request is a client request with its latency and outcome.
type request struct {
	client, number uint32
	due, invoked   vtime.Time
	took           vtime.Duration // from due
	outcome        outcome
}

// requests collects the requests of a run.
type requests struct {
	open     map[uint64]request // outstanding requests, by client and number
	returned []request
	load     metrics.Load
}

func (r *requests) observe(rec *record.Record) {
	if r.open == nil {
		r.open = make(map[uint64]request)
	}
	name := uint64(rec.Client)<<32 | uint64(rec.Operation)
	req := r.open[name]
	req.client = rec.Client
	req.number = rec.Operation
	if rec.Kind == record.Invoked {
		req.due = metrics.DueAt(rec)
		req.invoked = rec.At
		r.open[name] = req
		return
	}
	delete(r.open, name)
	req.took = rec.At.Sub(req.due)
	req.outcome = outcomeOf(rec.Outcome)
	r.returned = append(r.returned, req)
}

// requestStats summarizes the requests up to some time for plotting.
type requestStats struct {
	returned []request // requests that returned, in order of return
	list     []request // all requests, including outstanding ones, in order of sending
	latency  durations // latencies of all completed requests
	count    [outcomeCount]int
	load     metrics.Load

	// If there are too many requests to draw individually, these replace list. They group the
	// requests by the time at which they were due, and by the time of sending.
	buckets, bucketsBySending []bucket
}

// requestsMax is the maximum number of requests drawn individually, and bucketsMax is the maximum
// number of time buckets.
const (
	requestsMax = 5000
	bucketsMax  = 250
)

// A bucket holds the latencies of the requests that started in an interval, by outcome.
type bucket struct {
	from, to vtime.Time
	took     [outcomeCount]durations
}

// durations is a list of durations in ascending order.
type durations []vtime.Duration

// percentile returns the nearest-rank percentile, given in thousandths. It returns 0 if the list is
// empty.
func (l durations) percentile(perMille int) vtime.Duration {
	if len(l) == 0 {
		return 0
	}
	return l[max(1, (len(l)*perMille+999)/1000)-1]
}

// through summarizes all requests as if the run ended at now. An outstanding request has an unknown
// outcome, and its latency is the time it has waited so far.
func (r *requests) through(now vtime.Time) *requestStats {
	o := &requestStats{returned: r.returned, list: slices.Clone(r.returned), load: r.load}
	for _, name := range slices.Sorted(maps.Keys(r.open)) {
		req := r.open[name]
		req.took = now.Sub(req.due)
		req.outcome = unknown
		o.list = append(o.list, req)
	}
	slices.SortStableFunc(o.list, func(a, b request) int {
		return cmp.Compare(a.invoked, b.invoked)
	})
	for i := range o.list {
		req := &o.list[i]
		o.count[req.outcome]++
		if req.outcome == answered {
			o.latency = append(o.latency, req.took)
		}
	}
	slices.Sort(o.latency)
	if len(r.returned) > requestsMax {
		o.buckets = o.aggregate(now, func(r request) vtime.Time { return r.due })
		o.bucketsBySending = o.aggregate(now, func(r request) vtime.Time { return r.invoked })
		o.list = nil
	}
	return o
}

// aggregate groups the requests by their start, into buckets of equal width. The width is 1 or 5
// times a power of ten.
func (o *requestStats) aggregate(end vtime.Time, start func(request) vtime.Time) (all []bucket) {
	last := o.list[len(o.list)-1].invoked
	width := vtime.Microsecond
	for by := 5; last >= bucketsMax*vtime.Time(width); by = 10 / by {
		width *= vtime.Duration(by)
	}
	for _, req := range o.list {
		i := int(start(req) / vtime.Time(width))
		for len(all) <= i {
			from := vtime.Time(len(all)) * vtime.Time(width)
			all = append(all, bucket{from: from, to: min(from.Add(width), end)})
		}
		all[i].took[req.outcome] = append(all[i].took[req.outcome], req.took)
	}
	for i := range all {
		for _, took := range all[i].took {
			slices.Sort(took)
		}
	}
	return all
}
