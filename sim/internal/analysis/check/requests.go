package check

import (
	"raftkv/raft"
	"raftkv/sim/record"
)

// keptMin is the minimum number of recent requests that the checker keeps, whatever their outcome,
// so that it can name and order them. With those in flight, they fit in a ring of 2^14.
const keptMin = 16_000

// requestID identifies a request of a client.
type requestID struct{ client, number uint32 }

func idOf(r *record.Record) requestID {
	return requestID{client: r.Client, number: r.Operation}
}

// request is all that is known of a request.
type request struct {
	record.Operation // as its client knows it; Invoked is 0 if the request was not seen
	fate
	read

	firstDelivery   delivery    // nearly always the only one
	firstOutcome    record.Kind // Proposed or Refused; 0 before the first delivery
	laterDeliveries []delivery  // the others: see [clientChecker.deliveries]

	digest uint64 // of the command that the client asks for
	open   bool   // the client is waiting for the outcome
	// inFlight is how many deliveries may still reach a server once the client knows the outcome.
	inFlight     uint32
	answeredIn   uint64     // the event in which a server last answered it
	highestEntry raft.Index // the highest index of an entry that was made of it

	since      raft.Index // lastCommitted when the request was first seen
	key        uint32     // its place in keys
	toldBefore raft.Index // keyHistory.highestTold when the request was made
	alone      bool       // no other request for the key was open then

	previous uint64 // see requests.places
}

// requests are the requests that the checker keeps, in the order in which they were first seen.
// They are in a ring whose length is a power of two. The n-th request of the run is in it if first
// <= n < next.
type requests struct {
	ring        []request
	first, next uint64
	// settled <= next: nothing more can reach the client or a server of the requests before it.
	settled uint64
	// places has, for each hash of an ID, n+1 for the last request n with that hash.
	// [request.previous] leads to the earlier ones. A value that is not above first is no known
	// request.
	places    []uint64
	forgotten map[uint32]uint32 // by client: its last forgotten request
	keep      uint64            // keptMin, except in tests

	// lowestIndex is the lowest log index that an unsettled request may still refer to, or 0.
	lowestIndex raft.Index
}

func (q *requests) reset() {
	if q.forgotten == nil {
		q.forgotten = make(map[uint32]uint32)
	}
	clear(q.places)
	clear(q.forgotten)
	q.first, q.next, q.settled, q.lowestIndex, q.keep = 0, 0, 0, 0, keptMin
}

// isForgotten reports whether the record is about a forgotten request. A server may still answer
// one, but no client hears that, so it is not judged.
func (q *requests) isForgotten(r *record.Record) bool {
	return r.Operation != 0 && r.Operation <= q.forgotten[r.Client]
}

// at returns the n-th request of the run.
func (q *requests) at(n uint64) *request { return &q.ring[n&uint64(len(q.ring)-1)] }

// place returns the place of an ID's hash. There must be a ring already.
func (q *requests) place(name requestID) *uint64 {
	const odd = 0x9e3779b1 // it keeps clients with similar numbers apart
	return &q.places[uint64(name.client*odd+name.number)&uint64(len(q.places)-1)]
}

// known returns the request of that name, or nil.
func (q *requests) known(name requestID) *request {
	if q.first == q.next {
		return nil
	}
	for n := *q.place(name); n > q.first; {
		req := q.at(n - 1)
		if req.Client == name.client && req.Number == name.number {
			return req
		}
		n = req.previous
	}
	return nil
}

// find returns the request of that name, or an empty request.
func (q *requests) find(name requestID) *request {
	if req := q.known(name); req != nil {
		return req
	}
	return &request{}
}

// add adds a request of which nothing is known yet.
func (q *requests) add(name requestID) *request {
	if q.next-q.first == uint64(len(q.ring)) {
		q.grow()
	}
	req := q.at(q.next)
	deliveries := req.laterDeliveries[:0]
	*req = request{}
	req.laterDeliveries = deliveries
	req.Client, req.Number = name.client, name.number
	q.put(q.next)
	q.next++
	return req
}

// put makes the n-th request the last one of its hash.
func (q *requests) put(n uint64) {
	req := q.at(n)
	place := q.place(requestID{req.Client, req.Number})
	req.previous, *place = *place, n+1
}

func (q *requests) grow() {
	const atFirst = 16
	old := *q
	length := max(atFirst, 2*len(old.ring))
	q.ring, q.places = make([]request, length), make([]uint64, length)
	for n := old.first; n < old.next; n++ {
		*q.at(n) = *old.at(n)
		q.put(n)
	}
}

// request returns the request of a record, and adds it if it is new. The result is valid until the
// next call.
func (v *view) request(r *record.Record) *request {
	if req := v.requests.known(idOf(r)); req != nil {
		return req
	}
	req := v.requests.add(idOf(r))
	req.since = v.lastCommitted()
	return req
}

// noteArrival notes that a delivery has reached a server, or was lost.
func (req *request) noteArrival() {
	if req.inFlight > 0 {
		req.inFlight--
	}
}

// isSettled reports whether nothing more of the request can reach its client or a server.
func (req *request) isSettled() bool { return !req.open && req.inFlight == 0 }

// writesThat returns the acknowledged writes of which something is true.
func (v *view) writesThat(are func(*request) bool) (all []*request) {
	for n := v.requests.first; n < v.requests.next; n++ {
		req := v.requests.at(n)
		writes := req.Action.SetsValue() || req.Action == record.Delete
		if writes && req.Outcome == record.OK && are(req) {
			all = append(all, req)
		}
	}
	return all
}
