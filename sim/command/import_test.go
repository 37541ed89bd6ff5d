package command

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/operating/importer"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/scenario"
)

// An importCase is a configuration and the scenario values that it should produce.
type importCase struct {
	name, file, version string
	servers             string
	raft                string
}

const hashicorpKeys = `timers = "hashicorp", snapshot_chunk = 4_194_304, retained_max = 1,
	reads = "lease", batch_max = 64, inflight_max = 2, trailing_entries = 10_240, `

const etcdKeys = pdKeys + `join_as = "voter", `

const pdKeys = `timers = "etcd", snapshot_chunk = 4_194_304,
	reads = "read_index", trailing_entries = 5_000, inflight_max = 512, inflight_bytes = 536_870_912,
	`

var importCases = []importCase{
	{"etcd 3.6", "etcd --initial-cluster a=http://a:2380,b=http://b:2380,c=http://c:2380", "3.6", "3",
		etcdKeys + `heartbeat = "100ms", election_timeout = "900ms..1900ms", snapshot_every = 100`},
	{"etcd 3.4", "ETCD_HEARTBEAT_INTERVAL=300\nETCD_ELECTION_TIMEOUT='2000'", "v3.4.9", "3",
		etcdKeys + `heartbeat = "300ms", election_timeout = "1500ms..3300ms",
			snapshot_every = 100_000, pre_vote = false`},
	{"etcd 3.4 with pre-vote", "etcd --pre-vote --name a", "3.4", "3",
		etcdKeys + `heartbeat = "100ms", election_timeout = "900ms..1900ms", snapshot_every = 100_000`},
	{"two addresses", "etcd --initial-cluster=a=http://1:1,a=http://2:1,b=http://3:1,c=http://4:1", "", "3",
		etcdKeys + `heartbeat = "100ms", election_timeout = "900ms..1900ms", snapshot_every = 100`},
	{"Consul", "server = true\nbootstrap_expect = 3\nperformance { raft_multiplier = 2 }", "", "3",
		hashicorpKeys + `heartbeat = "300ms", election_timeout = "2s..4s",
			snapshot_every = 16_384`},
	{"Consul in JSON", `{"node_name": "c1", "bootstrap_expect": 5, "raft_prevote_disabled": true}`, "", "5",
		hashicorpKeys + `heartbeat = "750ms", election_timeout = "5s..10s",
			snapshot_every = 16_384, pre_vote = false`},
	{"Nomad", "server {\n  enabled = true\n  bootstrap_expect = 3\n}", "1.8", "3",
		hashicorpKeys + `heartbeat = "150ms", election_timeout = "1s..2s",
			snapshot_every = 8_192, pre_vote = false`},
	{"Vault", `storage "raft" {
			retry_join { leader_api_addr = "https://10.0.0.2:8200" }
			retry_join { leader_api_addr = "https://10.0.0.3:8200" }
		}
		api_addr = "https://10.0.0.1:8200"`, "", "3",
		hashicorpKeys + `heartbeat = "750ms", election_timeout = "5s..10s",
			snapshot_every = 8_192`},
	{"rqlite", "rqlited -node-id 1 -raft-addr h1:4002 -bootstrap-expect 3 -join h1:4002,h2:4002,h3:4002 data", "", "3",
		hashicorpKeys + `heartbeat = "150ms", election_timeout = "1s..2s",
			snapshot_every = 8_192`},
	{"Kafka", "process.roles=controller\ncontroller.quorum.voters=1@k1:9093,2@k2:9093,3@k3:9093", "3.8", "3",
		`heartbeat = "500ms", election_timeout = "2s..2500ms", candidate_timeout = "1s..3s",
			pre_vote = false, snapshot_every = "off"`},
	{"TiKV", "[raftstore]\nraft-base-tick-interval = \"1s\"\nraft-election-timeout-ticks = 10", "", "3",
		`heartbeat = "2s", election_timeout = "9s..19s", reads = "lease", inflight_max = 256,
			snapshot_every = 196_608, trailing_entries = 98_304, deposed_leader = "holds"`},
	{"PD", "initial-cluster = \"pd1=http://a:1,pd2=http://b:1,pd3=http://c:1\"\ntick-interval = \"500ms\"", "", "3",
		pdKeys + `heartbeat = "500ms", election_timeout = "2500ms..5500ms", snapshot_every = 100_000`},
	{"CockroachDB", "COCKROACH_RAFT_ELECTION_TIMEOUT_TICKS=4 cockroach start --join=a,b,c", "", "3",
		`heartbeat = "1s", election_timeout = "1500ms..3500ms", reads = "lease", inflight_max = 128`},
	{"RabbitMQ", "cluster_formation.classic_config.nodes.1 = rabbit@a", "", "3",
		`election_timeout = "101ms..600ms", candidate_timeout = "1s..2s", batch_max = 16`},
	{"NATS", `cluster { name: c, routes: ["nats://a:6222", "nats://b:6222"] }`, "", "3",
		`heartbeat = "1s", election_timeout = "4s..9s", pre_vote = false, batch_max = 512, snapshot_every = 65_536`},
	{"Redpanda", "redpanda: {seed_servers: [{host: {address: a, port: 33145}}]}", "", "3",
		`heartbeat = "150ms", election_timeout = "1500ms..3375ms", candidate_timeout = "1500ms..2250ms"`},
	{"MongoDB", `rs.initiate({members: [{host: "a"}, {host: "b", priority: 2}, {host: "c", arbiterOnly: true}]})`, "",
		"3",
		`heartbeat = "2s", election_timeout = "10s..11500ms", snapshot_every = "off"`},
	{"MongoDB, members without a vote", `rs.initiate({members: [{_id: 0, votes: 0, priority: 0, host: "a"},
			{_id: 1, host: "b"}, {_id: 2, host: "c"}, {_id: 3, priority: 0, host: "d", votes: 0}]})`, "", "4",
		`heartbeat = "2s", election_timeout = "10s..11500ms", snapshot_every = "off", first_leader = "n2"`},
	{"Consul, a read replica", "node_name = \"c4\"\nread_replica = true\nbootstrap_expect = 3", "", "4",
		hashicorpKeys + `heartbeat = "750ms", election_timeout = "5s..10s",
			snapshot_every = 16_384, first_leader = "n2"`},
	{"ScyllaDB", "seed_provider: [{class_name: org.apache.cassandra.locator.SimpleSeedProvider}]", "", "3",
		`heartbeat = "100ms", election_timeout = "1100ms..2s", snapshot_every = 1_024, trailing_entries = 200`},
}

