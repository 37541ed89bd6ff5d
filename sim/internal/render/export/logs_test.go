package export_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/render/export"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// TestRealServers checks that exports of real servers' logs use the servers' names and the time of
// day. They must omit a message unless a log confirms that it arrived.
func TestRealServers(t *testing.T) {
	const ms = vtime.Time(vtime.Millisecond)
	vote := record.Record{Server: 1, Peer: 2, Term: 7, Message: raft.RequestVote, Number: 1}
	sent := vote
	delivered := vote
	unseen := vote
	sent.Kind, delivered.Kind, unseen.Kind = record.Sent, record.Delivered, record.Sent
	unseen.Peer = 3
	unseen.Number = 0
	records := []record.Record{
		{Kind: record.BecameCandidate, Server: 1, Term: 7}, sent, unseen, delivered,
		{Kind: record.Printed, Server: 2, Text: "a write to its disk takes 1.4 s"},
		{Kind: record.BecameLeader, Server: 1}, // a log line without a term
		{Kind: record.Finished, Text: "the logs end"},
	}
	for i := range records {
		records[i].Event, records[i].At = uint64(max(1, i-1)), vtime.Time(100*max(0, i-2))*ms
	}
	run := &export.Run{
		Name: "logs.jsonl",
		Header: trace.Header{Scenario: "logs of three servers", Seed: 987654, Nodes: 3, Origin: &record.Origin{
			Names: []string{"etcd-0", "etcd-1", "etcd-2"}, Exact: vtime.Millisecond,
			Began: time.Date(2026, 12, 21, 12, 0, 0, 587e6, time.UTC),
		}},
		Play: trace.FromRun(func(sink record.Sink) {
			for i := range records {
				sink(&records[i])
			}
		}),
	}
	message := vocabulary.Of("").Message(&delivered)
	for format, wants := range map[string][]string{
		"mermaid": {"participant n1 as etcd-0\n", "12:00:00.787 a write to its disk takes 1.4 s",
			"n1->>n2: " + message},
		"shiviz":   {`etcd-1 {"etcd-0":1,"etcd-1":1} 12:00:00.687 #2 `, message},
		"perfetto": {`"name":"etcd-0"`, `"at":"12:00:00.787"`, "logs of three servers"},
		"svg":      {">etcd-0<", ">logs of three servers<", ">12:00:00.8"},
	} {
		t.Run(format, func(t *testing.T) {
			text := write(t, format, run)
			for _, want := range wants {
				if !strings.Contains(text, want) {
					t.Errorf("no %q in\n%s", want, text)
				}
			}
			// An export of real logs must not show a seed, how the run ended, term 0, or an arrow
			// for an unconfirmed message.
			for _, unwanted := range []string{
				"987654", vocabulary.Ending(0), vocabulary.Of("").Sprintf("%v", raft.Term(0)), ">>n3", "-xn3",
			} {
				if strings.Contains(text, unwanted) {
					t.Errorf("unexpected %q in\n%s", unwanted, text)
				}
			}
			if format == "svg" {
				text = strings.Join(svgLabel.FindAllString(text, -1), "\n")
			}
			golden.Printf(t, "%s", text)
		})
	}
}

var svgLabel = regexp.MustCompile(`[^<>]+</(text|title)>`)
