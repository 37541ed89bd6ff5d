package lines

// swarm has etcd's Raft. Its lines are known by a key that none of etcd's has.
const swarm, keyOfSwarm = "Docker Swarm", "node.id"

// ofOthers has what programs print that people take for one of those that are read here, or that
// have another Raft. Such lines are no facts: they only tell whose they are.
var ofOthers = []wording{
	{0, "org.apache.kafka.raft => Kafka", 0},
	{0, "QuorumPeer[myid= => ZooKeeper", 0},
	{0, "] RAFT [ => NATS", 0},
	{0, "vendor/go.etcd.io/etcd/raft/raft.go: => CockroachDB", 0},
	{0, "[raft.rs: => TiKV", 0},
	{0, "raft::raft] => a program with raft-rs", 0},
	{0, "raft_consensus.cc: => YugabyteDB or Kudu", 0},
	{0, " NuRaft: => ClickHouse Keeper", 0},
	{0, "io.atomix.raft => Zeebe", 0},
	{0, "raft - [group_id: => Redpanda", 0},
	{0, "daemon-k8s-dqlite => dqlite", 0},
	{0, "Leader Election: Cluster leadership => Docker's classic Swarm", 0},
	{0, " the leader with the lock => Patroni", 0},
	{0, "following a different leader because => Patroni", 0},
	{0, "leaderelection.go: => the leases of Kubernetes", 0},
	{0, "retrying of unary invoker failed => a client of etcd", 0},
}
