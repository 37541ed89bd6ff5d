package main

import (
	"log"
	"net/http"
	"os"
	"sync"
	"time"
)

// This file has the bugs that need one of the dense patterns of stress, and a crash loop
// that ends.

// rewriteLog replaces the log of the primary with a copy of its records, as a snapshot would.
func rewriteLog(http.ResponseWriter, *http.Request) {
	state.Lock()
	defer state.Unlock()
	if *follow != "" {
		return
	}
	f, err := os.OpenFile("data/wal/log.new", os.O_CREATE|os.O_TRUNC|os.O_RDWR|os.O_APPEND, 0o666)
	must(err)
	var text []byte
	for _, record := range state.records {
		text = append(text, line(record)...)
	}
	if *bug == "snapshot-race" { // the copy lacks the writes that arrive now
		state.Unlock()
		time.Sleep(time.Millisecond)
		state.Lock()
	}
	_, err = f.Write(text)
	must(err)
	must(f.Sync())
	must(os.Rename("data/wal/log.new", "data/wal/log"))
	must(f.Close())
	must(state.log.Close())
	state.log = openLog()
}

// forwardWithRetries sends a request to the primary until that responds, although an attempt
// without a response may have taken effect.
func forwardWithRetries(w http.ResponseWriter, url string) {
	for range 5 {
		if response, err := http.Post(url, "", nil); err == nil {
			response.Body.Close()
			w.WriteHeader(response.StatusCode)
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	w.WriteHeader(http.StatusBadGateway)
}

var index, cache sync.Mutex

// lockInAnyOrder takes two locks. The delete of a key that exists takes them in the wrong order.
func lockInAnyOrder(method, key string) {
	first, second := &index, &cache
	if method == "DELETE" && state.values[key] != "" {
		first, second = second, first
	}
	first.Lock()
	defer first.Unlock()
	second.Lock()
	defer second.Unlock()
}

// takeLease exits until the lease of the previous process has expired.
func takeLease() {
	if info, err := os.Stat("lease"); err == nil && time.Since(info.ModTime()) < 20*time.Second {
		log.Fatal("another process has the lease")
	}
	must(os.WriteFile("lease", []byte("taken"), 0o666))
}
