package report

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/operating/logs/cluster"
)

// serverNames returns the names in the report on a log, except for placeholders and those that a note qualifies.
func serverNames(t *testing.T, log string) (names []string) {
	in := readText(t, log)
	notes := New(in).Notes
	for _, s := range in.Cluster.Servers {
		qualifies := func(note Statement) bool { return strings.Contains(note.Text, `"`+s.Name+`"`) }
		if s.Name != cluster.Unnamed && s.Name != cluster.Unknown && !strings.HasPrefix(s.Name, "the server of") &&
			!slices.ContainsFunc(notes, qualifies) {
			names = append(names, s.Name)
		}
	}
	return names
}

// TestTruncatedLastLine cuts the last line of a log at every byte. No part of a name may pass for a whole one.
func TestTruncatedLastLine(t *testing.T) {
	const first, at = "2021/02/03 04:05:06 [WARN] raft: the teapot is empty\n", "2021/02/03 04:05:07 [INFO] "
	for message, want := range map[string][]string{
		"etcdserver: name = infra1":                                    {"infra1"},
		"etcdserver: published {Name:infra1 ClientURLs:[]}":            {"infra1"},
		"consul: New leader elected: node-12":                          {"node-12"},
		"raft: failed to contact: server-id=10.0.0.12:8300 time=1.5s":  {"10.0.0.12:8300"},
		"raft: failed to contact: server-id=[fd00::2]:8300 time=1.5s":  {"[fd00::2]:8300"},
		"rafthttp: lost the TCP streaming connection with peer 1a2b3c": {"1a2b3c"},
	} {
		if got := serverNames(t, first+at+message+"\n"+first); !slices.Equal(got, want) {
			t.Errorf("%q names %q, want %q", message, got, want)
		}
		for n := range len(message) {
			if got := serverNames(t, first+at+message[:n]+"\n"); got != nil && !slices.Equal(got, want) {
				t.Errorf("%q names %q, want %q or none", message[:n], got, want)
			}
		}
	}
}

// TestTruncatedFirstLine cuts the start of a log at every byte up to the end of the first name.
func TestTruncatedFirstLine(t *testing.T) {
	const id, rest = "1a2b3c4d5e6f7a8b", " became follower at term 8\n"
	for header, want := range map[string][]string{
		"2021-02-03 04:05:06.000 I | raft: ":                                 {id[:8]},
		"member-12 | 2021-02-03 04:05:06.000 I | raft: ":                     {id[:8], "member-12"},
		"Feb 03 04:05:06 host12 etcd[7]: 2021-02-03 04:05:06.000 I | raft: ": {id[:8], "host12"},
	} {
		line := header + id + rest
		for n := range len(header + id) {
			for _, name := range serverNames(t, line[n:]+line) {
				if !slices.Contains(want, name) {
					t.Errorf("%q names %q, want one of %q", line[n:], name, want)
				}
			}
		}
	}
}

