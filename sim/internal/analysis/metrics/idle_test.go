package metrics

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// TestDowntime checks that downtime excludes the time in which the leader has no request. The
// outage in each case lasts from 100ms to 900ms.
func TestDowntime(t *testing.T) {
	request := func(when int, kind record.Kind, client uint32, server raft.ServerID) record.Record {
		return at(when, record.Record{Kind: kind, Client: client, Operation: 1, Server: server, Action: record.Get})
	}
	respond := func(when int, client uint32, server raft.ServerID) record.Record {
		r := request(when, record.Returned, client, server)
		r.Outcome = record.OK
		return r
	}
	crash := at(110, newRecord(record.Crashed, 1, 0))
	leads := at(300, newRecord(record.BecameLeader, 2, 2))
	for _, test := range []struct {
		name    string
		records []record.Record
		want    vtime.Duration
	}{
		{"a client waits for a silent server", []record.Record{request(100, record.Invoked, 1, 1), crash, leads,
			request(800, record.Retried, 1, 2), respond(900, 1, 2)}, 300 * ms},
		{"another asks the new leader, in vain", []record.Record{request(100, record.Invoked, 1, 1), crash, leads,
			request(350, record.Invoked, 2, 2), request(500, record.Missed, 2, 2), request(800, record.Retried, 1, 2),
			respond(900, 1, 2)}, 750 * ms},
		{"it has the request before it leads", []record.Record{request(100, record.Invoked, 1, 2), crash, leads,
			respond(900, 1, 2)}, 800 * ms},
		{"it has refused it before", []record.Record{request(100, record.Invoked, 1, 2),
			request(120, record.Refused, 1, 2), crash, leads, request(800, record.Retried, 1, 2),
			respond(900, 1, 2)}, 300 * ms},
		{"the old leader is slow", []record.Record{request(100, record.Invoked, 1, 1),
			request(500, record.Retried, 1, 1), respond(900, 1, 1)}, 800 * ms},
		{"it leads again, but has forgotten", []record.Record{request(100, record.Invoked, 1, 1), crash,
			at(200, newRecord(record.Restarted, 1, 1)), at(300, newRecord(record.BecameLeader, 1, 2)),
			request(800, record.Retried, 1, 1), respond(900, 1, 1)}, 300 * ms},
		{"the client gives up, and asks the new leader later", []record.Record{request(100, record.Invoked, 1, 1),
			crash, leads, request(900, record.Returned, 1, 1), request(950, record.Invoked, 2, 2),
			respond(960, 2, 2)}, 200 * ms},
		{"nobody asks it at all", []record.Record{request(100, record.Invoked, 1, 1), crash, leads}, 200 * ms},
	} {
		var m Meter
		start(&m)
		first := at(10, newRecord(record.BecameLeader, 1, 1))
		m.Observe(&first)
		for i := range test.records {
			m.Observe(&test.records[i])
		}
		outage := slices.Values([][]vtime.Span{{{From: vtime.Time(100 * ms), To: vtime.Time(900 * ms)}}})
		if got := m.Numbers(vtime.Time(1000*ms), outage).Downtime; got != test.want {
			t.Errorf("%s: %v, want %v", test.name, got, test.want)
		}
	}
}
