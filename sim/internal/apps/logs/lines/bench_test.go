package lines

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// busy is a log of a server of etcd that has been under load for long: slow requests, compactions,
// snapshots, peers that do not answer, and now and then an election.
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

func BenchmarkRead(b *testing.B) {
	log := busy(64 << 20)
	b.SetBytes(int64(len(log)))
	b.ReportAllocs()
	for b.Loop() {
		var r Reader
		if err := r.Read("n1.log", bytes.NewReader(log)); err != nil {
			b.Fatal(err)
		}
	}
}
