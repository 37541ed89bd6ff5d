package lines

// Swarm is the value of [Log.Other] for Docker Swarm, which uses etcd's Raft library.
const Swarm = "Docker Swarm"

// keyOfSwarm is a key that appears in Docker Swarm's log lines and never in etcd's.
const keyOfSwarm = "node.id"

// ofOthers has what programs print that people take for one of those that are read here, or that
// have another Raft. Such lines are no facts: they only tell whose they are.
var ofOthers = []wording{
	{0, "org.apache.kafka.raft => Kafka", 0},
	{0, "QuorumPeer[myid= => ZooKeeper", 0},
	{0, "] RAFT [ => NATS", 0},
	{0, "vendor/go.etcd.io/etcd/raft/raft.go: => CockroachDB", 0},
	{0, "[raft.rs: => TiKV", 0},
	{0, "raft::raft] => " + raftRS, 0},
	{0, "raft_consensus.cc: => " + yugabyteOrKudu, 0},
	{0, " NuRaft: => ClickHouse Keeper", 0},
	{0, "io.atomix.raft => Zeebe", 0},
	{0, "raft - [group_id: => Redpanda", 0},
	{0, "daemon-k8s-dqlite => dqlite", 0},
	{0, "Leader Election: Cluster leadership => " + classicSwarm, 0},
	{0, " the leader with the lock => Patroni", 0},
	{0, "following a different leader because => Patroni", 0},
	{0, "leaderelection.go: => " + kubernetesLeases, 0},
	{0, "retrying of unary invoker failed => " + etcdClient, 0},
}
