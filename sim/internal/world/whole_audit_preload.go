package world

import (
	"strconv"
	"strings"

	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// An [audit] may preload keys after its first write, so that the servers have a large state. No
// client uses these keys, and the final reads include a sample of them. The clients wait for the
// preload, but only for the time that a search allows for it.

// preloadSample is the approximate number of preloaded keys that the audit reads.
const preloadSample = 100

func (a *audit) beginPreload() {
	a.stage = auditPreloading
	a.clientsAt = a.recorder.Now().Add(a.claims.PreloadTime())
	a.preloadNext(0)
}

func (a *audit) preloadNext(after vtime.Duration) {
	value := a.newValue()
	value += strings.Repeat(".", max(0, int(a.claims.Preload.Size)-len(value)))
	a.send(record.Write, frozen.PreloadPrefix+strconv.Itoa(a.preloaded+1), value, after)
}

func (a *audit) onPreloaded(outcome record.Outcome) {
	total := a.claims.Preload.Keys
	delay := vtime.Duration(0)
	if outcome == record.OK {
		if a.isSampled(a.preloaded) {
			a.clients.changed[a.probe.Key] = 0
		}
		a.preloaded++
	} else {
		a.advance(a.servers())
		delay = probeRetry
	}
	if a.preloaded < total {
		a.preloadNext(delay)
	} else {
		a.stage = auditIdle
	}
	if a.clientsAt != 0 && (a.stage == auditIdle || a.recorder.Now() >= a.clientsAt) {
		a.clientsAt = 0
		a.clients.start()
	}
}

// isSampled reports whether the final reads include the preloaded key with the given index. The
// sample depends on the seed, so that a sweep reads every key.
func (a *audit) isSampled(index int) bool {
	total := a.claims.Preload.Keys
	draw := random.NewStream(a.seed, random.Client(0)).Draw(uint64(index), random.PreloadSample)
	return index == 0 || index == total-1 || random.Below(draw, uint64(total)) < preloadSample
}
