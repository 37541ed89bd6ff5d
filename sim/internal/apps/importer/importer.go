// Package importer reads the settings of real clusters, and writes the scenario that they become.
//
// Start reading at [Read]:
//
//	words.go       a file taken apart, whatever its notation
//	entries.go     the settings in it, each with its line
//	conversion.go  looks settings up, and writes down what they become
//	etcd.go        what becomes of those of etcd; hashicorp.go and others.go have other systems
//	members.go     the members of MongoDB, and servers without a vote
//	servers.go     servers whose files have different election timeouts
//	file.go        the scenario: the cluster, a load, and a crash of its leader
package importer

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// system is a program whose settings can be read.
type system struct {
	name, title string // in arguments, and in sentences
	marks       string // a pattern for settings that only its files have
	convert     func(c *conversion)
	// The setting that is the election timeout, and values of it to compare.
	timer, tries string
	// Settings that are like nothing in scenarios, and matter.
	without string
}

var systems = []system{
	{"kafka", "Kafka", `controller[._]quorum|process[._]roles`, kafka,
		"controller.quorum.fetch.timeout.ms", "1000 2000 4000",
		"metadata.log.max.record.bytes.between.snapshots metadata.log.max.snapshot.interval.ms"},
	{"tikv", "TiKV", `raftstore|raft-base-tick|tikv-server`, tikv,
		"raft-election-timeout-ticks", "5 10 20",
		"hibernate-regions raft-store-max-leader-lease raft-max-size-per-msg raft-entry-max-size"},
	{"pd", "PD", `^tick-interval|election-interval|enable-prevote|^\[replication|pd-server`, pd,
		"election-interval", "3s 6s", ""},
	{"cockroachdb", "CockroachDB", `cockroach_raft|cockroach start`, cockroach,
		"COCKROACH_RAFT_ELECTION_TIMEOUT_TICKS", "3 4 8", ""},
	{"redpanda", "Redpanda", `raft_heartbeat_interval_ms|^redpanda:`, redpanda,
		"election_timeout_ms", "750 1500 3000", ""},
	{"rabbitmq", "RabbitMQ", `quorum_queue|classic_config`, rabbitmq, "", "", ""},
	{"nats", "NATS", `^jetstream|routes.*nats`, nats, "", "", ""},
	{"mongodb", "MongoDB", `electionTimeoutMillis|rs\.initiate|replSet`, mongodb,
		"electionTimeoutMillis", "5000 10000", ""},
	{"scylladb", "ScyllaDB", `seed_provider`, scylla, "", "", ""},
	{"rqlite", "rqlite", `rqlited|-raft-addr`, rqlite, "raft-heartbeat-timeout", "500ms 1s",
		"raft-snap-int"},
	{"vault", "Vault", `^\s*storage "|storage"?[ :{]+"?raft|leader_api_addr|performance_multiplier`,
		vault, "performance_multiplier", "1 2 5 10", "snapshot_interval max_entry_size"},
	{"nomad", "Nomad", `server_join|^\s*server"?[ :]*\{`, nomad, "raft_multiplier", "1 2 5",
		"raft_snapshot_interval"},
	{"consul", "Consul", `node_name|performance"?[ :={]|raft_prevote_disabled`, consul,
		"raft_multiplier", "1 2 5 10", "raft_snapshot_interval kv_max_value_size"},
	{"etcd", "etcd", `etcd_|initial-cluster|heartbeat-interval`, etcd, "election-timeout",
		"500 1000 2000 5000", "max-request-bytes max-learners initial-election-tick-advance"},
}

// named is a pattern for the name of the system.
func (s *system) named() string { return `\b` + s.name + `(?:\b|[0-9_])` }

// Names returns the names of all systems whose settings can be read.
func Names() (names []string) {
	for i := range systems {
		names = append(names, systems[i].name)
	}
	slices.Sort(names)
	return names
}

// File is what a user has.
type File struct {
	Name string
	Data []byte
}

// Cluster is what the settings say of a cluster.
type Cluster struct {
	conversion
	// Outage is for how long nobody is answered when the leader crashes, 0 if that is until the
	// server is back.
	Outage vtime.Duration
}

// Name returns the name of the system.
func (c *Cluster) Name() string { return c.name }

// question is what no file says, with the flag that answers it. Until then that is assumed.
type question struct{ flag, about string }

// Read reads settings, which can be in several files. System and version are "" if the user does
// not say them. A [toml.Error] has each setting with which the system would not start.
func Read(files []File, system, version string) (*Cluster, error) {
	c := conversion{files: files, version: strings.TrimPrefix(version, "v")}
	if version != "" && !regexp.MustCompile(`^[0-9]+(\.[0-9]+)*$`).MatchString(c.version) {
		return nil, fmt.Errorf("-version %s, want numbers such as 3.5", text.Word(version))
	}
	names := ""
	for i, file := range files {
		if text.IsBinary(file.Data) {
			return nil, fmt.Errorf("%s is no text", text.Word(file.Name))
		}
		data := withoutComments(text.OfFile(file.Data))
		if line := unclosed(data); line > 0 {
			c.refuse(value{entry: &entry{file: i, line: line}, subject: "{"},
				"want the } that closes it: is the file whole?")
		}
		for _, e := range entriesOf(data) {
			e.file = i
			c.entries = append(c.entries, e)
		}
		c.text += data + "\n"
		names += file.Name + "\n" + text.OfFile(file.Data) + "\n"
	}
	expand(c.entries)
	if len(c.entries) == 0 {
		return nil, fmt.Errorf("%s has no settings", text.Word(files[0].Name))
	}
	if err := c.recognise(names, system); err != nil {
		return nil, err
	}
	if c.convert(&c); len(c.refusals) == 0 {
		c.ownTimeouts()
	}
	if len(c.refusals) > 0 {
		return nil, &toml.Error{Mistakes: c.refusals}
	}
	return &Cluster{conversion: c}, nil
}

// says returns the first match of a pattern in the settings, and its groups, nil if there is none.
func (c *conversion) says(pattern string) []string { return match(pattern, c.text) }

func match(pattern, text string) []string {
	return regexp.MustCompile(`(?im)` + pattern).FindStringSubmatch(text)
}

// recognise finds out which system the files are of: the one that the user names, else one whose
// settings are there, else one whose name is, at last in a comment or the name of a file. The
// version can be that of an image.
func (c *conversion) recognise(names, name string) error {
	for _, is := range []func(s system) bool{
		func(s system) bool { return s.name == name },
		func(s system) bool { return name == "" && c.says(s.marks) != nil },
		func(s system) bool { return name == "" && c.says(s.named()) != nil },
		func(s system) bool { return name == "" && match(s.named(), names) != nil },
	} {
		if i := slices.IndexFunc(systems, is); i >= 0 {
			c.system = systems[i]
			said := c.says(`(?:^|[/\s"'])` + c.name + `:(?:\S*` + c.name + `-)?v?([0-9]+\.[0-9]+)`)
			if said != nil && c.version == "" {
				c.version = said[1]
			}
			return nil
		}
	}
	if name != "" {
		return fmt.Errorf("there is no system %q%s, want one of %s", name,
			text.DidYouMean(name, Names()), strings.Join(Names(), ", "))
	}
	return fmt.Errorf("nothing in %s says which system it is of, want -system and one of %s",
		text.Word(c.files[0].Name), strings.Join(Names(), ", "))
}
