package scenario

import (
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/scenarios"
	"raftkv/sim/guest"
	"raftkv/sim/internal/names/claims"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
)

func init() {
	guest.Register(guest.Protocol{Name: "plain"})
	guest.Register(guest.Protocol{
		Name: "whole", Whole: &claims.Server{Servers: 3, ElectionTimeout: 300 * vtime.Millisecond},
		Boot: func(*guest.Start, guest.Host) guest.BlackBox { return nil },
	})
	guest.Register(guest.Protocol{Name: "ticking", Heartbeats: 2})
	guest.Register(guest.Protocol{Name: "misspelt", Follows: []string{"prevote"}})
	guest.Register(guest.Protocol{Name: "mischecked", Unchecked: map[string]string{"vote_uptodate": "", "a": ""}})
	guest.Register(guest.Protocol{Name: "threaded", Threads: true})
	guest.Register(guest.Protocol{Name: "pointed", Threads: true, Follows: []string{"stall"}})
	guest.Register(guest.Protocol{Name: "reader", Follows: []string{"read_index", "pre_vote", "add_node"}})
}

// TestAScenarioFitsItsGuest checks that an unsupported feature is disabled if the scenario omits or
// randomizes it.
func TestAScenarioFitsItsGuest(t *testing.T) {
	s, err := Parse("f.toml", []byte(`
protocol = "plain"
[raft]
reads = "random"
pre_vote = "random"
snapshot_every = {min = 5, max = 50}
batch_max = 64
[nemesis]
kinds = {crash = 1, transfer_leader = 1}
`))
	if err != nil {
		t.Fatal(err)
	}
	c := &s.Cluster
	if o := c.Server.Raft; o.PreVote || o.CheckQuorum || c.Server.SnapshotEvery != 0 {
		t.Errorf("a plain protocol has %+v, and a snapshot every %d entries", o, c.Server.SnapshotEvery)
	}
	for seed := range uint64(50) {
		if own := c.Of(seed); own.Server.Reads != 0 || own.Server.Raft.PreVote || own.Server.SnapshotEvery != 0 {
			t.Fatalf("seed %d draws %+v", seed, own.Server)
		}
	}
	if c.Nemesis.Kinds[record.TransferLeader] != 0 || c.Nemesis.Kinds[record.Crash] == 0 {
		t.Errorf("the nemesis draws %v", c.Nemesis.Kinds)
	}
	again, err := Parse("again.toml", s.TOML())
	if err != nil || string(again.TOML()) != string(s.TOML()) {
		t.Errorf("written and read again it is another one: %v", err)
	}
}

func TestWhatAGuestLacksIsRefused(t *testing.T) {
	const addNode = "[[fault]]\nat = \"1s\"\ndo = \"add_node\""
	for _, test := range []struct{ text, at, mentions string }{
		{`protocol = "plan"`, "f.toml:1:12", `protocol "plan" "reader" "plain"`},
		{`protocol = "etcd"`, "f.toml:1:12", "sim/guest/etcd"},
		{`protocol = "etcd-lease"`, "f.toml:1:12", "etcd-lease sim/guest/etcd"},
		{`protocol = "misspelt"`, "f.toml:1:12", `Follows "prevote" "pre_vote"`},
		{`protocol = "mischecked"`, "f.toml:1:12", `Unchecked "a"`},
		{"protocol = \"plain\"\nraft.pre_vote = true", "f.toml:2:17", "pre_vote false plain"},
		{"protocol = \"reader\"\nraft.pre_vote = true", "", ""},
		{"protocol = \"ticking\"\nraft.heartbeat = \"75ms\"", "", ""},
		{"protocol = \"ticking\"\nraft.heartbeat = \"76ms\"", "f.toml:2:18", "heartbeat 2 ticking"},
		{"protocol = \"plain\"\nraft.heartbeat = \"76ms\"", "", ""},
		{"protocol = \"plain\"\nraft.reads = \"read_index\"", "f.toml:2:14", `reads "log" plain`},
		{"protocol = \"reader\"\nraft.reads = \"lease\"", "f.toml:2:14", `reads "read_index" reader`},
		{"protocol = \"plain\"\n" + addNode, "f.toml:4:6", `"add_node" plain`},
		{"protocol = \"reader\"\n" + addNode, "", ""},
		{"guest.stalls = {}", "f.toml:1:16", "stalls"},
		{"guest.stalls = \"off\"", "", ""},
		{stall, "f.toml:3:6", `"stall"`},
		{"protocol = \"threaded\"\n" + stall, "f.toml:4:6", "threaded raftkv/sim/guest/wasm/points"},
		{"protocol = \"pointed\"\n" + stall, "", ""},
		{"protocol = \"pointed\"\n" + strings.Replace(stall, ":593", "", 1), "f.toml:6:11", `at_line "raft.go"`},
	} {
		_, err := Parse("f.toml", []byte(test.text))
		if test.at != "" { // the settings that a guest implies can cause further errors
			err = &Error{Mistakes: mistakesOf(t, test.text, err)[:1]}
		}
		checkMistake(t, test.text, err, test.at, test.mentions)
	}
}

const stall = `[[fault]]
at = "1s"
do = "stall"
node = "n2"
at_line = "raft.go:593"
for = "300ms"
`

// TestStalls checks that stalls accepts the usual range syntax and partial tables, and survives a
// round trip.
func TestStalls(t *testing.T) {
	const ms = vtime.Millisecond
	for _, test := range []struct {
		text string
		want world.Stalls
	}{
		{`stalls = {every = 200, lasts = "1ms..2s"}`, world.Stalls{Every: 200, Least: ms, Most: 2000 * ms}},
		{`stalls = {lasts = {min = "1ms", max = "2ms"}}`, world.Stalls{Every: 1000, Least: ms, Most: 2 * ms}},
		{`stalls = {every = 7, lasts = "3ms"}`, world.Stalls{Every: 7, Least: 3 * ms, Most: 3 * ms}},
		{`stalls.every = 7`, world.Stalls{Every: 7, Least: 5 * ms, Most: 500 * ms}},
		{`stalls = "off"`, world.Stalls{}},
	} {
		s, err := Parse("f.toml", []byte("protocol = \"pointed\"\n[guest]\n"+test.text+"\n"+stall))
		if err != nil || s.Cluster.Stalls != test.want {
			t.Errorf("%s: %+v, %v", test.text, s.Cluster.Stalls, err)
			continue
		}
		again, err := Parse("f.toml", s.TOML())
		if err != nil || again.Cluster.Stalls != test.want || again.Cluster.Faults[0].Line != "raft.go:593" {
			t.Errorf("%s: read again it is %v\n%s", test.text, err, s.TOML())
		}
	}
}

// TestPlainProtocolsHavePlainScenarios checks that built-in scenarios that need no optional feature
// work with any protocol.
func TestPlainProtocolsHavePlainScenarios(t *testing.T) {
	for _, name := range []string{"default", "leader-crash", "partition", "flaky-network", "power-loss", "chaos"} {
		data, _ := scenarios.Read(name)
		set, _ := ParseAssignment("protocol=plain", "-set")
		s, err := Read(Input{Name: name, Data: data, Set: []Assignment{set}})
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if s.Cluster.FirstLeader > raft.ServerID(s.Cluster.Servers) {
			t.Errorf("%s: no such leader", name)
		}
	}
}
