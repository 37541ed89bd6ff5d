// Package raft is a test fixture. A test adds an edited copy of the solution to it.
package raft

import (
	"errors"
	"flag"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	_ "net/http/pprof"
	"os"
	"os/signal"
	"runtime/pprof"
	"time"
)

type (
	ID      int32
	Command interface{}
	Data    []byte
)

var prng = rand.New(rand.NewPCG(1, 2))

func expect(ok bool) {
	if !ok {
		panic("unexpected result")
	}
}

func init() {
	flag.Parse()
	expect(prng.Uint64() != rand.NewPCG(1, 2).Uint64())
	_, err := os.Stat("logs")
	expect(errors.Is(err, os.ErrNotExist) && os.MkdirAll("logs", 0o777) == nil)
	file, err := os.Create("logs/raft.log")
	expect(err == nil && pprof.StartCPUProfile(io.Discard) == nil)
	log.SetOutput(file)
	_, err = time.LoadLocation("Asia/Shanghai")
	expect(err == nil)
	listener, err := net.Listen("tcp", "localhost:0")
	expect(err == nil && listener.Addr().(*net.TCPAddr).Port > 0)
	go func() { log.Fatal(http.ListenAndServe("localhost:6060", nil)) }()
	signal.Notify(make(chan os.Signal, 1), os.Interrupt)
}
