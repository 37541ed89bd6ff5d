package view

import "raftkv/sim/internal/lab"

// A timerRow is one change of an election timer. Its elements are the event number, the time of the
// event, the time until the timer fires (-1 if it is stopped), and the full timeout. Times are in
// nanoseconds.
type timerRow [4]int64

// A timerLog lists the changes of one server's election timer. Each row is stored as the difference
// from the previous one, because a follower resets its timer for nearly every message and small
// numbers keep the page small. The browser decodes it in timers.js.
type timerLog struct {
	Deltas []timerRow `json:"deltas"`
	last   timerRow
}

// ObserveTimer records a change of an election timer. Use it as [lab.Lab.OnElectionTimer].
func (v *View) ObserveTimer(c lab.TimerChange) {
	if c.Event > v.to || v.records == nil {
		return
	}
	log := v.timers[c.Server]
	// Of the changes before the view's first event, only the last one matters.
	if log == nil || c.Event < v.from {
		log = new(timerLog)
		v.timers[c.Server] = log
	}
	row := timerRow{int64(c.Event), int64(c.At), -1, int64(c.Timeout)}
	if !c.Stopped {
		row[2] = int64(c.Deadline.Sub(c.At))
	}
	var delta timerRow
	for i := range row {
		delta[i] = row[i] - log.last[i]
	}
	log.Deltas = append(log.Deltas, delta)
	log.last = row
}
