//go:build unix

package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"syscall"
	"time"
)

const (
	writeInterval = 20 * time.Millisecond
	trialTimeout  = 3 * time.Minute
)

// An event disrupts a healthy cluster.
type event func(ctx context.Context, c *cluster, leader int) error

var events = map[string]event{
	"kill": func(ctx context.Context, c *cluster, leader int) error {
		return c.terminate(ctx, leader, syscall.SIGKILL)
	},
	"stop": func(_ context.Context, c *cluster, leader int) error {
		return c.signal(leader, syscall.SIGSTOP)
	},
	"term": func(ctx context.Context, c *cluster, leader int) error {
		return c.terminate(ctx, leader, syscall.SIGTERM)
	},
	"rolling": rollingRestart,
	"remove":  removeLeader,
	"add":     addServer,
}

// rollingRestart restarts each server in turn, and waits for it to serve again.
func rollingRestart(ctx context.Context, c *cluster, _ int) error {
	for i := range numServers {
		if err := c.terminate(ctx, i, syscall.SIGTERM); err != nil {
			return err
		}
		sleep(ctx, time.Second)
		if err := c.start(i); err != nil {
			return err
		}
		if _, err := c.awaitLeader(ctx); err != nil {
			return err
		}
		sleep(ctx, time.Second)
	}
	return nil
}

// runTrial starts a cluster, applies the event under load, and returns the longest gap between two
// acknowledged writes.
func runTrial(ctx context.Context, s setup, e event, basePort int) (gap time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()
	c, err := startCluster(s, basePort)
	if err != nil {
		return 0, err
	}
	defer c.close()
	if _, err := c.awaitLeader(ctx); err != nil {
		return 0, fmt.Errorf("%w\n%s", err, c.lastOutput())
	}
	// The servers' timers start in phase at the first election, and need time to drift apart.
	sleep(ctx, max(healthInterval, 2*s.timeout)+rand.N(2*s.timeout))
	leader, err := c.awaitLeader(ctx)
	if err != nil {
		return 0, err
	}
	var l load
	defer l.start(c)()
	l.awaitWrite(ctx)
	sleep(ctx, 500*time.Millisecond)
	if err := e(ctx, c, leader); err != nil {
		return 0, err
	}
	sleep(ctx, clientTimeout) // a signal takes time to arrive
	l.awaitWrite(ctx)
	sleep(ctx, time.Second)
	l.awaitWrite(ctx)
	return l.longestGap(), ctx.Err()
}

// A load sends writes at a fixed rate and tracks their acknowledgments.
type load struct {
	mu       sync.Mutex
	lastAck  time.Time // when the last acknowledgment arrived
	lastSent time.Time // when the write that it acknowledged was sent
	longest  time.Duration
}

// start sends writes to the servers in turn until the returned function is called.
func (l *load) start(c *cluster) (stop func()) {
	ticker := time.NewTicker(writeInterval)
	done := make(chan struct{})
	var writers sync.WaitGroup
	writers.Go(func() {
		for i := 0; ; i++ {
			select {
			case <-done:
				return
			case <-ticker.C:
				writers.Go(func() { l.write(c, i%numServers) })
			}
		}
	})
	return func() {
		ticker.Stop()
		close(done)
		writers.Wait()
	}
}

func (l *load) write(c *cluster, server int) {
	sent := time.Now()
	if _, err := c.send(server, c.system.write); err != nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if !l.lastAck.IsZero() {
		l.longest = max(l.longest, now.Sub(l.lastAck))
	}
	l.lastAck = now
	l.lastSent = sent
}

// awaitWrite waits until the cluster acknowledges a new write, or until ctx ends. Writes that were
// sent before the call do not count.
func (l *load) awaitWrite(ctx context.Context) {
	for since, acked := time.Now(), false; !acked && ctx.Err() == nil; {
		sleep(ctx, writeInterval)
		l.mu.Lock()
		acked = l.lastSent.After(since)
		l.mu.Unlock()
	}
}

func (l *load) longestGap() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.longest
}
