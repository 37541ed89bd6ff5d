package incident

import (
	"slices"

	"raftkv/sim/internal/operating/logs/lines"
)

// An Alarm is an etcd alarm that no line shows to be disarmed.
type Alarm struct {
	Name     string
	First    *Event
	Rejected *Event // the last write that the alarm rejected, or nil
}

func (a *analyzer) trackAlarms(e *Event) {
	name := e.Text
	alarms := &a.State.Alarms
	if e.Kind == lines.QuotaExceeded {
		name = "NOSPACE"
	}
	i := slices.IndexFunc(*alarms, func(x Alarm) bool { return x.Name == name })
	active := i >= 0
	switch {
	case e.Kind == lines.AlarmDisarmed:
		if active {
			*alarms = slices.Delete(*alarms, i, i+1)
			a.Changes = append(a.Changes, e)
		}
		return
	case !active:
		i = len(*alarms)
		*alarms = append(*alarms, Alarm{Name: name, First: e})
		a.Changes = append(a.Changes, e)
	}
	if e.Kind == lines.QuotaExceeded {
		(*alarms)[i].Rejected = e
	}
}
