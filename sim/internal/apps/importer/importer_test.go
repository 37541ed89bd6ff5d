package importer

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/text"
)

// notations are ways to write the same two settings, and what else stands there.
var notations = []string{
	"name: a\nheartbeat-interval: 70 # ms\n\"election-timeout\" : '900'\n",
	"\ufeffheartbeat-interval: 70\r\nelection-timeout: 900\r\n",
	"{\"heartbeat-interval\":70,\"election-timeout\":900}",
	"{\n  \"heartbeat-interval\": 70,\n  \"election-timeout\": 900\n}",
	"\"heartbeat-interval\": 70,\n\"election-timeout\": 900,\n",
	"etcd:\n  local:\n    extraArgs:\n      heartbeat-interval: \"70\"\n      election-timeout: \"900\"\n",
	"extraArgs:\n- name: heartbeat-interval\n  value: \"70\"\n- name: election-timeout\n  value: \"900\"\n",
	"etcd-arg:\n  - \"heartbeat-interval=70\"\n  - election-timeout=900\n",
	"etcd --heartbeat-interval 70 -election-timeout=900 &\n",
	"exec etcd \\\n\t--heartbeat-interval=70 \\\n\t--election-timeout '900'\n",
	"command: [etcd, --heartbeat-interval, '70', --election-timeout=900]",
	"command:\n- etcd\n- --heartbeat-interval\n- \"70\"\n- --election-timeout=900\nimage: x",
	"command: >-\n  etcd --heartbeat-interval 70\n  --election-timeout 900",
	"args: ['-c', 'etcd --heartbeat-interval=70 --election-timeout=900']",
	"sh -c \"etcd --name=\\\"x y\\\" --heartbeat-interval=70 --election-timeout=900\"",
	"ETCD_HEARTBEAT_INTERVAL=70\nETCD_ELECTION_TIMEOUT=\"900\"\n#ETCD_ELECTION_TIMEOUT=1",
	"export ETCD_HEARTBEAT_INTERVAL=70 ETCD_ELECTION_TIMEOUT=900; etcd",
	"ETCD_OPTS=\"--heartbeat-interval=70 --election-timeout=900\"\n",
	"Environment=ETCD_HEARTBEAT_INTERVAL=70 \"ETCD_ELECTION_TIMEOUT=900\"\n; Environment=ETCD_ELECTION_TIMEOUT=1",
	"environment:\n  ETCD_HEARTBEAT_INTERVAL: 70\n  ETCD_ELECTION_TIMEOUT: '900'",
	"environment:\n  - ETCD_HEARTBEAT_INTERVAL=70\n  - ETCD_ELECTION_TIMEOUT=900",
	"env:\n- name: ETCD_HEARTBEAT_INTERVAL\n  value: \"70\"\n- name: ETCD_ELECTION_TIMEOUT\n  value: '900'",
	"Env: {ETCD_HEARTBEAT_INTERVAL: 70, ETCD_ELECTION_TIMEOUT: 900}",
	"etcd_heartbeat_interval: 70\netcd_election_timeout: \"900\" # Ansible",
	"k3s server --etcd-arg=heartbeat-interval=70 --etcd-arg=election-timeout=900",
	"etcd –heartbeat-interval=70 —election-timeout 900",
	"# etcd's options, which aren't the defaults\netcd --heartbeat-interval=70 --election-timeout=900 # it's slow",
	"heartbeat-interval = 70 // ms\nelection-timeout= \"900\" /* two\nlines */",
	"BEAT=70\nARGS=\"--heartbeat-interval=$BEAT\"\netcd ${ARGS} --election-timeout=${WAIT:-900}",
	"Environment=WAIT=900\nExecStart=etcd --heartbeat-interval=70 --election-timeout=$(WAIT)",
	"name: \"a #1\"\ncommand: [etcd, \"--name=b # 2\", --heartbeat-interval, '70', --election-timeout=900]",
	"Env={ETCD_HEARTBEAT_INTERVAL:70,ETCD_ELECTION_TIMEOUT:900}",
	"ETCD_ELECTION_TIMEOUT=1 etcd --heartbeat-interval=5 --heartbeat-interval=70 --election-timeout=900",
}

