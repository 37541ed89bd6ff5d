package lab

import (
	"raftkv/sim/internal/system/watchdog"
	"raftkv/sim/record"
)

// NewWatched returns a Lab for use within c, a call of [watchdog.DoCore]. Its runs share that
// watchdog, instead of each starting its own. If c is nil, NewWatched returns a zero Lab.
func NewWatched(c *watchdog.Call) *Lab { return &Lab{watchdogCall: c} }

// advance runs the world until stop, under a watchdog if the process watches raft/ and kv/. A guest
// gets its watchdog from the world.
func (l *Lab) advance(scenario string, seed uint64, stop Stop) record.Ending {
	switch {
	case l.isGuest || !watchdog.WatchesCore():
		return l.world.RunUntil(stop)
	case l.watchdogCall != nil:
		l.world.ReportSteps(l.watchdogCall)
		l.watchdogCall.BeginRun(scenario, seed)
		defer l.watchdogCall.EndRun()
		return l.world.RunUntil(stop)
	}
	var ending record.Ending
	watchdog.DoCore(func(c *watchdog.Call) {
		l.watchdogCall = c
		defer func() { l.watchdogCall = nil }()
		ending = l.advance(scenario, seed, stop)
	})
	return ending
}
