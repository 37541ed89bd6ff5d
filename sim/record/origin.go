package record

import (
	"strings"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
)

// An Origin describes the source of records that were parsed from the logs of real servers, which
// have their own names and wall-clock timestamps. A nil *Origin denotes a simulated run.
//
// Parsed records are incomplete. What a server did between two log lines, or before the first, is
// unknown.
type Origin struct {
	Names []string       // server names, starting with n1; names contain no spaces
	Began time.Time      // wall-clock time that corresponds to record time 0, in UTC
	Exact vtime.Duration // resolution of the log timestamps
}

// Name returns the display name of a server.
func (o *Origin) Name(id raft.ServerID) string {
	if o == nil || id == raft.None || int(id) > len(o.Names) {
		return id.String()
	}
	return o.Names[id-1]
}

// Moment formats a timestamp, as in "0.153042s" for a simulated run or "12:00:00.587" for real
// servers. A wall-clock time has the resolution of the logs, but at most three decimal places.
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

// Clock converts a record timestamp to wall-clock time. The receiver must not be nil.
func (o *Origin) Clock(at vtime.Time) time.Time { return o.Began.Add(time.Duration(at)) }

// Day returns the date of a timestamp, or "" for a simulated run. It omits the year if the logs do
// not include one.
func (o *Origin) Day(at vtime.Time) string {
	switch {
	case o == nil:
		return ""
	case o.Began.Year() == 0:
		return o.Clock(at).Format("January 2")
	}
	return o.Clock(at).Format(time.DateOnly)
}
