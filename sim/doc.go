// Sim is a deterministic discrete-event simulator for a Raft key-value store.
//
//	go run ./sim -scenario scenarios/default.toml -seed 42
//
// A single-threaded scheduler pops events from a queue ordered by virtual time and passes them to
// pure Raft step functions. All randomness comes from a PRNG keyed by the seed. The simulator's
// only output is a stream of records; checks, metrics, and renderers consume it. The same scenario
// and seed therefore produce the same run on any machine.
//
// Run "sim help" for the commands. The rest of this page describes the architecture.
//
// # The core
//
// Read these five files first:
//
//	sim/internal/world/scheduler.go    the scheduler: the event loop and dispatch
//	sim/internal/vtime/queue.go        the event queue; key.go defines the total order of events
//	sim/internal/random/random.go      the PRNG, keyed by seed, identity, ordinal, and purpose
//	sim/internal/world/server/step.go  steps a driver; act.go executes its output action by action
//	raft/raft.go                       the body of Node.Step: input in, output out, no I/O
//
// # The path of a request
//
// A client sends a request, which becomes an event in the queue. When the virtual clock reaches
// that event, the scheduler delivers it to a server, which calls Step. Step returns the writes,
// messages, and timers that Raft requires. The server hands them to the simulated disk and network,
// which schedule further events. Once a majority has stored the entry, the leader commits it,
// applies it to the store in package kv, and replies. Each of these actions emits a record.
//
// # Faults
//
// A fault is data: a scenario lists it, or the nemesis chooses it at random. Fault injection, in
// sim/internal/world/faults.go, puts the simulated cluster into the state that the active faults
// require, so the same code starts and ends a fault. A server executes the output of a step one
// action at a time, so a crash can fall between any two actions.
//
// # Records and checks
//
// Package sim/record defines the records. The checker, in sim/internal/analysis/check, reads them
// to verify Raft's invariants, liveness, and linearizability. It has its own version of every rule
// of Raft and of the store. Coverage, metrics, the timeline, and charts read the same stream, and
// its hash identifies the run. Another consensus implementation (a guest) or the log of a real
// server is one more producer of records; a new question about runs is one more consumer.
//
// # Layers
//
// A package imports only from lower layers and from its own top directory; the tests in
// sim/internal/rules enforce this. Names without a sim/ prefix are in sim/internal, except raft and
// kv. Most packages import only raft/api, which defines Raft's types, and not the protocol.
//
//	 1  raft, kv, vtime, random, text    the protocol, the store, the clock, and the PRNG
//	 2  sim/record, sim/guest            records; the interface for other implementations
//	 3  encoding, vocabulary             file formats; display names
//	 4  analysis                         the checker, coverage, and metrics
//	 5  world, render                    the simulated cluster; timelines and charts
//	 6  sim/scenario, inspect            scenario files; the state of a stopped run
//	 7  sim/lab                          one scenario and one seed in, one result out
//	 8  batch, viewer                    many runs in parallel; the HTML report
//	 9  results                          the directory of a saved run
//	10  apps                             one directory per command
//	11  sim/command, sim/trial           the command line; the API for Go tests
//
// The table omits small packages; sim/internal/rules/layers_test.go lists all of them. The optional
// support for unmodified Go servers is in sim/internal/wholeserver: a builder, a kernel, and
// description files.
package main