func TestNotations(t *testing.T) {
	for _, file := range notations {
		c, err := Read([]File{{"file", []byte(file)}}, "etcd", "")
		if err != nil {
			t.Errorf("%v\n%s", err, file)
			continue
		}
		beat, wait := c.get("heartbeat-interval", millis, "1"), c.get("election-timeout", millis, "1")
		got := fmt.Sprint(beat.means, " ", wait.means)
		if got != "70ms 900ms" {
			t.Errorf("%s in\n%s", got, file)
		}
	}
}

// flags are those of etcd 3.4 to 3.6 that are most like the ones that count.
const flags = `data-dir wal-dir max-snapshots max-wals name initial-election-tick-advance quota-backend-bytes
	max-txn-ops
	backend-batch-interval grpc-keepalive-interval grpc-keepalive-timeout raft-read-timeout discovery-dial-timeout
	discovery-request-timeout discovery-proxy discovery-srv discovery-srv-name initial-advertise-peer-urls
	initial-cluster-state initial-cluster-token strict-reconfig-check auto-compaction-retention log-level log-outputs
	experimental-compaction-sleep-interval experimental-watch-progress-notify-interval warning-apply-duration`

// TestMisspelt: what etcd does not know is told, and nothing else is.
func TestMisspelt(t *testing.T) {
	file := strings.Join(strings.Fields(flags), ": 1\n") + ": 1\n"
	for _, test := range []struct{ wrong, meant string }{
		{"", ""}, {"heartbeat_interval", "heartbeat-interval"}, {"electionTimeout", "election-timeout"},
		{"election-timout", "election-timeout"}, {"initial-clusters", "initial-cluster"},
	} {
		c, err := Read([]File{{"etcd.yaml", []byte(file + test.wrong + ": 7\nelection-timeout: 1000")}}, "", "")
		if err != nil {
			t.Fatal(err)
		}
		// One of the flags has no counterpart in scenarios, which is always remarked on.
		remarks := slices.DeleteFunc(c.remarks(), func(remark string) bool {
			return mentions(remark, "initial-election-tick-advance")
		})
		switch {
		case test.wrong == "" && len(remarks) == 0:
		case test.wrong != "" && len(remarks) == 1 && mentions(remarks[0], test.wrong+" "+test.meant) &&
			containsWrapped(c.Notes(nil), remarks[0]):
			golden.Printf(t, "%s\n\t%s", test.wrong, remarks[0])
		default:
			t.Errorf("%+v: got the remarks %q", test, remarks)
		}
	}
}

// token matches a key, a value, a path, or a number, without the punctuation around it.
var token = regexp.MustCompile(`[\w/${}]+(?:[-.][\w/]+)*`)

// mentions reports whether message contains each of the space-separated tokens in data.
func mentions(message, data string) bool {
	tokens := token.FindAllString(message, -1)
	return !slices.ContainsFunc(strings.Fields(data), func(s string) bool { return !slices.Contains(tokens, s) })
}

// containsWrapped reports whether s contains part, however its lines are wrapped.
func containsWrapped(s, part string) bool {
	return strings.Contains(strings.Join(strings.Fields(s), " "), strings.Join(strings.Fields(part), " "))
}

// mustRead imports a single file named f.
func mustRead(t *testing.T, system, file string) *Cluster {
	t.Helper()
	c, err := Read([]File{{"f", []byte(file)}}, system, "")
	if err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	return c
}

