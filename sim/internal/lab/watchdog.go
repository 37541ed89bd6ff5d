package lab

import (
	"raftkv/sim/internal/system/watchdog"
	"raftkv/sim/record"
)

// NewWatched returns a Lab for use within c, a call of [watchdog.DoCore]. Its runs share that
// watchdog, instead of each starting its own. If c is nil, NewWatched returns a zero Lab.
func NewWatched(c *watchdog.Call) *Lab { return &Lab{watchdogCall: c} }

// advance runs the world until stop. See [Lab.watch].
func (l *Lab) advance(scenario string, seed uint64, stop Stop) record.Ending {
	return l.watch(scenario, seed, func() record.Ending { return l.world.RunUntil(stop) })
}

// watch returns the result of run, which advances the world. If the process watches raft/ and kv/,
// it calls run under a watchdog, and may panic with [watchdog.Stuck]. A guest gets its watchdog
// from the world.
func (l *Lab) watch(scenario string, seed uint64, run func() record.Ending) record.Ending {
	switch {
	case l.isGuest || !watchdog.WatchesCore():
		defer watchdog.TrackRun(scenario, seed, nil)()
		return run()
	case l.watchdogCall != nil:
		defer watchdog.TrackRun(scenario, seed, l.watchdogCall)()
		l.world.ReportSteps(l.watchdogCall)
		l.watchdogCall.BeginRun(scenario, seed)
		defer l.watchdogCall.EndRun()
		return run()
	}

	var ending record.Ending
	watchdog.DoCore(func(c *watchdog.Call) {
		l.watchdogCall = c
		defer func() { l.watchdogCall = nil }()
		ending = l.watch(scenario, seed, run)
	})
	return ending
}
