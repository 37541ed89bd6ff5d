package kernel

import (
	"encoding/binary"
	"slices"
)

// The layout of the arguments of poll_oneoff.
const (
	subscriptionSize = 48
	kindOffset       = 8
	numberOffset     = 16 // of the descriptor
	timeoutOffset    = 24

	eventSize       = 32
	eventKindOffset = 10

	onClock, onRead, onWrite = 0, 1, 2
)

// poll implements poll_oneoff.
func (p *Process) poll(a []uint64) errno {
	subscriptions := a[0]
	events := a[1]
	size := a[2]
	result := a[3]
	all := p.bytes(subscriptions, size*subscriptionSize)
	until := int64(never)
	for s := range slices.Chunk(all, subscriptionSize) {
		timeout := binary.LittleEndian.Uint64(s[timeoutOffset:])
		if s[kindOffset] == onClock && timeout == 0 {
			until = 0
		} else if s[kindOffset] == onClock {
			until = min(until, p.host.Now()+timerSlack+int64(min(max(timeout, waitMin), never/2)))
		}
	}
	if until != 0 && !p.isAnyReady(all) {
		p.wait(until, func() bool { return p.isAnyReady(all) })
	}
	if p.stacks.isWanted {
		all = nil // wake no goroutine
	}
	count := uint64(0)
	for s := range slices.Chunk(all, subscriptionSize) {
		if p.isReadyFor(s) || (s[kindOffset] == onClock && p.host.Now() >= until) {
			// Linux promises no order, so each event takes a random place.
			event := p.bytes(events+uint64(p.cuts.below(int(count)+1))*eventSize, eventSize)
			copy(p.bytes(events+count*eventSize, eventSize), event)
			clear(event)
			copy(event, s[:kindOffset])
			event[eventKindOffset] = s[kindOffset]
			count++
		}
	}
	p.put32(result, uint32(count))
	return 0
}

func (p *Process) isAnyReady(subscriptions []byte) bool {
	for ; len(subscriptions) > 0; subscriptions = subscriptions[subscriptionSize:] {
		if p.isReadyFor(subscriptions) {
			return true
		}
	}
	return false
}

// isReadyFor reports whether a subscription is for a descriptor that is ready.
func (p *Process) isReadyFor(s []byte) bool {
	d := p.descriptor(uint64(binary.LittleEndian.Uint32(s[numberOffset:])))
	switch {
	case s[kindOffset] == onClock:
		return false
	case d == nil:
		return true
	case s[kindOffset] == onWrite:
		return d.writable()
	default:
		return d.readable()
	}
}
