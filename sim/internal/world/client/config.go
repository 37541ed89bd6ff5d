package client

import (
	"slices"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Config has the requests of clients, their rate, and the servers that get them.
type Config struct {
	// Keys are the keys of requests, all equally likely. Without any, they are k1 to kKeyCount, and
	// Skew has the probability of each; with a nil Skew, all are equally likely.
	Keys     []string
	KeyCount uint32
	Skew     *random.Zipf

	Requests  uint32              // of each client
	ThinkTime random.Distribution // between an answer and the next request, in nanoseconds
	Timeout   vtime.Duration      // how long a client waits for an answer
	Mix       Mix
	ValueSize random.Distribution // of puts, in bytes; 0 is the least that makes each value unique

	// Arrivals, if there are any, make an open loop: requests come without waiting for answers, and
	// ThinkTime has no effect. A client has at most LanesMax open requests; others wait in line.
	Arrivals Arrivals
	LanesMax uint32

	// Retry is how long after a timeout or a refusal a client asks again; with 0 it never does.
	// Clients that ask again use sessions (thesis §6.3). GiveUp is how long after its first attempt
	// a client gives up a request; with 0 it never does.
	Retry  vtime.Duration
	GiveUp vtime.Duration

	Route Route
	// ReadsAnywhere makes clients ask any server for a get, another one each time.
	ReadsAnywhere bool

	// Script, if there is one, lists the requests instead. Each client makes its own, in order.
	// With Others, clients that it does not name make random requests, as without a script.
	Script []Scripted
	Others bool
}

// Mix is how likely each kind of request is: weights, not all 0.
type Mix struct {
	Put, Get, Delete, Write uint64
}

// Arrivals is how requests come in an open loop.
type Arrivals struct {
	// Rate is how many come in a thousand seconds, from all clients together; 0 is none.
	Rate uint64
	// Gap is the time between two requests of one client, in nanoseconds.
	Gap random.Distribution
}

// Route is how a client finds a server to ask.
type Route uint8

// The routes; zero counts as ToldLeader.
const (
	// ToldLeader: the client is told the leader of the highest term as soon as there is one, and
	// again before a request if its server no longer leads.
	ToldLeader Route = iota + 1
	// Discover: the client begins with any server, and follows the hints in refusals.
	Discover
)

// Scripted is a request of a script.
type Scripted struct {
	At     vtime.Time // it begins then, or later if the client's request before is still open
	Client uint32
	Action record.Action
	Key    string
	Value  string
	Via    raft.ServerID // the server to ask first; None leaves that to the route
}

// MaxValueSize is the longest value that clients put, in bytes.
const MaxValueSize = kv.MaxValue

// RequestsOf returns how many requests the client of that number makes.
func (c *Config) RequestsOf(number uint32) uint32 {
	var count uint32
	for i := range c.Script {
		if c.Script[i].Client == number {
			count++
		}
	}
	if len(c.Script) == 0 || c.Others && count == 0 {
		return c.Requests
	}
	return count
}

// follows reports whether the client of that number makes the requests of a script, be it none.
func (c *Config) follows(number uint32) bool {
	named := func(s Scripted) bool { return s.Client == number }
	return len(c.Script) > 0 && (!c.Others || slices.ContainsFunc(c.Script, named))
}

// sessions reports whether requests are made in sessions. Without them, a retry could be done
// twice.
func (c *Config) sessions() bool { return c.Retry > 0 }
