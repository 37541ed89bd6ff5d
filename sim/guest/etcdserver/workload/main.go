// Workload tests the guarantees of etcd's transactions, compaction, and watches until it receives
// SIGTERM or an interrupt. Each of its writes makes one event, and so must those of any other
// client. A watch of all keys must then return every revision once, in order, and alike on all
// servers.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var endpoints = flag.String("endpoints", "localhost:2379", "the servers, separated by commas")
var mayFail = flag.Int("may-fail", 0, "the number of servers that may stay down permanently")
var compares = flag.Bool("compare", true, "compare the servers at the end")

// By default, each feature is off in many runs, so that one bug does not hide the others.
var (
	oldReads      = flag.Bool("old-reads", rand.IntN(3) == 0, "read old revisions in transactions")
	progress      = flag.Bool("progress", rand.IntN(3) == 0, "request progress notifications")
	futureWatches = flag.Bool("future-watches", rand.IntN(2) == 0, "watch from future revisions")
	longWatches   = flag.Bool("long-watches", rand.IntN(2) == 0, "keep a watch open on each server")
	bulkWatches   = flag.Bool("bulk-watches", rand.IntN(4) == 0, "start many watches at once")
	defragments   = flag.Bool("defragment", rand.IntN(4) == 0, "defragment often")
	compaction    = flag.String("compact", []string{"often", "deletes", "never"}[rand.IntN(3)],
		`when to compact: "often", "never", or "deletes" for the revisions of deletes`)
)

// prefix begins the keys of the workload.
const prefix = "w"

var clients []*etcd.Client // one for each server

// known holds what the responses have shown.
var known = struct {
	sync.Mutex
	events    map[int64]string // by revision
	rejected  map[string]bool  // the events of transactions that have certainly failed
	revision  int64            // the highest of a completed write
	compacted int64            // the highest for which a compaction was requested
	watched   int              // the number of events that watches have returned
}{events: map[int64]string{}, rejected: map[string]bool{}, revision: 1}

func main() {
	flag.Parse()
	log.SetFlags(0)
	faults, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	for endpoint := range strings.SplitSeq(*endpoints, ",") {
		c, err := etcd.New(etcd.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()})
		if err != nil {
			log.Fatal(err)
		}
		clients = append(clients, c)
	}
	flag.VisitAll(func(f *flag.Flag) { log.Printf("-%s=%v", f.Name, f.Value) })

	var wg sync.WaitGroup
	for _, a := range activities() {
		wg.Go(func() { a.repeat(faults) })
	}
	wg.Wait()

	if *compares {
		if *mayFail > 0 {
			dropFailedServers()
		}
		compareServers()
	}
	log.Printf("%d revisions, %d watched events", len(known.events), known.watched)
}

// An activity is a step that is repeated with random servers. Its times are means.
type activity struct {
	step           func(context.Context, *etcd.Client)
	pause, timeout time.Duration
	clients        []*etcd.Client
}

// activities returns the activities that the flags enable.
func activities() (all []activity) {
	const ms = time.Millisecond
	add := func(isOn bool, a activity) {
		if isOn {
			all = append(all, a)
		}
	}
	add(true, activity{write, 60 * ms, time.Second, clients})
	add(*compaction != "deletes", activity{write, 60 * ms, time.Second, clients})
	add(*compaction == "often", activity{compact, 400 * ms, time.Second, clients})
	add(true, activity{watch, 100 * ms, time.Second, clients})
	add(true, activity{watch, 100 * ms, time.Second, clients})
	add(true, activity{watch, 100 * ms, 6 * time.Second, clients})
	add(true, activity{watchDelete, 100 * ms, 200 * ms, clients})
	add(*bulkWatches, activity{watchInBulk, 2 * time.Second, time.Second, clients})
	for i := range clients {
		add(*longWatches, activity{watch, 100 * ms, 10 * time.Second, clients[i : i+1]})
		add(*defragments, activity{defragment, 300 * ms, time.Second, clients[i : i+1]})
	}
	return all
}

func (a activity) repeat(faults context.Context) {
	for ; faults.Err() == nil; time.Sleep(rand.N(2 * a.pause)) {
		ctx, cancel := context.WithTimeout(faults, a.timeout/2+rand.N(a.timeout))
		a.step(ctx, a.clients[rand.IntN(len(a.clients))])
		cancel()
	}
}

// revisions returns the latest revision that is known, and that of the last compaction.
func revisions() (latest, compacted int64) {
	known.Lock()
	defer known.Unlock()
	return known.revision, known.compacted
}

// write puts or deletes a random key.
func write(ctx context.Context, c *etcd.Client) {
	before, _ := revisions()
	key := fmt.Sprint(prefix, rand.IntN(4))
	value := fmt.Sprint("v", rand.Uint32())
	ops := []etcd.Op{etcd.OpPut(key, value)}
	event := "put " + key + " " + value
	if rand.IntN(3) == 0 {
		ops = []etcd.Op{etcd.OpDelete(key)}
		event = "delete " + key
	} else if *oldReads && rand.IntN(4) == 0 {
		ops = append(ops, etcd.OpGet("other", etcd.WithRev(max(1, before-rand.Int64N(10)))))
	}

	response, err := c.Txn(ctx).Then(ops...).Commit()
	if errors.Is(err, rpctypes.ErrCompacted) {
		reject(event)
	}
	if err != nil {
		return
	}
	deletion := response.Responses[0].GetResponseDeleteRange()
	if deletion != nil && deletion.Deleted == 0 {
		return
	}

	revision := response.Header.Revision
	if revision <= before {
		log.Fatalf("a write has revision %d, after one with revision %d", revision, before)
	}
	record(revision, event)
	known.Lock()
	known.revision = max(known.revision, revision)
	known.Unlock()

	if deletion != nil && *compaction == "deletes" && rand.IntN(4) == 0 { // the only writer waits
		compactAt(ctx, c, revision, etcd.WithCompactPhysical())
	}
}

// record notes the event of a revision, which must be the same wherever it appears.
func record(revision int64, event string) {
	known.Lock()
	defer known.Unlock()
	if other, ok := known.events[revision]; ok && other != event {
		log.Printf("the events are %q and %q", other, event)
		log.Fatalf("revision %d has two different events", revision)
	}
	known.events[revision] = event
	checkRejected(revision)
}

// reject notes an event that must never appear.
func reject(event string) {
	known.Lock()
	defer known.Unlock()
	known.rejected[event] = true
	for revision := range known.events {
		checkRejected(revision)
	}
}

func checkRejected(revision int64) {
	if event := known.events[revision]; known.rejected[event] {
		log.Printf("the event is %q", event)
		log.Fatalf("a rejected transaction has taken effect at revision %d", revision)
	}
}

func compact(ctx context.Context, c *etcd.Client) {
	latest, compacted := revisions()
	if revision := latest - rand.Int64N(4); revision > compacted {
		compactAt(ctx, c, revision)
	}
}

func compactAt(ctx context.Context, c *etcd.Client, revision int64, o ...etcd.CompactOption) {
	noteCompaction(revision)
	c.Compact(ctx, revision, o...) // it may fail
}

// noteCompaction notes a revision at which a compaction was requested, and returns the highest.
func noteCompaction(revision int64) int64 {
	known.Lock()
	defer known.Unlock()
	known.compacted = max(known.compacted, revision)
	return known.compacted
}

func defragment(ctx context.Context, c *etcd.Client) {
	pb.NewMaintenanceClient(c.ActiveConnection()).Defragment(ctx, &pb.DefragmentRequest{})
}