func TestServerNames(t *testing.T) {
	const fatal = "2021-02-03 04:05:07.000 C | etcdmain: the flux capacitor is missing\n"
	const follower = "2021-02-03 04:05:06.000 I | raft: 1a became follower at term 8\n"
	for _, test := range []struct {
		name, log string
		want      []string
	}{
		{"a word before each timestamp", "At " + fatal + "At " + fatal, []string{cluster.Unnamed}},
		{"a module before each timestamp", "[tea-store] " + fatal, []string{cluster.Unnamed}},
		{"a word in a column", "alpha | " + fatal, []string{"alpha"}},
		{"the end of another line", follower + "10.0.0.7:2380 " + fatal, []string{"1a"}},
		{"a redacted host", "Feb 03 04:05:07 n1.[REDACTED] etcd[1]: " + fatal, []string{"n1.[REDACTED]"}},
		{"a remark without spaces", follower + "\n另一台机器\n" + fatal, []string{"1a", "the server of line 4"}},
		{"a one-word remark", follower + "\nLeader:\n" + fatal, []string{"1a", "the server of line 4"}},
		{"two code blocks", follower + "```\n\n```\n" + fatal, []string{"1a", "the server of line 5"}},
		{"a prefix on a line without a timestamp", "n1 | " + follower + "n2 | panic: out of tea\n" +
			"n2 | ==> Starting Consul agent...\n", []string{"n1", "n2"}},
		{"a prefix before JSON with a late timestamp", `
n1 vault {"@level":"info","@message":"entering leader state","@timestamp":"2021-02-03T04:05:06Z","leader":{}}
n2 vault {"@level":"info","@message":"entering follower state","@timestamp":"2021-02-03T04:05:06Z","follower":{}}
`, []string{"n1", "n2"}},
		{"a prefix before a level", "n1 [WARN] raft: no tea\nn2 [WARN] raft: no milk\n", []string{"n1", "n2"}},
		{"a process ID", "4711:N " + follower, []string{"1a"}},
		{"a list item", follower + "- n2\n" + fatal, []string{"1a", "n2"}},
		{"an ID with two addresses", `
n1 | 2021/02/03 04:05:06 [ERR] raft: Failed to AppendEntries to {Voter n2 10.0.0.2:1}: timeout
n1 | 2021/02/03 04:05:07 [ERR] raft: Failed to AppendEntries to {Voter n2 10.0.0.3:1}: timeout
`, []string{"n1", "n2"}},
		{"a failed start under another name", "2021-02-03 04:05:05.000 I | embed: name = n1\n" + follower +
			"2021-02-03 04:05:07.000 I | embed: name = n9\n" + fatal, []string{"n1"}},
		{"a gap", "...\n" + fatal, []string{cluster.Unknown}},
		{"only routine lines", "2021-02-03 04:05:06.000 I | mvcc: finished compaction\n", []string{cluster.Unnamed}},
		{"an address without a port", `
n1 | 2021/02/03 04:05:06 [ERR] raft: Failed to AppendEntries to {Voter n2 inbox-2}: timeout
n1 | 2021/02/03 04:05:07 [ERR] raft: Failed to heartbeat to inbox-2: timeout
`, []string{"n1", "inbox-2"}},
	} {
		var got []string
		for _, s := range readText(t, test.log).Cluster.Servers {
			got = append(got, s.Name)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got the servers %q, want %q", test.name, got, test.want)
		}
	}
}

// TestReportedLines checks lines that explain an incident although their level is low, hidden, or missing.
func TestReportedLines(t *testing.T) {
	for line, want := range map[string]string{
		"2021-02-03 04:05:06.000 E | rafthttp: failed to find member 2b in cluster 3c":          "error",
		`2021-02-03 04:05:06.000 I | embed: rejected connection from "n2" (tls: bad name)`:      "info",
		`Feb 3 2021 11:05:06 am | 2021-02-03 04:05:06.000 E \| etcdserver: the teapot is empty`: "error",
		"2021-02-03 04:05:06.000 I | mvcc: opening the database takes too long":                 "info",
		"2021/02/03 04:05:06 http: panic serving n2: out of tea":                                "unknown",
		"Feb 03 11:05:06 n1 etcd[1]: 2021/02/03 04:05:06 dial tcp n2: no route to host":         "unknown",
	} {
		got := New(readText(t, line+"\n")).Errors
		if len(got) != 1 || got[0].Level != want || !strings.Contains(got[0].First.Time, "T04:05:06") {
			t.Errorf("%q gives %+v, want one line of level %s at 04:05:06", line, got, want)
		}
	}
}

// TestIPv6Addresses checks that a bracketed address is read and printed whole, wherever a line has it.
func TestIPv6Addresses(t *testing.T) {
	for _, address := range []string{"[::]:8201", "[fd00::2]:8300", "[2001:db8::2]:8300", "[fe80::2%eth0]:8300"} {
		for _, message := range []string{
			`failed to heartbeat to: peer=ADDRESS error=EOF`,
			`failed to heartbeat to: peer="ADDRESS" error=EOF`,
			`["failed to heartbeat to"] [peer=ADDRESS] [error=EOF]`,
			`heartbeat timeout reached, starting election: last-leader-addr=ADDRESS last-leader-id=`,
			`entering leader state: leader="Node at ADDRESS [Leader]"`,
			`Failed to contact ADDRESS in 500ms`,
			`Failed to heartbeat to ADDRESS: EOF`,
			`Failed to AppendEntries to {Voter ADDRESS ADDRESS}: EOF`,
			`Heartbeat timeout from "ADDRESS" reached, starting election`,
			`Rejecting vote request from ADDRESS since we have a leader: ADDRESS`,
			`peer ADDRESS has newer term, stopping replication`,
		} {
			line := "2021-02-03T04:05:06Z [WARN] raft: " + strings.ReplaceAll(message, "ADDRESS", address) + "\n"
			if got := serverNames(t, line); !slices.Equal(got, []string{address}) {
				t.Errorf("%snames %q, want %q", line, got, address)
			}
		}
	}
}
