package lines

// Swarm is the value of [Log.Other] for Docker Swarm, which uses etcd's Raft library.
const Swarm = "Docker Swarm"

// unsupportedPatterns identify programs whose logs are often mistaken for supported ones. They
// yield no facts.
var unsupportedPatterns = []pattern{
	{0, "org.apache.kafka.raft => Kafka", 0},
	{0, "QuorumPeer[myid= => ZooKeeper", 0},
	{0, "] RAFT [ => NATS", 0},
	{0, "vendor/go.etcd.io/etcd/raft/raft.go: => CockroachDB", 0},
	{0, "[raft.rs: => TiKV", 0},
	{0, "raft::raft] => a program that uses raft-rs", 0},
	{0, "raft_consensus.cc: => YugabyteDB or Kudu", 0},
	{0, " NuRaft: => ClickHouse Keeper", 0},
	{0, "io.atomix.raft => Zeebe", 0},
	{0, "raft - [group_id: => Redpanda", 0},
	{0, " node.id= => " + Swarm, 0},
	{0, "daemon-k8s-dqlite => dqlite", 0},
	{0, "Leader Election: Cluster leadership => Docker's classic Swarm", 0},
	{0, " the leader with the lock => Patroni", 0},
	{0, "following a different leader because => Patroni", 0},
	{0, "leaderelection.go: => Kubernetes leader election", 0},
	{0, "retrying of unary invoker failed => an etcd client", 0},
}
