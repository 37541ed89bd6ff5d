package main

import (
	"flag"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// This file has lists, compare-and-set, and the state, and the bugs that only the optional keys of
// a description find.

var framing = flag.Int("framing", 1, "the format in which a primary sends records, 1 or 2")

// serveOperation serves a request such as POST /append/key/value.
func serveOperation(w http.ResponseWriter, r *http.Request, primary string) {
	name, operands := r.PathValue("operation"), strings.Split(r.PathValue("operands"), "/")
	if !slices.Contains([]string{"append", "list", "cas", "state"}, name) {
		http.NotFound(w, r)
		return
	}
	readsLocally := name == "state" || name == "list" && *local
	if *follow != "" && name == "cas" && *bug == "retried-cas" {
		forwardWithRetries(w, "http://"+primary+r.URL.Path)
		return
	}
	if *follow != "" && !readsLocally {
		http.Redirect(w, r, "http://"+primary+r.URL.Path, http.StatusTemporaryRedirect)
		return
	}
	for *bug == name+"-hangs" {
		time.Sleep(time.Hour)
	}
	takeTicket()
	state.Lock()
	defer state.Unlock()
	switch key := operands[0]; name {
	case "append":
		extend(key, operands[1])
	case "list":
		list := listOf(key)
		if *bug == "empty-element" && len(list) > 0 {
			list = append(make([]string, len(list)), list...)
		}
		fmt.Fprintf(w, "%s", strings.ReplaceAll(fmt.Sprintf("%q", list), " ", ", "))
	case "cas":
		if !compareAndSet(key, operands[1], operands[2]) {
			w.WriteHeader(http.StatusPreconditionFailed)
		}
	case "state":
		fmt.Fprintf(w, `{"id": %d, "revision": %d, "hash": %d}`, *id, len(state.records)-uncounted,
			hashOfValues())
	}
}

func hashOfValues() (sum uint32) {
	for key, value := range state.values {
		sum += crc32.ChecksumIEEE([]byte(key + separator() + value))
	}
	return sum
}

// keepRedirected stores the value of a write that a backup redirects, although it may then fail.
func keepRedirected(r *http.Request) {
	if value, err := io.ReadAll(r.Body); err == nil && r.Method == "PUT" {
		state.Lock()
		defer state.Unlock()
		state.values[r.PathValue("key")] = string(value)
	}
}

func listOf(key string) []string {
	return strings.FieldsFunc(state.values[key], func(c rune) bool { return c == ',' })
}

// extend appends to a list, and returns its length.
func extend(key, value string) int {
	old, began := state.values[key], time.Now()
	switch *bug {
	case "racy-append":
		yield()
	case "junk-element":
		old += "junk,"
	case "prepend":
		old, value = value+",", strings.TrimSuffix(old, ",")
	}
	commit(key + separator() + old + value + ",")
	if *bug == "retried-append" && time.Since(began) > 100*time.Millisecond {
		commit(key + separator() + state.values[key] + value + ",")
	}
	return len(listOf(key))
}

func compareAndSet(key, expected, value string) bool {
	isEqual := state.values[key] == expected
	if *bug == "racy-cas" {
		yield()
	}
	if isEqual {
		commit(key + separator() + value)
	}
	return isEqual && *bug != "cas-mismatch"
}

// yield lets other requests change the state.
func yield() {
	state.Unlock()
	time.Sleep(15 * time.Millisecond)
	state.Lock()
}

var tickets struct {
	sync.Mutex
	last int
}

// takeTicket numbers a request. Nothing blocks in it, so only a stall exposes its bug.
func takeTicket() {
	tickets.Lock()
	last := tickets.last
	if *bug == "ticket-race" {
		tickets.Unlock()
		tickets.Lock()
	}
	defer tickets.Unlock()
	if tickets.last++; tickets.last != last+1 {
		go panic("two requests have the same ticket")
	}
}

// uncounted is the number of records that the revision omits.
var uncounted int

// restore returns the records of a snapshot that a backup applies.
func restore(records []string) []string {
	const keysMax = 500
	keys := map[string]bool{}
	for _, record := range records {
		key, _, _ := strings.Cut(record, separator())
		keys[key] = true
	}
	switch {
	case *bug == "snapshot-revision":
		uncounted = 1
	case *bug == "large-snapshot" && len(keys) > keysMax:
		return records[keysMax/2:]
	}
	return records
}

func frame(record string) string {
	if *framing == 2 {
		return "2:" + record
	}
	return record
}

func unframe(record string) string {
	if *bug == "mixed-framing" && *framing == 1 {
		return record
	}
	return strings.TrimPrefix(record, "2:")
}
