//go:build unix

// Realcluster measures how long a real etcd or Consul cluster is unavailable when its leader stops.
// The results are the ground truth for the predictions of sim import; see sim/docs/validation.md.
//
// Usage:
//
//	go run ./sim/internal/testutil/realcluster [flags] SETUP EVENT...
//
// Each trial starts three servers on 127.0.0.1, with the etcd or consul binary in PATH and with
// their data in the temporary directory. It sends 50 writes per second to the servers in turn, each
// with a 250ms timeout, and reports the longest gap between two acknowledged writes.
//
// The setups are etcd, etcd-2500ms, etcd-3000ms, consul, and consul-1. The events are:
//
//	kill, stop, term  send that signal to the leader
//	rolling           restart each server with SIGTERM
//	remove            remove the leader from the cluster (etcd only)
//	add               add a voter, kill a follower, and start the new server after 15s (etcd only)
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"
)

var (
	trials   = flag.Int("trials", 20, "number of trials for each event")
	parallel = flag.Int("parallel", 1, "number of clusters that run at the same time")
	basePort = flag.Int("port", 24000, "first TCP and UDP port; each cluster uses 12")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	s, known := setupNamed(flag.Arg(0))
	if !known || flag.NArg() < 2 || *trials < 1 || *parallel < 1 {
		log.Fatal("usage: realcluster [-trials N] [-parallel N] [-port N] " +
			"etcd|etcd-2500ms|etcd-3000ms|consul|consul-1 kill|stop|term|rolling|remove|add...")
	}
	for _, name := range flag.Args()[1:] {
		if events[name] == nil {
			log.Fatalf("unknown event %q, want kill, stop, term, rolling, remove, or add", name)
		}
		if changesMembership(name) && s.system != &etcd {
			log.Fatalf("the event %s requires etcd", name)
		}
	}

	// After a signal, the trials stop their servers before the program exits.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	for _, name := range flag.Args()[1:] {
		gaps, err := runTrials(ctx, s, events[name])
		if err != nil {
			log.Fatal(err)
		}
		slices.Sort(gaps)
		n := len(gaps)
		fmt.Printf("| %s | %s | %d | %.2f (%.2f to %.2f) |\n", s.name, name, n,
			(gaps[(n-1)/2]+gaps[n/2]).Seconds()/2, gaps[0].Seconds(), gaps[n-1].Seconds())
	}
}

// runTrials returns the longest gap of each trial. It stops at the first trial that fails.
func runTrials(ctx context.Context, s setup, e event) ([]time.Duration, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	gaps := make([]time.Duration, *trials)
	var workers sync.WaitGroup
	for worker := range *parallel {
		workers.Go(func() {
			for i := worker; i < len(gaps) && ctx.Err() == nil; i += *parallel {
				gap, err := runTrial(ctx, s, e, *basePort+worker*portsPerCluster)
				if err != nil {
					cancel(errors.Join(fmt.Errorf("trial %d failed", i+1), err))
					return
				}
				gaps[i] = gap
				log.Printf("trial %d: %v", i+1, gap.Round(time.Millisecond))
			}
		})
	}
	workers.Wait()
	return gaps, context.Cause(ctx)
}
