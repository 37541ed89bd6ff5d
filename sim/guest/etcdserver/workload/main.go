// Workload tests the guarantees of etcd's transactions, compaction, and watches until it receives
// SIGTERM or an interrupt. It must be the only client that writes. Each of its writes makes one
// event, so a watch of all keys must return every revision once, in order, and alike on all servers.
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
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var endpoints = flag.String("endpoints", "localhost:2379", "the servers, separated by commas")
var mayFail = flag.Int("may-fail", 0, "the number of servers that may stay down permanently")

// By default, each feature is off in many runs, so that one bug does not hide the others.
var (
	oldReads      = flag.Bool("old-reads", rand.IntN(3) == 0, "read old revisions in transactions")
	progress      = flag.Bool("progress", rand.IntN(3) == 0, "request progress notifications")
	futureWatches = flag.Bool("future-watches", rand.IntN(2) == 0, "watch from future revisions")
)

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
	log.Printf("old reads: %v, progress: %v, future watches: %v",
		*oldReads, *progress, *futureWatches)

	var wg sync.WaitGroup
	repeat := func(pause, timeout time.Duration, step func(context.Context, *etcd.Client)) {
		wg.Go(func() {
			for ; faults.Err() == nil; time.Sleep(rand.N(2 * pause)) {
				ctx, cancel := context.WithTimeout(faults, timeout/2+rand.N(timeout))
				step(ctx, clients[rand.IntN(len(clients))])
				cancel()
			}
		})
	}
	for range 2 {
		repeat(60*time.Millisecond, time.Second, write)
		repeat(100*time.Millisecond, time.Second, watch)
	}
	repeat(100*time.Millisecond, 6*time.Second, watch)
	repeat(400*time.Millisecond, time.Second, compact)
	wg.Wait()

	if *mayFail > 0 {
		dropFailedServers()
	}
	compareServers()
	log.Printf("%d revisions, %d watched events", len(known.events), known.watched)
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
	key, value := fmt.Sprint("k", rand.IntN(4)), fmt.Sprint("v", rand.Uint32())
	ops, event := []etcd.Op{etcd.OpPut(key, value)}, "put "+key+" "+value
	if rand.IntN(3) == 0 {
		ops, event = []etcd.Op{etcd.OpDelete(key)}, "delete "+key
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
	if deletion := response.Responses[0].GetResponseDeleteRange(); deletion != nil &&
		deletion.Deleted == 0 {
		return
	}
	revision := response.Header.Revision
	if revision <= before {
		log.Fatalf("a write has revision %d, after one with revision %d", revision, before)
	}
	record(revision, event)
	known.Lock()
	defer known.Unlock()
	known.revision = max(known.revision, revision)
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
		known.Lock()
		known.compacted = revision
		known.Unlock()
		c.Compact(ctx, revision) // it may fail
	}
}

// watch watches all keys from some revision until the context ends.
func watch(ctx context.Context, c *etcd.Client) {
	latest, compacted := revisions()
	starts := []int64{compacted, latest - rand.Int64N(5), latest + 1}
	if *futureWatches {
		starts = append(starts, latest+2+rand.Int64N(20))
	}
	const firstWrite = 2
	start := max(firstWrite, starts[rand.IntN(len(starts))])
	watcher := etcd.NewWatcher(c)
	defer watcher.Close()
	responses := watcher.Watch(ctx, "", etcd.WithPrefix(), etcd.WithRev(start))
	if *progress {
		go func() {
			for ; ctx.Err() == nil; time.Sleep(rand.N(600 * time.Millisecond)) {
				watcher.RequestProgress(ctx)
			}
		}()
	}
	next := start
	for response := range responses {
		if problem := checkWatch(&response, &next); problem != "" {
			log.Printf("the watch from revision %d on %v expects revision %d; the last "+
				"compaction is at %d", start, c.Endpoints(), next, compacted)
			log.Fatal(problem)
		}
	}
}

// checkWatch checks a response to a watch that expects the revision next, which it advances. It
// returns the problem, or "".
func checkWatch(response *etcd.WatchResponse, next *int64) string {
	if revision := response.Header.GetRevision(); response.IsProgressNotify() {
		if revision >= *next {
			return fmt.Sprintf("a watch reports progress to revision %d too early", revision)
		}
		if revision < *next-1 {
			return fmt.Sprintf("a watch reports progress to the old revision %d", revision)
		}
		return ""
	}
	for _, e := range response.Events {
		revision, event := e.Kv.ModRevision, fmt.Sprintf("put %s %s", e.Kv.Key, e.Kv.Value)
		if e.Type == etcd.EventTypeDelete {
			event = fmt.Sprintf("delete %s", e.Kv.Key)
		}
		switch {
		case revision < *next:
			return fmt.Sprintf("a watch returns the old revision %d", revision)
		case revision > *next:
			return fmt.Sprintf("a watch skips revision %d", *next)
		}
		record(revision, event)
		*next++
		known.Lock()
		known.watched++
		known.Unlock()
	}
	return ""
}

// dropFailedServers waits until at most mayFail servers serve no reads, and removes their clients.
func dropFailedServers() {
	const minAttempts = 2
	failed := slices.Clone(clients)
	for i := 0; len(failed) > *mayFail || len(failed) > 0 && i < minAttempts; i++ {
		time.Sleep(time.Second)
		failed = slices.DeleteFunc(failed, func(c *etcd.Client) bool {
			_, err := readAll(c)
			return err == nil
		})
	}
	clients = slices.DeleteFunc(clients, func(c *etcd.Client) bool {
		return slices.Contains(failed, c)
	})
}

// compareServers checks that all servers have the same keys and revision. A write that has timed
// out may take effect between the reads, so only a lasting difference counts.
func compareServers() {
	const attempts = 5
	var states []string
	for range attempts {
		states = nil
		isSame := true
		for _, c := range clients {
			states = append(states, stateOf(c))
			isSame = isSame && states[len(states)-1] == states[0]
		}
		if isSame {
			return
		}
		time.Sleep(time.Second)
	}
	log.Print(strings.Join(states, "\n"))
	log.Fatal("the servers have different states")
}

// stateOf reads all keys from a server, and waits for it if necessary.
func stateOf(c *etcd.Client) string {
	for ; ; time.Sleep(time.Second) {
		latest, _ := revisions()
		response, err := readAll(c)
		if err != nil {
			continue
		}
		if response.Header.Revision < latest {
			log.Fatalf("a read has revision %d, after a write with revision %d",
				response.Header.Revision, latest)
		}
		state := fmt.Sprint("revision ", response.Header.Revision)
		for _, kv := range response.Kvs {
			state += fmt.Sprintf(", %s=%s at %d", kv.Key, kv.Value, kv.ModRevision)
		}
		return state
	}
}

// readAll makes one attempt to read all keys from a server, and logs a failure.
func readAll(c *etcd.Client) (*etcd.GetResponse, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	response, err := c.Get(ctx, "", etcd.WithPrefix())
	if err != nil {
		log.Printf("cannot read from %v: %v", c.Endpoints(), err)
	}
	return response, err
}
