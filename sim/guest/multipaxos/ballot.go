package multipaxos

import raft "raftkv/raft/api"

// A Ballot numbers an attempt to become leader. It combines a round with the ID of the proposer, so
// no two servers use the same ballot. The zero value means no ballot. See [raftkv/raft/api.Term].
type Ballot = raft.Term

// ballotsPerRound is the difference between a server's ballots in consecutive rounds. It exceeds
// the maximum number of servers and makes ballots easy to read: 203 is n3's ballot in round 2.
const ballotsPerRound = 100

// ballotAfter returns the ballot of server id in the round after that of b.
func ballotAfter(b Ballot, id raft.ServerID) Ballot {
	return (b/ballotsPerRound+1)*ballotsPerRound + Ballot(id)
}

// nextBallot returns the ballot for the server's next attempt to become leader.
func (s *node) nextBallot() Ballot { return ballotAfter(s.promised, s.id) }

// ownerOf returns the server to which ballot b belongs.
func ownerOf(b Ballot) raft.ServerID { return raft.ServerID(b % ballotsPerRound) }
