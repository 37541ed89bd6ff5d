package main

import (
	"flag"
	"log"
	"math/rand/v2"
	"os"
	"strings"
	"time"
)

// This file has the bugs whose cause is easily mistaken.

var banner = flag.Bool("banner", false, "cache a harmless file without a sync")

// loadUnsyncedFiles reads the files that the server writes once and never syncs.
func loadUnsyncedFiles() {
	if text, _ := os.ReadFile("banner"); *banner && string(text) != "hello" {
		rand.Int()
		must(os.WriteFile("banner", []byte("hello"), 0o666))
	}
	if !strings.HasPrefix(*bug, "unsynced-members") {
		return
	}
	if text, err := os.ReadFile("data/members"); err == nil && string(text) != *members {
		log.Print("cannot join: the peer is already known")
		if *bug == "unsynced-members-hang" {
			keepLock()
			passGate()
		}
		os.Exit(1)
	}
	must(os.WriteFile("data/members", []byte(*members), 0o666))
	dir, err := os.Open("data")
	must(err)
	must(dir.Sync())
	must(dir.Close())
}

// applyLate occasionally applies a record after the response, and reports whether it will.
func applyLate(record string) bool {
	if *bug != "late-apply" || rand.IntN(30) != 0 {
		return false
	}
	time.AfterFunc(30*time.Millisecond, func() {
		state.Lock()
		defer state.Unlock()
		apply(record)
	})
	return true
}