// TestRefused checks that a configuration with which the system would not start is rejected, and that the error has
// the position, the setting, and the limits.
func TestRefused(t *testing.T) {
	for _, test := range []struct{ system, file, source, data string }{
		{"etcd", "heartbeat-interval: 300\nelection-timeout: 1000", "f:2", "election-timeout 1000 300ms"},
		{"etcd", "heartbeat-interval: 300", "f", "election-timeout 1000 300ms"},
		{"etcd", "election-timeout: 60000", "f:1", "election-timeout 60000 50s"},
		{"etcd", "\nheartbeat-interval: 100ms", "f:2", "heartbeat-interval 100ms"},
		{"etcd", "heartbeat-interval: '100, 200'", "f:1", "heartbeat-interval 100 200"},
		{"etcd", "--pre-vote=maybe", "f:1", "pre-vote maybe true false"},
		{"etcd", "--heartbeat-interval=${BEAT}", "f:1", "heartbeat-interval ${BEAT}"},
		{"etcd", "heartbeat-interval: {{ beat }}", "f:1", "heartbeat-interval {{ beat }}"},
		{"etcd", "EnvironmentFile=-/etc/beats\nx --heartbeat-interval=$BEAT", "f:2", "$BEAT /etc/beats"},
		{"etcd", "\n--config-file /a.yaml --name a", "f:2", "config-file /a.yaml"},
		{"", "storage \"consul\" { path = \"a\" }", "f", "storage consul"},
		{"", `{"storage": {"file": {}}, "api_addr": "vault"}`, "f", "storage file"},
		{"", "log.dirs=/kafka\nzookeeper.connect=a:1", "f:2", "zookeeper.connect process.roles"},
		{"", "node_name = \"a\"\nserver = false", "f", ""},
		{"nomad", "client {\n  server_join { retry_join = [\"a\"] }\n}", "f", ""},
		{"consul", "node_name = \"}\"\nperformance {\n  raft_mult", "f:2", "{ }"},
		{"consul", "raft_multiplier = 0", "f:1", "raft_multiplier 0 1 10"},
		{"vault", "performance_multiplier = 0", "f:1", "performance_multiplier 0 1"},
		{"rqlite", "-raft-election-timeout=500ms", "f:1", "raft-election-timeout 500ms raft-heartbeat-timeout"},
		{"tikv", "raft-heartbeat-ticks = 10", "f", "raft-election-timeout-ticks 10 raft-heartbeat-ticks"},
		{"tikv", "raft-max-inflight-msgs = 16385", "f:1", "raft-max-inflight-msgs 16385 1 16384"},
		{"tikv", "raft-base-tick-interval = 5", "f:1", "raft-base-tick-interval 5"},
	} {
		_, err := Read([]File{{"f", []byte(test.file)}}, test.system, "")
		var got *toml.Error
		if !errors.As(err, &got) || len(got.Mistakes) != 1 || got.Mistakes[0].Source != test.source ||
			!mentions(got.Mistakes[0].Text, test.data) {
			t.Errorf("%q: got %v, want one error at %s that mentions %s", test.file, err, test.source, test.data)
		}
		golden.Error(t, fmt.Sprintf("%q", test.file), err)
	}
}

// TestBlame checks that an error in the generated scenario names the imported setting on that line, if there is one.
func TestBlame(t *testing.T) {
	c := mustRead(t, "etcd", "initial-cluster: a=http://a,b=http://b,c=http://c\nheartbeat-interval: 70")
	for i, line := range strings.Split(string(c.Scenario(nil)), "\n") {
		mistakes := []toml.Mistake{{Source: "etcd.toml", Line: i + 1, Text: "invalid"}}
		err := c.Blame("etcd.toml", &toml.Error{Mistakes: mistakes})
		isHeartbeat := strings.HasPrefix(line, "heartbeat = ")
		if mistakes[0].Source != "f" || mentions(err.Error(), "heartbeat-interval 70 2") != isHeartbeat {
			t.Errorf("%q: got %v", line, err)
		}
		if isHeartbeat {
			golden.Error(t, line, err)
		}
	}
}

// TestSystems: systems and versions are known by their settings and images, not by what comments or paths say.
func TestSystems(t *testing.T) {
	for file, want := range map[string]string{
		"pd-server --initial-cluster=a=http://a:1":                       "PD",
		"# from cockroach to etcd 3.4\ninitial-cluster: a=http://a:1":    "etcd",
		"data-dir: /cockroach \ninitial-cluster: a=http://a:1":           "etcd",
		"image: strimzi/kafka:0.45.0-kafka-3.9.0":                        "Kafka 3.9",
		"image: quay.io/coreos/etcd:v3.4.27\nname: a":                    "etcd 3.4",
		"# the members of our MongoDB\n- {host: a}\n":                    "MongoDB",
		"storage \"raft\" { path = \"/consul\" }\nnode_name = \"vault\"": "Vault",
	} {
		c, err := Read([]File{{"f", []byte(file)}}, "", "")
		if err != nil || c.label() != want {
			t.Errorf("%v, want %s of\n%s", err, want, file)
		}
	}
}

