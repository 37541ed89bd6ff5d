// Package baseline compares the simulator's speed with that of a minimal event loop around etcd's
// Raft library. It builds with the module's version of the library or, with the tag etcd36, with
// version 3.6.0. sim/docs/performance.md gives the commands.
package baseline

import (
	crypto "crypto/rand"
	"io"
	"log"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// bare is a minimal simulator for etcd's Raft library, written for speed as a benchmark baseline.
// It consists of RawNodes, MemoryStorages, and an event heap, and models the cluster, clients, and
// crashes of scenarios/bench.toml. It runs no checks.
type bare struct {
	now     time.Duration
	events  []event // a binary heap
	pushed  uint64
	rng     *rand.Rand
	nodes   [1 + bareServers]bareNode
	clients [1 + bareClients]uint64 // the number of each client's outstanding request

	delivered, answered uint64
}

const (
	bareServers = 5
	bareClients = 3
	bareTick    = 10 * time.Millisecond
	bareEnd     = time.Minute
)

type bareNode struct {
	*etcd.RawNode // nil while the server is down
	incarnation   uint64
	disk          *etcd.MemoryStorage
	store         map[string]string
	waiting       [1 + bareClients]uint64 // the request proposed for each client
}

type event struct {
	at      time.Duration
	ordinal uint64
	do      func(*bare, *event)
	message *pb.Message
	server  uint64
	client  uint64
	number  uint64 // the request number, or the server's incarnation
}

func (e *event) before(other *event) bool {
	return e.at < other.at || (e.at == other.at && e.ordinal < other.ordinal)
}

func (b *bare) push(after time.Duration, e event) {
	b.pushed++
	e.at = b.now + after
	e.ordinal = b.pushed
	b.events = append(b.events, e)
	i := len(b.events) - 1
	for ; i > 0 && e.before(&b.events[(i-1)/2]); i = (i - 1) / 2 {
		b.events[i] = b.events[(i-1)/2]
	}
	b.events[i] = e
}

func (b *bare) pop() event {
	first := b.events[0]
	last := len(b.events) - 1
	e := b.events[last]
	b.events[last] = event{}
	b.events = b.events[:last]
	for i := 0; last > 0; {
		child := 2*i + 1
		if child+1 < last && b.events[child+1].before(&b.events[child]) {
			child++
		}
		if child >= last || e.before(&b.events[child]) {
			b.events[i] = e
			break
		}
		b.events[i] = b.events[child]
		i = child
	}
	return first
}

// transmit schedules e after a random network delay, or drops it with a probability of 1%.
func (b *bare) transmit(e event) {
	if b.rng.Uint64N(100) > 0 {
		b.push(time.Millisecond+time.Duration(b.rng.Int64N(int64(9*time.Millisecond))), e)
	}
}

func runBare(seed uint64) *bare {
	// The library samples its election timeouts from crypto/rand.
	defer func(r io.Reader) { crypto.Reader = r }(crypto.Reader)
	crypto.Reader = rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8)})
	b := &bare{rng: rand.New(rand.NewPCG(seed, 0))}
	for id := uint64(1); id <= bareServers; id++ {
		b.nodes[id].disk = etcd.NewMemoryStorage()
		must(b.nodes[id].disk.ApplySnapshot(firstSnapshot(1, 2, 3, 4, 5)))
		b.start(id)
	}
	must(b.nodes[1].Campaign())
	b.handle(1)
	for id := uint64(1); id <= bareClients; id++ {
		b.sendRequest(id)
	}
	for at := 5 * time.Second; at < bareEnd; at += 5 * time.Second {
		b.push(at, event{do: (*bare).onCrash})
	}
	for b.now < bareEnd {
		e := b.pop()
		b.now = e.at
		e.do(b, &e)
	}
	return b
}

func (b *bare) start(id uint64) {
	n := &b.nodes[id]
	node, err := etcd.NewRawNode(&etcd.Config{
		ID: id, Storage: n.disk, ElectionTick: 10, HeartbeatTick: 1, PreVote: true,
		CheckQuorum: true, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256,
		Logger: &etcd.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	})
	must(err)
	n.RawNode = node
	n.store = map[string]string{}
	b.push(time.Duration(b.rng.Int64N(int64(bareTick))), event{do: (*bare).onTick, server: id, number: n.incarnation})
}

func (b *bare) onTick(e *event) {
	if n := &b.nodes[e.server]; n.RawNode != nil && n.incarnation == e.number {
		b.push(bareTick, *e)
		n.Tick()
		b.handle(e.server)
	}
}

