package main

import (
	"context"
	"os"
	"os/signal"
	"os/user"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

func process() {
	raise := func(s syscall.Signal) { syscall.Kill(os.Getpid(), s) }
	probe("sleep", func() any {
		t := time.Now()
		time.Sleep(30 * time.Millisecond)
		return time.Since(t) >= 30*time.Millisecond
	})
	probe("short-sleeps-under-0.5s", func() any {
		t := time.Now()
		for range 100 {
			time.Sleep(10 * time.Microsecond)
		}
		return time.Since(t) < 500*time.Millisecond
	})
	// With a heap of this size, the address of a goroutine looks like one of code on WebAssembly.
	probe("timers-with-heap-profiler", func() any {
		runtime.MemProfile(nil, false) // otherwise the linker disables the profiler
		defer runtime.KeepAlive(make([]byte, 256<<20))
		var started sync.WaitGroup
		done := make(chan struct{})
		defer close(done)
		for i := range 20000 {
			started.Add(1)
			time.AfterFunc(time.Duration(i)*10*time.Microsecond, func() { started.Done(); <-done })
		}
		started.Wait()
		return "ok"
	})
	probe("ticker", func() any {
		k, t := time.NewTicker(20*time.Millisecond), time.Now()
		for range 5 {
			<-k.C
		}
		return time.Since(t) >= 100*time.Millisecond
	})
	probe("now-is-unique", func() any { return time.Now().UnixNano() <= time.Now().UnixNano() })
	probe("wall-never-goes-back", func() any {
		last := time.Now().UnixNano()
		for i := range 20000 {
			if i%500 == 0 {
				put("tick", "x")
			}
			n := time.Now().UnixNano()
			if n < last {
				return false
			}
			last = n
		}
		return true
	})
	probe("zone", func() any { return errorOf(time.LoadLocation("Asia/Tokyo")) })
	probe("spin-on-atomic", func() any {
		var f atomic.Bool
		time.AfterFunc(5*time.Millisecond, func() { f.Store(true) })
		for !f.Load() {
		}
		return "ok"
	})
	probe("cond", func() any {
		c := sync.NewCond(new(sync.Mutex))
		c.L.Lock()
		go func() { c.L.Lock(); c.Signal(); c.L.Unlock() }()
		c.Wait()
		return "ok"
	})
	probe("cleanup", func() any {
		d := make(chan bool)
		runtime.AddCleanup(new([99]int), func(int) { close(d) }, 0)
		runtime.GC()
		runtime.GC()
		<-d
		return "ok"
	})
	probe("recursion-1e6", func() any {
		var f func(int) int
		f = func(n int) int {
			if n == 0 {
				return 0
			}
			return f(n-1) + 1
		}
		return f(1_000_000)
	})
	probe("nil-deref", func() any {
		var p *struct{ a, b int }
		return p.b
	})
	probe("several-cpus", func() any { return runtime.NumCPU() > 1 })
	probe("user", func() any {
		return []any{
			errorOf(user.Current()),
			errorOf(os.UserHomeDir()),
			errorOf(os.Hostname()),
			errorOf(os.Stat(must(os.Executable()))),
		}
	})
	probe("notify", func() any {
		c := make(chan os.Signal, 1)
		signal.Notify(c, syscall.SIGHUP)
		raise(syscall.SIGHUP)
		return <-c == syscall.SIGHUP
	})
	probe("notify-context", func() any {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
		defer stop()
		must(os.FindProcess(os.Getpid())).Signal(os.Interrupt)
		<-ctx.Done()
		return "ok"
	})
	probe("ignore", func() any {
		signal.Ignore(syscall.SIGPIPE)
		raise(syscall.SIGPIPE)
		return signal.Ignored(syscall.SIGPIPE)
	})
	probe("unhandled-usr1", func() any {
		raise(syscall.SIGUSR1)
		time.Sleep(50 * time.Millisecond)
		return "survives"
	})
}