// TestMembers: a server is counted once, and what no file says is asked.
func TestMembers(t *testing.T) {
	join := func(servers ...string) (file string) {
		for _, one := range servers {
			file += fmt.Sprintf("retry_join {\n leader_api_addr = %q\n}\n", one)
		}
		return file
	}
	for _, test := range []struct {
		system, file, servers string
		asks                  bool
	}{
		{"vault", join("a", "b", "c"), "3", false},
		{"vault", join("b", "c") + `api_addr = "a"`, "3", false},
		{"vault", join("a", "b", "c") + `api_addr = "b"`, "3", false},
		{"vault", join("a", "b", "c") + `api_addr = "10.0.0.2"`, "3", true},
		{"vault", join("b", "c"), "3", true},
		{"vault", `retry_join { auto_join = "provider=aws" }`, "3", true},
		{"consul", `retry_join = ["a", "b"]`, "3", true},
		{"consul", "bootstrap_expect = 5", "5", false},
		{"consul", "server:\n  replicas: 5\n", "5", false},
		{"consul", "server:\n  replicas: 5\nconnectInject:\n  replicas: 2", "5", true},
		{"consul", "server:\n  bootstrapExpect: 5\nconnectInject:\n  replicas: 2", "5", false},
		{"tikv", "pd:\n  replication.max-replicas: 5", "5", false},
		{"redpanda", "default_topic_replications: 5", "5", false},
		{"cockroachdb", "CONFIGURE ZONE USING num_replicas = 5;", "5", false},
		{"etcd", "initial-cluster: a=http://a", "1", true},
		{"etcd", "initial-cluster: a=http://a,b=http://b,\n  b=http://c,c=http://c", "3", false},
		{"etcd", "A=a\nALL=${A}=http://a,b=http://b,c=http://c\netcd --initial-cluster ${ALL}", "3", false},
		{"etcd", `sh -c "etcd --initial-cluster=\"a=http://a,b=http://b,c=http://c\""`, "3", false},
		{"etcd", "discovery-srv: example.com", "3", true},
		{"kafka", "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@a:1,1@b:1,2@c:1", "3", false},
	} {
		c, err := Read([]File{{"f", []byte(test.file)}}, test.system, "")
		if err != nil {
			t.Errorf("%s: %v", test.file, err)
			continue
		}
		asks := slices.Contains(strings.Fields(c.Notes(nil)), "num_nodes="+test.servers)
		if c.servers.Value != test.servers || asks != test.asks {
			t.Errorf("%s servers, asks: %v, want %s, %v in\n%s", c.servers.Value, asks, test.servers, test.asks,
				test.file)
		}
	}
}

// TestOrigins checks imported values, and that the comment on each cites the setting and every line that contributes.
func TestOrigins(t *testing.T) {
	number := regexp.MustCompile(`\d+`)
	for _, test := range []struct {
		system, file string
		key, value   string // in [raft]
		from         string // the imported setting
		numbers      string // its value and the line numbers, in any order
	}{
		{"etcd", "heartbeat-interval: 200\nelection-timeout: 2000",
			"election_timeout", `"1.8s..3.8s"`, "election-timeout", "2000 2 1"},
		{"etcd", "--heartbeat-interval=200 --election-timeout=2000",
			"election_timeout", `"1.8s..3.8s"`, "election-timeout", "2000 1"},
		{"tikv", "raft-base-tick-interval = \"2s\"\nraft-max-election-timeout-ticks = 15",
			"election_timeout", `"18s..28s"`, "raft-election-timeout-ticks", "10 2 1"},
		{"etcd", "WAIT=2000\nBEAT=9\netcd --election-timeout=$WAIT --initial-cluster \\\"a=b\\\"",
			"election_timeout", `"1.9s..3.9s"`, "election-timeout", "2000 1"},
		{"tikv", "raft-max-inflight-msgs = 16384", "inflight_max", "10000", "raft-max-inflight-msgs", "16384 1"},
		{"kafka", "controller.quorum.fetch.timeout.ms=500", "heartbeat", `"250ms"`, "", ""},
		{"kafka", "controller.quorum.fetch.timeout.ms=501", "heartbeat", `"500ms"`, "", ""},
		{"etcd", "pre-vote: no", "pre_vote", "false", "pre-vote", "1"},
	} {
		c := mustRead(t, test.system, test.file)
		s := c.raft[slices.IndexFunc(c.raft, func(s toml.Setting) bool { return s.Key == test.key })]
		got, want := number.FindAllString(s.Comment, -1), strings.Fields(test.numbers)
		slices.Sort(got)
		slices.Sort(want)
		if s.Value != test.value || !mentions(s.Comment, test.from) || !slices.Equal(got, want) {
			t.Errorf("got %+v, want %+v", s, test)
		}
		s.Table = ""
		line := toml.Explained([]toml.Setting{s})
		if file := c.File(c.Notes(nil), "", "", nil); !bytes.Contains(file, line) {
			t.Errorf("want %sin\n%s", line, file)
		}
		golden.Printf(t, "%q\n\t%s", test.file, line)
	}
}