func (b *bare) onMessage(e *event) {
	if n := &b.nodes[e.server]; n.RawNode != nil {
		b.delivered++
		_ = step(n.RawNode, e.message) // an error means that the node ignored the message
		b.handle(e.server)
	}
}

func (b *bare) onCrash(*event) {
	if id := b.leader(); id != 0 {
		n := &b.nodes[id]
		n.RawNode = nil
		n.waiting = [1 + bareClients]uint64{}
		n.incarnation++
		b.push(time.Second, event{do: func(b *bare, e *event) { b.start(e.server) }, server: id})
	}
}

// leader returns the leader with the highest term, or 0.
func (b *bare) leader() (leader uint64) {
	newest := uint64(0)
	for id := range b.nodes {
		if n := b.nodes[id].RawNode; n != nil {
			if s := n.BasicStatus(); s.RaftState == etcd.StateLeader && termOf(&s) > newest {
				leader, newest = uint64(id), termOf(&s)
			}
		}
	}
	return leader
}

// handle processes a node's Ready structs as the library's documentation prescribes.
func (b *bare) handle(id uint64) {
	n := &b.nodes[id]
	for n.HasReady() {
		ready := n.Ready()
		if !etcd.IsEmptyHardState(ready.HardState) {
			must(n.disk.SetHardState(ready.HardState))
		}
		must(n.disk.Append(ready.Entries))
		for i := range ready.Messages {
			m, to := messageAt(&ready, i)
			b.transmit(event{do: (*bare).onMessage, message: m, server: to})
		}
		for _, e := range ready.CommittedEntries {
			if len(e.Data) > 0 {
				b.apply(id, string(e.Data))
			}
		}
		n.Advance(ready)
	}
}

// bareKeys are the keys that commands use. A get is "CLIENT NUMBER KEY", and a put is followed by a
// value. As in the scenario, one command in three is a put.
var bareKeys = [...]string{"a", "b", "c", "d", "e"}

// sendRequest sends the client's next request to the leader, or retries later if there is no
// leader.
func (b *bare) sendRequest(client uint64) {
	leader := b.leader()
	if leader == 0 {
		b.push(bareTick, event{do: func(b *bare, e *event) { b.sendRequest(e.client) }, client: client})
		return
	}
	b.clients[client]++
	request := event{client: client, number: b.clients[client], server: leader}
	request.do = (*bare).onTimeout
	b.push(time.Second, request)
	request.do = (*bare).onRequest
	b.transmit(request)
}

func (b *bare) onTimeout(e *event) {
	if b.clients[e.client] == e.number {
		b.sendRequest(e.client)
	}
}

func (b *bare) onRequest(e *event) {
	n := &b.nodes[e.server]
	if n.RawNode == nil {
		return
	}
	command := strconv.AppendUint(nil, e.client, 10)
	command = strconv.AppendUint(append(command, ' '), e.number, 10)
	command = append(append(command, ' '), bareKeys[b.rng.IntN(len(bareKeys))]...)
	if b.rng.IntN(3) == 0 {
		command = strconv.AppendUint(append(command, ' '), e.number, 10)
	}
	if n.Propose(command) == nil {
		n.waiting[e.client] = e.number
		b.handle(e.server)
	}
}

// apply executes a command, and responds to the client if this server proposed it.
func (b *bare) apply(id uint64, command string) {
	n := &b.nodes[id]
	client, rest, _ := strings.Cut(command, " ")
	number, rest, _ := strings.Cut(rest, " ")
	if key, value, puts := strings.Cut(rest, " "); puts {
		n.store[key] = value
	} else {
		_ = n.store[key]
	}
	c := uint64(client[0] - '0')
	if n.waiting[c] == 0 || strconv.FormatUint(n.waiting[c], 10) != number {
		return
	}
	b.transmit(event{do: (*bare).onResponse, client: c, number: n.waiting[c]})
	n.waiting[c] = 0
}

func (b *bare) onResponse(e *event) {
	if b.clients[e.client] == e.number {
		b.answered++
		b.sendRequest(e.client)
	}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// TestBare checks that the [bare] simulator is deterministic and completes about as many requests
// as the full simulator does for scenarios/bench.toml (3,400 to 4,200).
func TestBare(t *testing.T) {
	for seed := uint64(1); seed <= 3; seed++ {
		one := runBare(seed)
		other := runBare(seed)
		if one.delivered != other.delivered || one.answered != other.answered {
			t.Errorf("seed %d delivers %d messages, then %d", seed, one.delivered, other.delivered)
		}
		if one.answered < 3000 || one.answered > 5000 {
			t.Errorf("seed %d answers %d requests, want 3000 to 5000", seed, one.answered)
		}
	}
}
