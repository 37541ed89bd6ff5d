package lab

import "raftkv/sim/internal/vtime"

// A TimerChange reports that a server's election timer was reset or stopped, or that a fault moved
// its deadline. Expiry is not reported: a timer expires at its deadline unless it changes before
// then.
type TimerChange struct {
	Event    uint64
	At       vtime.Time
	Server   string // the server's name, such as "n1"
	Stopped  bool
	Deadline vtime.Time     // when the timer expires, unless it is stopped
	Timeout  vtime.Duration // the length of the timer at its last reset
}

func (l *Lab) reportTimer(server string, deadline vtime.Time, timeout vtime.Duration) {
	l.OnElectionTimer(TimerChange{
		Event: l.world.Event(), At: l.world.Now(), Server: server,
		Stopped: deadline == vtime.Never, Deadline: deadline, Timeout: timeout,
	})
}
