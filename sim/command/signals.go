package command

import (
	"context"
	"errors"
	"math"
	"os"
	"os/signal"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"raftkv/sim/internal/system/atomicfile"
)

// interrupts lists the signals that request termination. It omits SIGHUP if that signal is ignored,
// as under nohup.
var interrupts = slices.DeleteFunc([]os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP},
	func(s os.Signal) bool { return s == syscall.SIGHUP && signal.Ignored(s) })

// interruptHandled is true while a [stopContext] is waiting for an interrupt, so that the command
// can stop gracefully and report partial results.
var interruptHandled atomic.Bool

// exitOnInterrupt installs a signal handler that calls die unless a [stopContext] handles the
// interrupt.
func exitOnInterrupt() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, interrupts...)
	go func() {
		for caught := range signals {
			if !interruptHandled.Swap(false) {
				die(caught)
			}
		}
	}()
}

// die removes partially written files and raises the signal again with the default handler, so that
// the parent shell sees that the signal killed the process.
func die(by os.Signal) {
	atomicfile.Abandon()
	signal.Reset(by)
	self, err := os.FindProcess(os.Getpid())
	if err == nil && self.Signal(by) == nil {
		time.Sleep(time.Second) // the signal kills the process, unless it is PID 1 in a container
	}
	number, _ := by.(syscall.Signal)
	os.Exit(exitSignal + int(number))
}

// A stopContext is a context that is canceled when its time budget expires or at the first
// interrupt. A second interrupt terminates the process.
type stopContext struct {
	context.Context
	release func() // must be called when the work is done
}

// newStopContext returns a stopContext with the given time budget. A budget of 0 means no limit.
func newStopContext(budget time.Duration) *stopContext {
	if budget <= 0 {
		budget = math.MaxInt64
	}
	limited, end := context.WithTimeout(context.Background(), budget)
	ctx, interrupt := context.WithCancelCause(limited)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, interrupts...)
	interruptHandled.Store(true)
	go func() {
		defer signal.Stop(signals)
		select {
		case caught := <-signals:
			number, _ := caught.(syscall.Signal)
			interrupt(interruption(number))
		case <-ctx.Done():
		}
	}()
	return &stopContext{ctx, func() { interruptHandled.Store(false); end() }}
}

// caught returns the signal that canceled the context, or 0 if there was none.
func (s *stopContext) caught() (signal interruption) {
	errors.As(context.Cause(s), &signal)
	return signal
}

// active reports whether the context has not been canceled.
func (s *stopContext) active() bool { return s.Err() == nil }

// An interruption is the error for a command that was stopped by a signal.
type interruption syscall.Signal

func (i interruption) Error() string { return "interrupted" }
