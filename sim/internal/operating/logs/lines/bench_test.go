package lines

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// busy returns the log of a loaded etcd server: slow requests, compactions, snapshots, unreachable peers, and
// occasional elections.
func busy(size int) []byte {
	var b bytes.Buffer
	draw := rand.New(rand.NewPCG(1, 2))
	at := time.Date(2021, 2, 3, 4, 5, 6, 0, time.UTC)
	line := func(level, caller, rest string, args ...any) {
		at = at.Add(time.Duration(draw.IntN(int(time.Second))))
		fmt.Fprintf(&b, `{"level":%q,"ts":%q,"caller":%q,"msg":`, level,
			at.Format("2006-01-02T15:04:05.000000Z"), caller)
		fmt.Fprintf(&b, rest+"}\n", args...)
	}
	for term := 7; b.Len() < size; {
		switch n := draw.IntN(10000); {
		case n < 6000:
			line("warn", "etcdserver/util.go:166", `"apply request took too long","took":"%dms",`+
				`"expected-duration":"100ms","prefix":"read-only range ","request":"key:\"/registry/`+
				`pods/%d/\" range_end:\"/registry/pods0\" limit:500 ","response":"range_response_`+
				`count:%d size:%d"`, 100+draw.IntN(900), n, n%500, n*100)
		case n < 7500:
			line("info", "mvcc/kvstore_compaction.go:57", `"finished scheduled compaction",`+
				`"compact-revision":%d,"took":"%dms"`, n*1000, n%100)
		case n < 9000:
			line("info", "etcdserver/server.go:2025", `"saved snapshot","snapshot-index":%d`, n*1000)
		case n < 9990:
			line("warn", "rafthttp/probing_status.go:68", `"prober detected unhealthy status",`+
				`"round-tripper-name":"ROUND_TRIPPER_SNAPSHOT","remote-peer-id":"2b","rtt":"0s",`+
				`"error":"dial tcp 192.0.2.2:2380: connect: connection refused"`)
		default:
			term++
			line("info", "raft/raft.go:713", `"1a became candidate at term %d"`, term)
			line("info", "raft/raft.go:765", `"1a became leader at term %d"`, term)
		}
	}
	return b.Bytes()
}

// distinct returns a log in which every line is a different warning. The format has a timestamp and four words.
func distinct(size int, format string) []byte {
	var b bytes.Buffer
	draw := rand.New(rand.NewPCG(1, 2))
	word := func() []byte {
		w := make([]byte, 7)
		for i := range w {
			w[i] = byte('a' + draw.IntN(26))
		}
		return w
	}
	for at := time.Date(2021, 2, 3, 4, 5, 6, 0, time.UTC); b.Len() < size; at = at.Add(20 * time.Millisecond) {
		fmt.Fprintf(&b, format+"\n", at.Format("2006-01-02T15:04:05.000000Z"), word(), word(), word(), word())
	}
	return b.Bytes()
}

const distinctJSON = `{"level":"warn","ts":"%s","caller":"etcdserver/server.go:1",` +
	`"msg":"the %s failed to %s its %s","error":"%s is invalid"}`

// BenchmarkRead measures throughput. Reading 1 GB in 5 CPU seconds requires 200 MB/s.
func BenchmarkRead(b *testing.B) {
	const size = 16 << 20
	const text = `%s [WARN]  agent.server.raft: the %s failed to %s its %s: error="%s"`
	for _, test := range []struct {
		name string
		log  []byte
	}{
		{"busy", busy(size)},
		{"routine-text", distinct(size, "%s [INFO]  agent.server: member %s joined %s: partition=%s dc=%s")},
		{"routine-unleveled", distinct(size, "%s host1 etcd[812]: store.index: compact %s %s %s %s")},
		{"distinct-json", distinct(size, distinctJSON)},
		{"distinct-text", distinct(size, text)},
		{"distinct-journald", distinct(size, "Feb 03 04:05:06 host1 consul[812]: "+text)},
	} {
		b.Run(test.name, func(b *testing.B) {
			b.SetBytes(int64(len(test.log)))
			b.ReportAllocs()
			for b.Loop() {
				var r Reader
				if err := r.Read("n1.log", bytes.NewReader(test.log)); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
