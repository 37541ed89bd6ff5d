package export

import (
	"cmp"
	"maps"
	"slices"

	"raftkv/sim/record"
)

// name identifies a message between servers, a request, which may reach any server, or an answer.
type name struct {
	from, to place
	number   uint64 // of the message on its link, or of the client's request
}

// messageOf names a message. One of real servers has no number if no line says that it arrived, and
// then no name.
func messageOf(r *record.Record) name {
	if r.Number == 0 {
		return name{}
	}
	return name{from: place{server: r.Server}, to: place{server: r.Peer}, number: r.Number}
}

func requestOf(r *record.Record) name {
	return name{from: place{client: r.Client}, number: uint64(r.Operation)}
}

func answerOf(r *record.Record) name {
	return name{
		from: place{server: r.Server}, to: place{client: r.Client}, number: uint64(r.Operation),
	}
}

func (n name) compare(other name) int {
	return cmp.Or(n.from.compare(other.from), n.to.compare(other.to),
		cmp.Compare(n.number, other.number))
}

// inFlight is all messages, requests and answers that were sent, each with a note of its sender.
// Those that have arrived stay, for copies that may come of them.
type inFlight[T any] map[name]*item[T]

type item[T any] struct {
	note    T
	arrived bool
}

// send notes that something is on its way. What was sent before under its name stays.
func (f inFlight[T]) send(n name, note T) {
	if f[n] == nil && n != (name{}) {
		f[n] = &item[T]{note: note}
	}
}

// receive returns the note of something that arrives, for the first time or again; false if it was
// never sent.
func (f inFlight[T]) receive(n name) (note T, known bool) {
	if one := f[n]; one != nil {
		one.arrived = true
		return one.note, true
	}
	return note, false
}

// underway returns the names of everything that has not arrived, in a fixed order.
func (f inFlight[T]) underway() []name {
	all := slices.SortedFunc(maps.Keys(f), name.compare)
	return slices.DeleteFunc(all, func(n name) bool { return f[n].arrived })
}
