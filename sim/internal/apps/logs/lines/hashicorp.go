package lines

import "raftkv/raft"

// ofHashicorp has what hashicorp/raft prints since 1.2.0, in Consul, Nomad, Vault and elsewhere.
// Elections are told in full at its level DEBUG only.
var ofHashicorp = []wording{
	{Restored, "initial configuration | servers={servers}", 0},
	{Follows, "entering follower state | follower={node} leader={leader} " +
		"leader-address={leader}", 0},
	{LostLeader, "heartbeat timeout reached, starting election | last-leader={leader} " +
		"last-leader-addr={leader}", 0},
	{TimesOut, "Election timeout reached, restarting election", 0},
	{Stands, "entering candidate state | node={node} term={term}", 0},
	{Stands, "pre-vote successful, starting election | term={term}", 0},
	{Leads, "election won | term={term} tally={}", 0},
	{Leads, "entering leader state | leader={node}", 0},
	{Leaderless, "no known peers, aborting election => " + notStarted, 0},
	{Leaderless, "not part of stable configuration, aborting election => " + noVoter, 0},
	{NoQuorum, "failed to contact quorum of nodes, stepping down", 0},
	{Outranked, "peer has newer term, stopping replication | peer={voter}",
		raft.AppendEntriesResponse},
	{Outranked, "newer term discovered, fallback to follower | term={term}",
		raft.RequestVoteResponse},
	{Outranked, "lost leadership because received a requestVote with a newer term", vote},

	{Asks, "asking for vote | term={term} from={peer} address={address}", vote},
	{Asks, "asking for pre-vote | term={planned} from={peer} address={address}", preVote},
	{Granted, "vote granted | term={term} from={peer}", vote},
	{Granted, "pre-vote granted | term={planned} from={peer}", preVote},
	{Denied, "pre-vote denied | from={peer}", preVote},
	{Denied, "pre-vote campaign failed", preVote},
	{Ignores, "rejecting vote request since we have a leader | from={peer} leader={leader}", vote},
	{Ignores, "rejecting pre-vote request since we have a leader | from={peer} leader={leader}",
		preVote},
	{Refuses, "rejecting vote request since our last term is greater | candidate={peer} " +
		"last-term={own.term} last-candidate-term={theirs.term}", vote},
	{Refuses, "rejecting vote request since our last index is greater | candidate={peer} " +
		"last-index={own.index} last-candidate-index={theirs.index}", vote},
	{Refuses, "rejecting pre-vote request since our last term is greater | candidate={peer} " +
		"last-term={own.term} last-candidate-term={theirs.term}", preVote},
	{Refuses, "rejecting pre-vote request since our last index is greater | candidate={peer} " +
		"last-index={own.index} last-candidate-index={theirs.index}", preVote},

	{Located, "voting for self | id={peer}", 0}, // at the address of the candidate

	{Grants, "duplicate requestVote from | candidate={peer}", vote},
	{Foreign, "rejecting vote request since node is not in configuration | from={peer}", vote},
	{Foreign, "rejecting pre-vote request since node is not in configuration | from={peer}",
		preVote},
	{Removed, "removed peer, stopping replication | peer={peer}", 0},
	{Removed, "removed ourself, ", 0},

	{HandsOver, "starting leadership transfer | id={peer} address={address}", 0},
	{Unreached, "failed to contact | server-id={peer} time={took}", raft.AppendEntries},
	{Unreached, "failed to heartbeat to | peer={peer} error={reason}", raft.AppendEntries},
	{Unreached, "failed to appendEntries to | peer={voter} error={reason}", raft.AppendEntries},
	{Unreached, "failed to make requestVote RPC | target={voter} error={reason}", 0},
	{Reached, "pipelining replication | peer={voter}", 0},
	{Replicated, "aborting pipeline replication | peer={voter}", 0},
}

// ofOldHashicorp has the same lines as they were until 2019.
var ofOldHashicorp = []wording{
	{Follows, "Node at {node} [Follower] entering Follower state (Leader: \"{leader}\")", 0},
	{Follows, "Node at {node} [Follower] entering Follower state", 0},
	{Restored, "Initial configuration (index={}): {servers}", 0},
	{TimesOut, "Heartbeat timeout reached, starting election", 0},
	{LostLeader, "Heartbeat timeout from \"{leader}\" reached, starting election", 0},
	{Stands, "Node at {node} [Candidate] entering Candidate state in term {term}", 0},
	{Stands, "Node at {node} [Candidate] entering Candidate state", 0},
	{Leads, "Node at {node} [Leader] entering Leader state", 0},
	{NoQuorum, "Failed to contact quorum of nodes, stepping down", 0},
	{Outranked, "peer {voter} has newer term, stopping replication", raft.AppendEntriesResponse},
	{Outranked, "Newer term discovered, fallback to follower", raft.RequestVoteResponse},

	{Granted, "Vote granted from {peer} in term {term}.", vote},
	{Ignores, "Rejecting vote request from {peer} since we have a leader: {leader}", vote},
	{Ignores, "Rejecting vote from {peer} since we have a leader: {leader}", vote},
	{Ignores, "Rejecting vote request from {peer} since we have a leader", vote}, // mistyped
	{Refuses, "Rejecting vote request from {peer} since our last term is greater " +
		"({own.term}, {theirs.term})", vote},
	{Refuses, "Rejecting vote request from {peer} since our last index is greater " +
		"({own.index}, {theirs.index})", vote},
	{Refuses, "Rejecting vote from {peer} since our last term is greater " +
		"({own.term}, {theirs.term})", vote},
	{Refuses, "Rejecting vote from {peer} since our last index is greater " +
		"({own.index}, {theirs.index})", vote},

	{Removed, "Removed peer {peer}, stopping replication", 0},
	{Removed, "Removed ourself, ", 0},
	{Unreached, "Failed to contact {peer} in {took}", raft.AppendEntries},
	{Unreached, "Failed to heartbeat to {peer}: {reason}", raft.AppendEntries},
	{Unreached, "Failed to AppendEntries to {voter}: {reason}", raft.AppendEntries},
	{Unreached, "Failed to make RequestVote RPC to {voter}: {reason}", 0},
	{Reached, "pipelining replication to peer {voter}", 0},
	{Replicated, "aborting pipeline replication to peer {voter}", 0},
}

// ofPrograms has what those programs add.
var ofPrograms = []wording{
	{Started, "Starting Consul agent", 0},
	{Started, "Starting Nomad agent", 0},
	{Stopping, "Caught signal: {word}", 0},
	{Stopping, "agent: Caught | signal={word}", 0},
	{Stopping, "Gracefully shutting down agent", 0},
	{Started, "LeaderLeaseTimeout:{lease},", 0}, // Vault's other timers are longer at its start
	{Stopping, "Vault shutdown triggered", 0},
	{Stopping, "core: root token generated => " + vaultInitialized, 0},
	{Stopping, "store closed with node ID {}, listening on {node}", 0}, // rqlite, as the next
	{Stopping, "received signal \"{word}\", shutting down", 0},
	{Leads, "cluster leadership acquired", 0},
	{LostLeader, "cluster leadership lost", raft.AppendEntries}, // the writer led
	{SeesLeader, "New leader elected | payload={leader}", 0},
	{SeesLeader, "consul: New leader elected: {leader}", 0},
	{Located, "{peer} (Addr: tcp/{text}) (DC: ", 0},
	{Located, "{peer} (Addr: {text}) (DC: ", 0},
	{Located, "nomad: removing server | name={peer} addr={text}", 0},
	{Left, "EventMemberLeave: {peer} {word}", 0},
}
