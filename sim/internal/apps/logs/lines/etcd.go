package lines

import "raftkv/raft"

const (
	vote    = raft.RequestVote
	preVote = raft.PreVote

	candidate = "{self} [logterm: {own.term}, index: {own.index}]"
	voter     = "{self} [logterm: {own.term}, index: {own.index}, vote: {}]"
	its       = "{peer} [logterm: {theirs.term}, index: {theirs.index}]"
)

// ofRaft has what etcd's Raft prints, in etcd and elsewhere. These words are the same since 3.1.
var ofRaft = []wording{
	{Restored, "newRaft {self} [peers: [{text}], term: {term}, commit: {}, applied: {}, " +
		"lastindex: {own.index}, lastterm: {own.term}]", 0},
	{TimesOut, "{self} is starting a new election at term {term}", 0},
	{Follows, "{self} became follower at term {term}", 0},
	{PreStands, "{self} became pre-candidate at term {term}", 0},
	{Stands, "{self} became candidate at term {term}", 0},
	{Leads, "{self} became leader at term {term}", 0},
	{SeesLeader, "{self} elected leader {leader} at term {term}", 0},
	{SeesLeader, "{self} changed leader from {peer} to {leader} at term {term}", 0},
	{LostLeader, "{self} lost leader {leader} at term {term}", 0},
	{NoQuorum, "{self} stepped down to follower since quorum is not active", 0},
	{Outranked, "{self} [term: {was}] received a {message} message with higher term from {peer} " +
		"[term: {term}]", 0},
	{Outranks, "{self} [term: {term}] ignored a {message} message with lower term from {peer} " +
		"[term: {was}]", 0},
	{Leaderless, "{self} no leader at term {term}; dropping", 0},
	{Stalled, "{self} A tick missed to fire. Node blocks too long!", 0},
	{Stalled, "A tick missed to fire. Node blocks too long!", 0},

	{Asks, candidate + " sent MsgVote request to {peer} at term {term}", vote},
	{Asks, candidate + " sent MsgPreVote request to {peer} at term {term}", preVote},
	{Grants, voter + " cast MsgVote for " + its + " at term {term}", vote},
	{Grants, voter + " cast MsgPreVote for " + its + " at term {term}", preVote},
	{Refuses, voter + " rejected MsgVote from " + its + " at term {term}", vote},
	{Refuses, voter + " rejected MsgPreVote from " + its + " at term {term}", preVote},
	{Ignores, voter + " ignored MsgVote from " + its + " at term {term}: lease", vote},
	{Ignores, voter + " ignored MsgPreVote from " + its + " at term {term}: lease", preVote},
	{Granted, "{self} received MsgVoteResp from {peer} at term {term}", vote},
	{Granted, "{self} received MsgPreVoteResp from {peer} at term {term}", preVote},
	{Denied, "{self} received MsgVoteResp rejection from {peer} at term {term}", vote},
	{Denied, "{self} received MsgPreVoteResp rejection from {peer} at term {term}", preVote},

	{Voters, "{self} switched to configuration voters=({voters})", 0},
	{HandsOver, "{self} [term {term}] starts to transfer leadership to {peer}", 0},
	{TakesOver, "{self} [term {term}] received MsgTimeoutNow from {peer} and starts", 0},
	{Unreached, "{self} snapshot failed, resumed sending replication messages to {peer}",
		raft.AppendEntries},
	{Replaced, "{self} [commit: {}] restored snapshot [index: {own.index}, term: {own.term}]", 0},
	{Stopping, "tocommit({}) is out of range [lastIndex({})] => " + lostAcknowledged, 0},
	{Stopping, "{self} state.commit {} is out of range => " + lostCommitted, 0},
	{Overwrites, "found conflict at index {own.index} [existing term: {own.term}, " +
		"conflicting term: {theirs.term}]", 0},

	// Cut off at a margin.
	{Leads, "{self} became leader at", 0},
	{SeesLeader, "{self} elected leader {leader} at", 0},
	// Until 2.1 without an id.
	{SeesLeader, "raft: elected leader {leader} at term {term}", 0},
	{LostLeader, "raft: lost leader {leader} at term {term}", 0},
	// Until 3.0. One of two lines that refuse a vote has its term in hexadecimal digits.
	{Asks, candidate + " sent vote request to {peer} at term {term}", vote},
	{Grants, voter + " voted for " + its + " at term {term}", vote},
	{Refuses, voter + " rejected vote from " + its + " at term", vote},
	{Ignores, voter + " ignored vote from " + its + " at term {term}: lease", vote},
	{Granted, "{self} received vote from {peer} at term {term}", vote},
	{Denied, "{self} received vote rejection from {peer} at term {term}", vote},
}

