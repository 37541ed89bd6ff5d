package record

import (
	"strings"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
)

// Origin is where records come from that no simulator made: the logs of real servers, which have
// names, and stamps by the clock on the wall. It is nil for a run of the simulator.
//
// Such records are what lines tell, and no more: what a server did between two of them, or before
// the first, is not known.
type Origin struct {
	Names []string       // of the servers, that of n1 first; no name has a blank in it
	Began time.Time      // the instant 0 of the records, in UTC
	Exact vtime.Duration // the last digit that the stamps have
}

// Name returns what people call a server.
func (o *Origin) Name(id raft.ServerID) string {
	if o == nil || id == raft.None || int(id) > len(o.Names) {
		return id.String()
	}
	return o.Names[id-1]
}

// Moment returns an instant as people read it: "0.153042s" of a run, "12:00:00.587" of real
// servers. It has no more digits than their stamps, and milliseconds at most.
func (o *Origin) Moment(at vtime.Time) string {
	if o == nil {
		return at.String()
	}
	layout := "15:04:05.000"
	for digit := vtime.Millisecond; digit < min(o.Exact, vtime.Second); digit *= 10 {
		layout = layout[:len(layout)-1]
	}
	return o.Clock(at).Format(strings.TrimSuffix(layout, "."))
}

// Clock returns an instant of real servers by the clock on the wall.
func (o *Origin) Clock(at vtime.Time) time.Time { return o.Began.Add(time.Duration(at)) }

// Day returns the date of an instant, "" in a run. Without a year in the stamps it has none.
func (o *Origin) Day(at vtime.Time) string {
	switch {
	case o == nil:
		return ""
	case o.Began.Year() == 0:
		return o.Clock(at).Format("January 2")
	}
	return o.Clock(at).Format(time.DateOnly)
}
