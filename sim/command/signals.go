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

	"raftkv/sim/internal/atomicfile"
)

// interrupts are the signals by which somebody wants this program to end. Under nohup the end of
// the terminal is none.
var interrupts = slices.DeleteFunc([]os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP},
	func(s os.Signal) bool { return s == syscall.SIGHUP && signal.Ignored(s) })

// takesInterrupt reports whether a command takes the next interrupt, to end with what it knows.
var takesInterrupt atomic.Bool

// endOnInterrupt ends the program when it is interrupted, and removes what it was writing.
func endOnInterrupt() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, interrupts...)
	go func() {
		for caught := range signals {
			if !takesInterrupt.Swap(false) {
				die(caught)
			}
		}
	}()
}

// die ends the program by the signal, as if it had not been caught: a shell wants to know.
func die(by os.Signal) {
	atomicfile.Abandon()
	signal.Reset(by)
	self, err := os.FindProcess(os.Getpid())
	if err == nil && self.Signal(by) == nil {
		time.Sleep(time.Second) // it ends meanwhile, unless it is the first process of a container
	}
	number, _ := by.(syscall.Signal)
	os.Exit(exitSignal + int(number))
}

// A stopping is the context of work that may end early: when its time is over, or at the first
// interrupt. A second one ends the program.
type stopping struct {
	context.Context
	release func() // to be called when the work has ended
}

// newStopping begins to wait for interrupts, and for the end of the budget, 0 for none.
func newStopping(budget time.Duration) *stopping {
	if budget <= 0 {
		budget = math.MaxInt64
	}
	limited, end := context.WithTimeout(context.Background(), budget)
	ctx, interrupt := context.WithCancelCause(limited)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, interrupts...)
	takesInterrupt.Store(true)
	go func() {
		defer signal.Stop(signals)
		select {
		case caught := <-signals:
			number, _ := caught.(syscall.Signal)
			interrupt(interruption(number))
		case <-ctx.Done():
		}
	}()
	return &stopping{ctx, func() { takesInterrupt.Store(false); end() }}
}

// caught returns the signal that was caught, 0 if none was.
func (s *stopping) caught() (signal interruption) {
	errors.As(context.Cause(s), &signal)
	return signal
}

// goesOn reports whether nothing has stopped it yet.
func (s *stopping) goesOn() bool { return s.Err() == nil }

// interruption is the end of a command by a signal.
type interruption syscall.Signal

func (i interruption) Error() string { return "interrupted" }