// ofEtcd has what else etcd prints, as JSON since 3.5, and in 3.4 if it is told to.
var ofEtcd = []wording{
	{Started, "starting an etcd server | etcd-version={version} name={name} pre-vote={prevote} " +
		"heartbeat-interval={heartbeat} election-timeout={election} initial-cluster={members}", 0},
	{Started, "starting local member | local-member-id={self}", 0},
	{Stopping, "received signal; shutting down | signal={text}", 0},
	{Stopping, "received signal; shutting down", 0},
	{Stopping, "failed to save Raft hard state and entries | error={reason}", 0},
	{Stopping, "failed to read WAL, cannot be repaired => " + damagedLog, 0},
	{Stopping, "failed to recover v3 backend from snapshot => " + damagedSnapshot, 0},
	{Stopping, "discovery failed | error={reason}", 0}, // or whatever else kept it from starting
	{Stopping, "ETCD join failed: {reason}", 0},        // of k3s
	{Stopping, "leaderelection lost for k3s => " + k3sLeaseExpired, 0},
	{Stopping, "the member has been permanently {text}", 0},
	{Stopping, "member {self} has already been bootstrapped", 0},
	{Stopping, "failed to find local ID in cluster members", 0},

	{Leaderless, "serving /health false; no leader", 0},
	{Leaderless, "RAFT NO LEADER", 0},
	{SlowDisk, "slow fdatasync | took={took}", 0},
	{SlowRequest, "apply request took too long | took={took}", 0},
	{LateHeartbeat, "failed to send out heartbeat on time; took too long | to={peer} " +
		"exceeded-duration={took}", 0},
	{SeesLeader, "leadership transfer finished | local-member-id={self} " +
		"old-leader-member-id={peer} new-leader-member-id={leader} => " + transferred, 0},
	{Reached, "peer became active | peer-id={peer}", 0},
	{Unreached, "peer became inactive (message send to peer failed) | peer-id={peer} " +
		"error={reason}", 0},
	{Unreached, "prober detected unhealthy status | remote-peer-id={peer} error={reason}", 0},
	{Unreached, "dropped internal Raft message since sending buffer is full | " +
		"remote-peer-id={peer} message-type={message}", 0},
	{Closed, "lost TCP streaming connection with remote peer | local-member-id={self} " +
		"remote-peer-id={peer} error={reason}", 0},
	{ClockDiffers, "prober found high clock drift | remote-peer-id={peer} clock-drift={took}", 0},

	{Named, "published local member to cluster through raft | local-member-id={self} " +
		"local-member-attributes={named}", 0},
	{Located, "added member | local-member-id={self} added-peer-id={peer} " +
		"added-peer-peer-urls={text}", 0},
	{Located, "recovered/added member from store | local-member-id={self} " +
		"recovered-remote-peer-id={peer} recovered-remote-peer-urls={text}", 0},
	{Removed, "removed member | removed-remote-peer-id={peer}", 0},
	{Foreign, "request sent was ignored by remote peer due to cluster ID mismatch | " +
		"remote-peer-id={peer} local-member-id={self} remote-peer-cluster-id={text}", 0},
	{Foreign, "request sent was ignored due to cluster ID mismatch | remote-peer-id={peer} " +
		"remote-peer-cluster-id={text}", 0},
	{Foreign, "request cluster ID mismatch | remote-peer-server-name={peer} " +
		"remote-peer-cluster-id={text}", 0},
	{Foreign, "rejected stream from remote peer because it was removed | " +
		"remote-peer-id-from={peer}", 0},
	{Foreign, "rejected Raft message from removed member | removed-member-id={peer}", 0},
}

