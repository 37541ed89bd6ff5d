package trial_test

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/record"
	"raftkv/sim/trial"
)

func TestClusterKeysHoldAnyBytes(t *testing.T) {
	var everyByte []byte
	for b := range 256 {
		everyByte = append(everyByte, byte(b))
	}
	keys := []string{
		"", `"`, `""`, `\`, "\n", "\x00", "\xff", "\ufffd", "ÿ", `a", value = "b`, string(everyByte),
		strings.Repeat("k", 1023), strings.Repeat("k", 1024), strings.Repeat("\xff", 1024),
	}
	c := threeServers(t)
	want := map[string]string{}
	for i, key := range keys {
		want[key] = strconv.Itoa(i) + "+"
		got := []record.Outcome{
			c.Put("c1", key, "put"), c.Delete("c1", key), c.Write("c1", key, "old"),
			c.CompareAndSet("c1", key, "old", strconv.Itoa(i)), c.Append("c1", key, "+"),
		}
		if slices.ContainsFunc(got, func(o record.Outcome) bool { return o != record.OK }) {
			t.Errorf("%.20q: the outcomes are %v", key, got)
		}
	}
	for _, key := range keys {
		if value, _ := c.Get("c2", key); value != want[key] {
			t.Errorf("%.20q has the value %q, want %q", key, value, want[key])
		}
	}
	if store := c.Server(c.Leader()).Store; !maps.Equal(store, want) {
		t.Errorf("the store is %.20q", store)
	}
}

func TestClusterStoreRejectsLongKeys(t *testing.T) {
	c := threeServers(t)
	for _, key := range []string{strings.Repeat("k", 1025), strings.Repeat("\xff", 2048)} {
		_, get := c.Get("c1", key)
		if cas := c.CompareAndSet("c1", key, "", "v"); get != record.Malformed || cas != record.Malformed {
			t.Errorf("a key of %d bytes gives %v and %v", len(key), get, cas)
		}
	}
}

func init() {
	getLongKey := func(protocol string, size int) func(*testing.T) {
		return func(t *testing.T) {
			c := threeServers(t, "protocol="+protocol)
			c.Get("c1", strings.Repeat("k", size-1)) // valid, and its parsed form must not be reused
			c.Get("c1", strings.Repeat("k", size))
		}
	}
	userClusters["long key"] = getLongKey("raft", 2049)
	userClusters["long key for a black box"] = getLongKey("blackbox.wasm", 1025)
}

func TestClusterRejectsInvalidKeys(t *testing.T) {
	for name, size := range map[string]string{"long key": "2049", "long key for a black box": "1025"} {
		dir := dirWith(t, "blackbox.wasm", read(t, "../guest/wasm/c/blackbox.wasm"))
		output, files := runUser(t, dir, name, false)
		expect(t, output, "... ("+size+" bytes)): ")
		if len(files) > 0 {
			t.Errorf("%s: saved %q", name, files)
		}
	}
}

// writeKeys makes 3,000 writes to the given number of keys, all of the same length.
func writeKeys(c *trial.Cluster, keys int) {
	for i := range 3000 {
		c.Write("c1", strconv.Itoa(1000+i%keys), "v")
	}
}

// BenchmarkClusterKeys compares the times.
func TestClusterDoesNotParseEachKey(t *testing.T) {
	cost := func(keys int) uint64 {
		c := threeServers(t)
		return allocations(func() { writeKeys(c, keys) })
	}
	if few, many := cost(2), cost(3000); many > 2*few {
		t.Errorf("writes to two keys allocate %d objects, but writes to 3,000 allocate %d", few, many)
	}
}
