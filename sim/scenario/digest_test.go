package scenario

import "testing"

// TestDigestIsTheSameInEveryRelease checks digests against those that earlier releases saved.
func TestDigestIsTheSameInEveryRelease(t *testing.T) {
	for _, test := range []struct {
		name, file string
		want       uint64
	}{
		{"defaults", "", 0x6a0c246017698fd9},
		{"tables without defaults", `raft.waits = {n1 = ["200ms"]}
regions = {n1 = "us", c1 = "eu"}
[[network.link]]
between = ["us", "eu"]
loss = 0.1
[[server]]
name = "n2"
fsync = "2ms"
[[workload.script]]
at = "1s"
client = "c1"
get = "a"
[[message]]
link = {from = "n1", to = "n2"}
nth = 1
do = "drop"
`, 0xeb645de98e3806da},
		{"defaults that not all files have", `simulation_version = 21
[workload]
arrivals = {dist = "poisson", rate = 50}
[[fault]]
at = "1s"
do = "add_node"
[nemesis]
kinds = {crash = 1}
`, 0x34fba80a0c8462d2},
		{"an open loop only in a pool", `simulation_version = 21
workload.pool = [{name = "b", num_clients = 2, arrivals = {rate = 50}}]
`, 0xd03347cd9c055d1e},
	} {
		s, err := Parse(test.name, []byte(test.file))
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Digest(); got != test.want {
			t.Errorf("%s: got %016x, want %016x", test.name, got, test.want)
		}
	}
}

// TestDigestIsOfTheWorld checks that only the simulation settings affect the digest. It covers both
// keys of the first release and keys that were added later.
func TestDigestIsOfTheWorld(t *testing.T) {
	seen := map[uint64]string{}
	for _, file := range []string{
		"", "num_nodes = 3", "network.tail = {rate = 0.1, by = '1s'}",
		"storage.tail = {rate = 0.1, by = '1s'}", "storage.fsync_blocks = true",
		"[[server]]\nname = 'n1'", "[[server]]\nname = 'n1'\nfsync_blocks = false",
	} {
		s, err := Parse("", []byte(file))
		if err != nil {
			t.Fatal(err)
		}
		digest := s.Digest()
		if other, known := seen[digest]; known {
			t.Errorf("%q and %q have the same digest", file, other)
		}
		seen[digest] = file
	}
	s, err := Parse("", []byte("name = 'b'\nseed = 7\nchecks.finished = false\nexpect.min_leaders = 1"))
	if err != nil {
		t.Fatal(err)
	}
	if file, known := seen[s.Digest()]; !known || file != "" {
		t.Error("what is no part of the world changes the digest")
	}
}