// inText has the same lines as etcd printed them until 3.4. Journald drops what stands in front.
var inText = []wording{
	{Started, "etcd Version: {version}", 0},
	{Started, " name = {name}", 0},
	{Started, "heartbeat = {heartbeat}", 0},
	{Started, "election = {election}", 0},
	{Started, "initial cluster = {members}", 0},
	{Started, "starting member {self} in cluster", 0},
	{Started, "recognized and used environment variable ETCD_NAME={name}", 0},
	{Started, "recognized and used environment variable ETCD_INITIAL_CLUSTER={members}", 0},
	{Started, "recognized and used environment variable", 0},
	{Stopping, "received {word} signal, shutting down", 0},
	{Stopping, "raft save state and entries error: {reason}", 0},
	{Stopping, "failed to raft save state and entries {reason}", 0},
	{Stopping, "save state and entries error: {reason}", 0},
	{Stopping, "create wal error: {reason}", 0},
	{Stopping, "read wal error => " + damagedLog, 0},
	{Stopping, "recovering backend from snapshot error => " + damagedSnapshot, 0},
	{Stopping, "error validating peerURLs {reason}", 0},
	{Stopping, "etcdmain: listen tcp {reason}", 0},

	{Leaderless, "/health error; no leader", 0},
	{SlowDisk, "sync duration of {took}, expected less than", 0},
	{SlowRequest, "took too long ({took}) to execute", 0},
	{SlowRequest, "apply entries took too long [{took} for", 0},
	{LateHeartbeat, "failed to send out heartbeat on time (exceeded the {} timeout for {took}, " +
		"to {peer})", 0},
	{LateHeartbeat, "failed to send out heartbeat on time (exceeded the {} timeout for {took})", 0},
	{LateHeartbeat, "failed to send out heartbeat on time (deadline exceeded for {took})", 0},
	{Reached, "peer {peer} became active", 0},
	{Reached, "the connection with {peer} became active", 0},
	{Unreached, "peer {peer} became inactive", 0},
	{Unreached, "the connection with {peer} became inactive", 0},
	{Unreached, "failed to read {peer} on stream {} ({reason})", 0},
	{Unreached, "failed to dial {peer} on stream {} ({reason})", 0},
	{Unreached, "failed to write {peer} on {} ({reason})", 0},
	{Unreached, "failed to heartbeat {peer} on {} ({reason})", 0},
	{Unreached, "health check for peer {peer} could not connect: {reason}", 0},
	{Unreached, "health check for peer {peer} failed", 0},
	{Unreached, "the connection to peer {peer} is unhealthy", 0},
	{Unreached, "dropped internal raft message to {peer} since", 0},
	{Unreached, "dropped {message} to {peer} since pipeline's sending buffer", 0},
	{Closed, "lost the TCP streaming connection with peer {peer}", 0},
	{ClockDiffers, "the clock difference against peer {peer} is too high [{took}", 0},

	{Named, "published {named}", 0},
	{Located, "added member {peer} [{text}] to cluster", 0},
	{Located, "added local member {peer} [{text}] to cluster", 0},
	{Removed, "removed member {peer} from cluster", 0},
	{Foreign, "request sent was ignored (cluster ID mismatch: peer[{peer}]={text},", 0},
	{Foreign, "request sent was ignored (cluster ID mismatch: remote[{peer}]={text},", 0},
	{Foreign, "cluster ID mismatch got {word} want", 0},
	{Foreign, "cluster ID mismatch (got {word} want", 0},
	{Foreign, "rejected the stream from peer {peer} since it was removed", 0},
	{Foreign, "reject message from removed member {peer}", 0},

	{Rebooted, "-- Reboot --", 0},
}
