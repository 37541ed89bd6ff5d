package main

import (
	"hash/crc32"
	"io"
	"log"
	"net/http"
	"os"
	"runtime/debug"
	"runtime/pprof"
	"strings"
	"sync"
	"syscall"
	"time"
)

// This file has the bugs that return no wrong value.

// exitIfRestarted plants the bugs that delay or end a process.
func exitIfRestarted() {
	fatal := func() { log.Fatal("the index is inconsistent") }
	switch _, err := os.Stat("data"); {
	case *bug == "crash-loop" && err == nil, *bug == "exit-once" && err != nil && *id == 2:
		time.AfterFunc(1500*time.Millisecond, fatal)
	case *bug == "recursion" && *id == 1:
		debug.SetMaxStack(20 << 20)
		time.AfterFunc(time.Second, func() { descend(-1) })
	case *bug == "finite-recursion" && *id == 1:
		time.AfterFunc(time.Second, func() { descend(10_000) })
	case *bug == "lease":
		takeLease()
	case *bug == "slow-crash-loop":
		time.AfterFunc(40*time.Second, fatal)
	case *bug == "slow-restart" && err == nil:
		time.Sleep(5 * time.Second)
	case strings.HasSuffix(*bug, "panic-at-restart") && err == nil:
		panic("cannot start")
	}
}

// descend recurses to the given depth, or forever if that is negative.
func descend(depth int) uint32 {
	if depth == 0 {
		return 0
	}
	for range 20 { // the clients finish before the stack overflows
		crc32.ChecksumIEEE(scratch[:])
	}
	var frame [128]uint32
	frame[depth&127] = descend(depth - 1)
	return frame[0]
}

var (
	scratch  [512]byte
	requests int
	poisoned = map[string]bool{}
)

var (
	gate   sync.Mutex
	rwGate sync.RWMutex
)

// hang plants the bugs whose cause is in another function than the one in which requests wait.
func hang() {
	switch *bug {
	case "lock-leak":
		passGate()
		keepLock()
	case "rwlock-leak":
		rwGate.RLock()
		defer rwGate.RUnlock()
		go keepWriteLock()
	case "double-lock":
		gate.Lock()
		passGate()
	case "cond-leak":
		passGate()
		awaitSignal()
	case "busy-loop":
		gate.Lock()
		spin()
	case "generic-lock-leak":
		table.keep(struct{ key, value string }{})
	case "profiled-send":
		profiler.Do(func() { go profileLeaks() })
		gate.Lock()
		notify()
	}
}

// A guarded is a value with a mutex.
type guarded[T any] struct {
	sync.Mutex
	value T
}

var table guarded[struct{ rows map[string][]byte }]

//go:noinline
func (g *guarded[T]) keep[R any](result R) R {
	g.Lock()
	return result
}

//go:noinline
func notify() { make(chan int) <- 1 }

var profiler sync.Once

// profileLeaks makes the runtime mark the goroutines that nothing can wake.
func profileLeaks() {
	time.Sleep(100 * time.Millisecond)
	profile := pprof.Lookup("goroutineleak")
	must(profile.WriteTo(io.Discard, 0))
	log.Print("leaked goroutines: ", profile.Count())
}

func passGate() {
	gate.Lock()
	defer gate.Unlock()
}

//go:noinline
func keepLock() { gate.Lock() }

//go:noinline
func keepWriteLock() { rwGate.Lock() }

// awaitSignal returns with the mutex that Wait has locked.
func awaitSignal() {
	changed := sync.NewCond(&gate)
	keepLock()
	go changed.Signal()
	changed.Wait()
}

func spin() {
	for {
		crc32.ChecksumIEEE(scratch[:16])
		log.Flags()
	}
}

func indexBadly(words []string) string {
	defer func() { recover() }()
	return words[len(words)]
}

// offer blocks in a send that a shutdown could end.
func offer() {
	notices, stop := make(chan bool), make(chan bool)
	select {
	case notices <- true:
	case <-stop:
	}
}

// misbehave plants the bugs of a request, and reports whether it has handled the request.
func misbehave(w http.ResponseWriter, r *http.Request) bool {
	requests++
	isLateBackup := *id == 2 && requests > 1
	if *id == 1 && requests > 1 {
		hang()
	}
	switch {
	case *bug == "deadlock" && isLateBackup, *bug == "write-deadlock" && isLateBackup && r.Method == "PUT":
		select {}
	case *bug == "reject" && *id == 2, *bug == "no-delete" && r.Method == "DELETE":
		http.Error(w, "unavailable", http.StatusServiceUnavailable)
		return true
	case *bug == "false-rejection" && *id == 1 && r.Method == "PUT" && r.PathValue("key")[0] == 'k':
		w.WriteHeader(http.StatusConflict) // but the write continues
	case *bug == "rejection-poisons" && *id == 1 && r.Method == "DELETE":
		poisoned[r.PathValue("key")] = true
		http.Error(w, "nothing was deleted", http.StatusConflict)
		return true
	case poisoned[r.PathValue("key")] && r.Method == "PUT": // it is acknowledged, and the key is lost
		poisoned[r.PathValue("key")], r.Body = false, http.NoBody
	case *bug == "behind" && *id == 2 && r.Method == "GET":
		time.Sleep(2 * time.Second)
		http.Error(w, "behind", http.StatusServiceUnavailable)
		return true
	case r.PathValue("key") == "compact":
		time.Sleep(2 * time.Second)
		return true
	case *bug == "delete-deadlock" && r.Method == "DELETE":
		select {}
	case *bug == "no-new-keys" && *id == 1 && requests > 20 && r.Method == "PUT" &&
		state.values[r.PathValue("key")] == "", *bug == "read-only" && *id == 2 && r.Method != "GET":
		http.Error(w, "full", http.StatusInsufficientStorage)
		return true
	case *bug == "key-lock" && *id == 1 && r.Method == "PUT" && r.PathValue("key") == "k1":
		select {}
	case *bug == "slow" && isLateBackup:
		time.Sleep(2 * time.Second)
	case *bug == "nil-stringer":
		log.Print((*time.Time)(nil))
	case *bug == "recover" && requests == 3:
		defer func() { recover() }()
		closed := make(chan int)
		close(closed)
		closed <- requests
	case *bug == "abort" && requests == 3:
		panic(http.ErrAbortHandler)
	case *bug == "late-panic" && *id == 1 && time.Since(startedAt) > 1500*time.Millisecond && requests%2 == 0 &&
		os.Mkdir("panicked", 0o777) == nil:
		panic("stopped")
	case *bug == "quote" && requests == 3:
		log.Print("a peer says: http: panic serving n2:8002: old")
	case *bug == "background-index" && requests == 3:
		go indexBadly(nil)
	case *bug == "fatal" && *id == 1 && requests == 9 && os.Mkdir("exited", 0o777) == nil:
		log.Fatal("the applied index is wrong")
	case *bug == "nil-map" && requests == 3:
		defer func() { recover() }()
		var counts map[string]int
		counts["requests"]++
	case *bug == "handler-error" && requests == 3:
		_ = make([]int, -requests)
	case *bug == "handler-panic" && requests == 3:
		panic("unknown state")
	case *bug == "leak":
		for range 5 {
			syscall.Open("data/id", syscall.O_RDONLY, 0)
		}
	case *bug == "garbage" && *id == 1 && r.Method == "GET" && state.values[r.PathValue("key")] != "":
		w.Write([]byte{0x12})
	}
	return false
}