// imported returns the scenario for a configuration.
func imported(t *testing.T, file, version string, set ...scenario.Assignment) *scenario.Scenario {
	t.Helper()
	c, err := importer.Read([]importer.File{{Name: "file", Data: []byte(file)}}, "", version)
	if err != nil {
		t.Fatal(err)
	}
	s, err := scenario.Parse("imported.toml", c.Scenario(set))
	if err != nil {
		t.Fatalf("%v\n%s", err, c.Scenario(set))
	}
	return s
}

// TestImport checks that each system's configuration produces the expected scenario, and that its
// runs pass.
func TestImport(t *testing.T) {
	for _, test := range importCases {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			got := imported(t, test.file, test.version)
			text := "num_nodes = " + test.servers + "\nraft = {" + test.raft + "}\n"
			isEtcd := strings.HasPrefix(test.raft, pdKeys)
			if isEtcd {
				text += "storage = {fsync_blocks = true, group_commit = true}"
			}
			if got.Cluster.UnmodeledStalls == isEtcd {
				t.Errorf("got unmodeled_stalls = %v", isEtcd)
			}
			want, err := scenario.Parse("want.toml", []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			g := &got.Cluster
			w := &want.Cluster
			if g.Servers != w.Servers || !reflect.DeepEqual(g.Server, w.Server) {
				t.Errorf("%d servers with %+v\nwant %d with %+v", g.Servers, g.Server, w.Servers, w.Server)
			}
			for seed := range uint64(deeptest.Of(3, 30)) {
				if r := new(lab.Lab).Run(got, seed+1, nil); r.Status != lab.Pass {
					t.Errorf("seed %d: %v %v", seed+1, r.Status, r.Violation)
				}
			}
		})
	}
}

// TestImportProcedures checks which configurations enable graceful shutdown and strict
// reconfiguration checking.
func TestImportProcedures(t *testing.T) {
	for file, want := range map[string][2]bool{
		"etcd --name a": {true, true},
		"etcd --name a --strict-reconfig-check=false": {true, false},
		"server = true\nbootstrap_expect = 3":         {false, false},
		"server = true\nleave_on_terminate = true":    {true, false},
		`storage "raft" { path = "/d" }`:              {true, false},
	} {
		c := imported(t, file, "").Cluster
		if got := [2]bool{c.GracefulShutdown, c.StrictReconfig}; got != want {
			t.Errorf("%q: graceful_shutdown and strict_reconfig_check are %v, want %v", file, got, want)
		}
	}
}

