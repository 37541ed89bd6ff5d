package check

import "raftkv/raft"

// proposers has the requests outside of sessions whose entries are not committed yet, by the
// position of the entry.
//
// Nearly always an entry is committed soon, and no other entry was made for its index. So a ring
// has the last request of each index. A request that is displaced from the ring goes to the map.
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

// place returns the place in the ring for an entry.
func (a *proposers) place(position raft.LogState) *proposer {
	return &a.ring[position.Index%raft.Index(len(a.ring))]
}

// put notes the last request that the entry at a position was made of.
func (a *proposers) put(position raft.LogState, by requestID) {
	a.take(position)
	place := a.place(position)
	if place.requestID != (requestID{}) {
		a.others[place.position] = place.requestID
	}
	place.position, place.requestID = position, by
}

// take removes the request of an entry and returns it, or the zero value if there is none.
func (a *proposers) take(position raft.LogState) (by requestID) {
	if place := a.place(position); place.position == position {
		by, place.requestID = place.requestID, requestID{}
		return by
	}
	if len(a.others) > 0 {
		by = a.others[position]
		delete(a.others, position)
	}
	return by
}
