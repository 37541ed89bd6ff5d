package main

import (
	"context"
	"fmt"
	"hash/crc32"
	"log"
	"math/rand/v2"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	etcd "go.etcd.io/etcd/client/v3"
)

// firstWrite is the revision of the first write to a cluster.
const firstWrite = 2

// watch watches all keys from some revision until the context ends.
func watch(ctx context.Context, c *etcd.Client) {
	latest, compacted := revisions()
	starts := []int64{compacted, latest - rand.Int64N(5), latest + 1}
	if *futureWatches {
		starts = append(starts, latest+2+rand.Int64N(20), latest+2+rand.Int64N(400))
	}
	watchFrom(ctx, c, max(firstWrite, starts[rand.IntN(len(starts))]))
}

// watchDelete watches from the last compaction if that was recent, and at the revision of a delete.
// The server must keep that event, although it no longer has the key.
func watchDelete(ctx context.Context, c *etcd.Client) {
	const recent = 150
	latest, compacted := revisions()
	known.Lock()
	isDelete := strings.HasPrefix(known.events[compacted], "delete")
	known.Unlock()
	if isDelete && latest < compacted+recent {
		watchFrom(ctx, c, compacted)
	}
}

func watchFrom(ctx context.Context, c *etcd.Client, start int64) {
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
		compacted := noteCompaction(response.CompactRevision) // it may be another client's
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
		revision := e.Kv.ModRevision
		switch {
		case revision < *next:
			return fmt.Sprintf("a watch returns the old revision %d", revision)
		case revision > *next:
			return fmt.Sprintf("a watch skips revision %d", *next)
		}
		record(revision, eventOf(e))
		*next++
		known.Lock()
		known.watched++
		known.Unlock()
	}
	return ""
}

// eventOf describes an event. The values of other clients may be large.
func eventOf(e *etcd.Event) string {
	switch {
	case e.Type == etcd.EventTypeDelete:
		return fmt.Sprintf("delete %s", e.Kv.Key)
	case len(e.Kv.Value) > 100:
		return fmt.Sprintf("put %s with the checksum %x", e.Kv.Key, crc32.ChecksumIEEE(e.Kv.Value))
	}
	return fmt.Sprintf("put %s %s", e.Kv.Key, e.Kv.Value)
}

// watchInBulk starts more watches on one stream than the server can buffer responses for, and
// checks the first event of each. The client library would start them one by one.
func watchInBulk(ctx context.Context, c *etcd.Client) {
	const count = 160
	latest, compacted := revisions()
	start := max(firstWrite, compacted-1, latest-10)
	stream, err := pb.NewWatchClient(c.ActiveConnection()).Watch(ctx)
	for i := 0; i < count && err == nil; i++ {
		err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
			CreateRequest: &pb.WatchCreateRequest{
				Key: []byte(prefix), RangeEnd: []byte(etcd.GetPrefixRangeEnd(prefix)),
				StartRevision: start,
			},
		}})
	}
	for isDone := map[int64]bool{}; len(isDone) < count && err == nil; {
		var r *pb.WatchResponse
		if r, err = stream.Recv(); err != nil || r.Created || isDone[r.WatchId] {
			continue
		}
		isDone[r.WatchId] = true
		if len(r.Events) > 0 {
			checkNoEventIn(start, r.Events[0].Kv.ModRevision)
		}
	}
}

// checkNoEventIn checks that no key of the workload is known to have changed from one revision
// until just before another.
func checkNoEventIn(from, to int64) {
	known.Lock()
	defer known.Unlock()
	for revision := from; revision < to; revision++ {
		if _, key, _ := strings.Cut(known.events[revision], " "); strings.HasPrefix(key, prefix) {
			log.Fatalf("one of many watches on a stream skips revision %d", revision)
		}
	}
}