// TestImportFiles checks that the sample files in testdata/import are read correctly.
func TestImportFiles(t *testing.T) {
	for name, want := range map[string]string{
		"etcd.yaml":         "3 servers, 1.8s to 3.8s, pre-vote true",
		"etcd.service":      "5 servers, 450ms to 950ms, pre-vote true",
		"pod.yaml":          "3 servers, 2.9s to 5.9s, pre-vote true",
		"compose.yaml":      "3 servers, 900ms to 1.9s, pre-vote false",
		"consul.hcl":        "5 servers, 1s to 2s, pre-vote true",
		"server.properties": "3 servers, 3s to 3.5s, pre-vote true",
	} {
		data, err := os.ReadFile(filepath.Join("../../testdata/import", name))
		if err != nil {
			t.Fatal(err)
		}
		c := &imported(t, string(data), "").Cluster
		low, high := c.Server.ElectionTimeout.Bounds()
		got := fmt.Sprintf("%d servers, %v to %v, pre-vote %v", c.Servers, time.Duration(low), time.Duration(high),
			c.Server.Raft.PreVote)
		if got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}

// TestImportSet checks that writing an assignment into the imported scenario is equivalent to
// applying it afterward.
func TestImportSet(t *testing.T) {
	for _, set := range []string{
		"num_nodes=7", "raft.reads=log", "raft.batch_max=3", "network.latency=2ms..4ms", "network.loss=0.1",
		"nemesis={}", "storage.fsync=5ms", "expect.min_leaders=2", "workload.retry=1s", "fault=[]", "study={}",
		"duration=90s",
	} {
		a, err := scenario.ParseAssignment(set, "-set")
		if err != nil {
			t.Fatal(err)
		}
		const file = "etcd --name a"
		c, err := importer.Read([]importer.File{{Name: "file", Data: []byte(file)}}, "", "")
		if err != nil {
			t.Fatal(err)
		}
		in := scenario.Input{Name: "etcd.toml", Data: c.Scenario(nil), Set: []scenario.Assignment{a}}
		want, err := scenario.Read(in)
		if err != nil {
			t.Fatal(err)
		}
		if imported(t, file, "", a).Digest() != want.Digest() {
			t.Errorf("%s gives a different scenario when it is applied afterward", set)
		}
	}
}

// TestImport_SuggestsSelectingTemplates checks the advice for a file that exceeds the limit.
func TestImport_SuggestsSelectingTemplates(t *testing.T) {
	run := inFolder(t)
	const server = "---\n# Source: consul/templates/server.yaml\napiVersion: v1\nkind: Pod\n" +
		"spec: {containers: [{image: consul, args: [agent, -server, -bootstrap-expect=1]}]}\n"
	padding := strings.Repeat("# a comment\n", importer.MaxFileBytes/10)
	for _, test := range []struct {
		name, text string
		code       int
		suggests   bool
	}{
		{"chart.yaml", server + padding, exitInvalid, true},
		{"selected.yaml", server, exitPass, false},
	} {
		writeFile(t, test.name, test.text)
		code, _, stderr := run("import " + test.name)
		stderr = strings.Join(strings.Fields(stderr), " ")
		if code != test.code || strings.Contains(stderr, "helm template -s") != test.suggests ||
			strings.Contains(stderr, test.name+" is larger than 1 MiB") != (code == exitInvalid) {
			t.Errorf("%s: got exit code %d and %q, want %d; want the advice: %v", test.name, code, stderr,
				test.code, test.suggests)
		}
	}
}

// TestImport_FindsScriptInMountedDirectory searches a real directory that also has unusable files.
func TestImport_FindsScriptInMountedDirectory(t *testing.T) {
	run := inFolder(t)
	if err := os.Mkdir("scripts", 0o777); err != nil {
		t.Fatal(err)
	}
	writeFile(t, "compose.yaml", "services: {a: {image: mongo, command: --replSet a, volumes: [./scripts:/s]}}")
	writeFile(t, "scripts/rs.js", `rs.initiate({members: [{host: "a"}], settings: {electionTimeoutMillis: 5000}})`)
	writeFile(t, "scripts/seed.js", strings.Repeat("db.a.insertOne({})\n", importer.MaxFileBytes/10))
	writeFile(t, "scripts/installer.sh", "#!/bin/sh\n\x00")
	code, stdout, stderr := run("import compose.yaml")
	if code != exitPass || !strings.Contains(stdout, `election_timeout = "5s..5.75s"`) ||
		strings.Contains(stdout, "seed.js") || strings.Contains(stdout, "installer.sh") {
		t.Errorf("got exit code %d, want the timeout of rs.js and no other script:\n%s%s", code, stdout, stderr)
	}
}
