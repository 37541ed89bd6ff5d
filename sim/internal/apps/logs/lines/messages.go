package lines

// These messages replace the text of log lines that is unsuitable for a report. Unlike the patterns
// that refer to them, they are printed and never matched, so they can be reworded.
const (
	// Why a server stopped.
	damagedLog       = "its write-ahead log cannot be read"
	damagedSnapshot  = "a snapshot on its disk is missing or damaged"
	lostAcknowledged = "its disk has lost entries that it had acknowledged"
	lostCommitted    = "its disk has lost entries that were committed"
	k3sLeaseExpired  = "k3s could not renew its lease in time, which is in etcd"
	vaultInitialized = "Vault was initialised, and ends its first Raft"

	// Why a server has no leader.
	notStarted = "it knew no other server, so its cluster had not been started yet"
	noVoter    = "it had no vote in its cluster, not yet or no longer"

	// Why a server has a new leader.
	transferred = "handed over"

	// The sources of unsupported logs that have no single product name.
	raftRS           = "a program with raft-rs"
	yugabyteOrKudu   = "YugabyteDB or Kudu"
	classicSwarm     = "Docker's classic Swarm"
	kubernetesLeases = "the leases of Kubernetes"
	etcdClient       = "a client of etcd"
)