// TestRemarks checks that the notes mention settings that conflict or that the scenario omits.
func TestRemarks(t *testing.T) {
	for _, test := range []struct{ system, file, data string }{
		{"etcd", "A:\n  ETCD_ELECTION_TIMEOUT=5000\nB:\n  ETCD_ELECTION_TIMEOUT=1000",
			"ETCD_ELECTION_TIMEOUT 5000 2 1000 4"},
		{"etcd", "ETCD_MAX_REQUEST_BYTES=1", "ETCD_MAX_REQUEST_BYTES"},
		{"tikv", "raftstore.hibernate-regions: false", "raftstore.hibernate-regions"},
		{"etcd", "ETCD_UNSAFE_NO_FSYNC=true", "ETCD_UNSAFE_NO_FSYNC true 1 storage.lie_sync"},
		{"etcd", "etcd --force-new-cluster", "force-new-cluster 1 lost-majority"},
		{"consul", `{"dns_config":{"allow_stale":true}}`, "allow_stale true 1 raft.reads"},
	} {
		c := mustRead(t, test.system, test.file)
		remarks := c.remarks()
		i := slices.IndexFunc(remarks, func(remark string) bool { return mentions(remark, test.data) })
		if i < 0 || !containsWrapped(c.Notes(nil), remarks[i]) {
			t.Errorf("%q: want a remark that mentions %s in\n%s", test.file, test.data, c.Notes(nil))
			continue
		}
		golden.Printf(t, "%q\n\t%s", test.file, remarks[i])
	}
}

// TestOwn: what is said of one member is that of its server, in whatever order it stands.
func TestOwn(t *testing.T) {
	for _, test := range []struct{ system, file, own string }{
		{"mongodb", `{_id: 0, host: "a"}, {_id: 1, host: "b", priority: 0, votes: 0}`, "n2 learner true"},
		{"mongodb", `{"host": "a"}, {"host": "b", "priority": NumberInt(1), "votes": NumberInt(0)}`, "n2 learner true"},
		{"mongodb", "- votes: 0\n  host: a\n- votes: 1\n  host: b", "n1 learner true"},
		{"mongodb", "- arbiterOnly: false\n  host: a\n- host: b\n- arbiterOnly: true\n  host: c", "n3 priority 0"},
		{"mongodb", `[{host: "a", priority: 200}, {priority: 500, host: "b"}, {host: "c"}]`,
			"n1 priority 2 n2 priority 3"},
		{"mongodb", `[{host: "a", tags: {dc: "x"}, priority: 1}, {host: "b", priority: 0.5}]`, "n1 priority 2"},
		{"mongodb", `[{host: "a", priority: 2}, {host: "b", priority: 2}]`, ""},
		{"mongodb", `rs.initiate({_id:"rs0",members:[{_id:0,host:"a:1"},{priority:0,votes:0,host:'b'},{_id:2,
			arbiterOnly:true,host:"c"}]})`, "n2 learner true n3 priority 0"},
		{"consul", "non_voting_server = true", "n1 learner true"},
		{"nomad", "server { non_voting_server = true }", "n1 learner true"},
		{"vault", `storage "raft" { retry_join_as_non_voter = "true" }`, "n1 learner true"},
		{"rqlite", "rqlited -raft-non-voter data", "n1 learner true"},
		{"rqlite", "rqlited -raft-non-voter=false data", ""},
	} {
		c, err := Read([]File{{"f", []byte(test.file)}}, test.system, "")
		if err != nil {
			t.Errorf("%s: %v", test.file, err)
			continue
		}
		own := ""
		for _, s := range c.raft {
			if s.Table == "[[server]]" {
				own += " " + s.Key + " " + s.Value
			}
		}
		if own = strings.NewReplacer("name ", "", `"`, "").Replace(own); strings.TrimSpace(own) != test.own {
			t.Errorf("%q, want %q of\n%s", own, test.own, test.file)
		}
	}
}

