package lab

import (
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
)

// demand watches whether the clients still want anything of the cluster, by the records of the run.
type demand struct {
	left   int        // requests that are open or to come
	end    vtime.Time // when the last of them ended, if left is 0
	faults int        // of the scenario itself; a nemesis numbers its own from there on
	idle   []idleFault
}

// idleFault is a fault of the scenario that struck when no request was open or to come.
type idleFault struct {
	number uint64 // from 1
	at     vtime.Time
}

func (d *demand) reset(c *world.Config) {
	*d = demand{left: c.Requests(), faults: len(c.Faults), idle: d.idle[:0]}
}

func (d *demand) observe(r *record.Record) {
	switch r.Kind {
	case record.Returned:
		if r.Action != record.OpenSession {
			d.left--
			d.end = r.At
		}
	case record.FaultBegan:
		if d.left == 0 && r.Success && r.Number <= uint64(d.faults) && !endsOthers(r.Verb) {
			d.idle = append(d.idle, idleFault{r.Number, r.At})
		}
	}
}

// endsOthers reports whether all that the verb does is to end other faults.
func endsOthers(v record.Verb) bool {
	return v == record.Restart || v == record.Resume || v == record.Heal
}
