package check

import raft "raftkv/raft/api"

// proposers maps the index and term of each uncommitted entry to the client request that it
// carries. It covers only requests sent without a client session.
//
// Nearly every entry is committed quickly and is the only entry at its index, so a small ring holds
// the latest request for each index. A request that is evicted from the ring moves to the map.
type proposers struct {
	ring   [64]proposer
	others map[raft.LogState]requestID
}

type proposer struct {
	position raft.LogState
	requestID
}

func (a *proposers) reset() {
	if a.others == nil {
		a.others = make(map[raft.LogState]requestID)
	}
	clear(a.others)
	a.ring = [64]proposer{}
}

// slot returns the ring element for the entry at position.
func (a *proposers) slot(position raft.LogState) *proposer {
	return &a.ring[position.Index%raft.Index(len(a.ring))]
}

// put records that the entry at position carries the request by, replacing any earlier request.
func (a *proposers) put(position raft.LogState, by requestID) {
	a.take(position)
	slot := a.slot(position)
	if slot.requestID != (requestID{}) {
		a.others[slot.position] = slot.requestID
	}
	slot.position = position
	slot.requestID = by
}

// take removes and returns the request for the entry at position. It returns the zero value if
// there is none.
func (a *proposers) take(position raft.LogState) (by requestID) {
	if slot := a.slot(position); slot.position == position {
		by = slot.requestID
		slot.requestID = requestID{}
		return by
	}
	if len(a.others) > 0 {
		by = a.others[position]
		delete(a.others, position)
	}
	return by
}