// TestOwnTimeouts: files are separated by | here. The last timeout is that of [raft].
func TestOwnTimeouts(t *testing.T) {
	const members = "initial-cluster: a=http://a,b=http://b,c=http://c\n"
	for _, test := range []struct{ system, files, own string }{
		{"etcd", members + "name: c\nelection-timeout: 5000|name: b|election-timeout: 2000\nname: a",
			`n2 900ms..1.9s n3 4.9s..9.9s`},
		{"etcd", members + "etcd --name b --election-timeout 5000\netcd --election-timeout 2000 --name a",
			"n2 4.9s..9.9s"},
		{"etcd", "election-timeout: 1000|election-timeout: 5000|election-timeout: 1000", "n2 4.9s..9.9s"},
		{"etcd", members + "name: a|name: b|election-timeout: 5000", ""},
		{"consul", "node_name = \"x\"\nraft_multiplier = 1|node_name = \"y\"\nraft_multiplier = 2", "n1 1s..2.5s"},
		{"consul", "node_name = \"x\"\nraft_multiplier = 1|raft_multiplier = 2", ""}, // one server's folder
		{"kafka", "controller.quorum.voters=7@a:1,8@b:1,9@c:1\nnode.id=9|" +
			"node.id=7\ncontroller.quorum.fetch.timeout.ms=900", "n3 2s..2.5s"},
	} {
		var files []File
		for file := range strings.SplitSeq(test.files, "|") {
			files = append(files, File{"f", []byte(file)})
		}
		c, err := Read(files, test.system, "")
		if err != nil {
			t.Fatal(err)
		}
		var own []string
		for _, s := range c.raft {
			if s.Table == "[[server]]" {
				own = append(own, strings.Trim(s.Value, `"`))
			}
		}
		if got := strings.Join(own, " "); got != test.own || got != "" && len(c.notes) > 0 {
			t.Errorf("%q with notes %q, want %q of\n%s", got, c.notes, test.own, test.files)
		}
	}
}

// TestFirstLines: they say where MongoDB does something else than the scenario when its leader crashes.
func TestFirstLines(t *testing.T) {
	const arbiter = `{host: "x", arbiterOnly: true}`
	for _, test := range []struct {
		others  string
		onlyOne bool // no other member may lead, so there is no mean outage
		caveat  bool
	}{
		{`{host: "b", priority: 0}, {host: "c", priority: 0}`, true, true},
		{`{host: "b"}, ` + arbiter, false, true},
		{`{host: "b"}, {host: "c"}, {host: "d"}, ` + arbiter, false, false},
		{`{host: "b"}, {host: "c", priority: 0}`, false, false},
	} {
		file := `{host: "a"}, ` + test.others
		c := mustRead(t, "mongodb", file)
		c.Outage = second
		summary, _, _ := strings.Cut(c.Notes(nil), "\n\n")
		if c.onlyOne != test.onlyOne || (c.caveat != "") != test.caveat || !containsWrapped(summary, c.caveat) ||
			containsWrapped(summary, text.Span(int64(c.Outage))) == test.onlyOne {
			t.Errorf("%+v: got onlyOne = %v and\n%s", test, c.onlyOne, summary)
		}
		golden.Printf(t, "%s\n\t%s", file, strings.ReplaceAll(summary, "\n", "\n\t"))
	}
}

func FuzzRead(f *testing.F) {
	for i, file := range notations {
		f.Add(file, i%len(systems))
	}
	f.Fuzz(func(t *testing.T, file string, system int) {
		c, err := Read([]File{{"f", []byte(file)}}, Names()[max(0, system)%len(systems)], "")
		if err == nil {
			c.File(c.Notes(nil), "", c.Next("sim", "f.toml"), nil)
		}
	})
}
