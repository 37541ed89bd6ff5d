package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftkv/raft"
)

const electionTimeout = 200 * time.Millisecond

// A replica drives a node. Only the functions in tasks use its other fields.
type replica struct {
	tasks chan func()

	node    raft.Node
	out     raft.Output
	disk    raft.Durable
	values  map[string]string
	applied raft.Index
	waiting map[raft.LogState]chan string
	armed   [raft.TimerCount]int // counts the restarts of each timer
	peers   map[raft.ServerID]chan []byte
}

func newReplica(first raft.Membership) *replica {
	r := &replica{
		tasks: make(chan func()), values: map[string]string{},
		waiting: map[raft.LogState]chan string{}, peers: map[raft.ServerID]chan []byte{},
	}
	r.node.Init(raft.ServerID(*id), first, raft.Options{PreVote: true, CheckQuorum: true}, &r.out)
	syncPath(".")
	if data, err := os.ReadFile("state"); err == nil {
		must(json.Unmarshal(data, &r.disk))
		unquote(r.disk.Entries)
		if bug == "old-members" && first.Voters != 0 && r.disk.Snapshot.Index > 0 {
			r.disk.Snapshot.Membership = first
		}
		r.node.Restart(r.disk, &r.out)
		r.restore()
	} else {
		log.Print("starting with an empty disk")
	}
	r.execute()
	return r
}

// do runs a task, and waits for it.
func (r *replica) do(task func()) {
	done := make(chan bool)
	r.tasks <- func() { task(); close(done) }
	<-done
}

// step steps the node. The result of a request goes to a channel.
func (r *replica) step(in raft.Input, result chan string) {
	switch r.node.Step(&in, &r.out); {
	case result == nil:
	case r.out.Refusal != 0:
		result <- fmt.Sprint("rejected: ", r.out.Refusal)
	case r.out.Proposed.Index == 0:
		result <- "ok"
	default:
		r.waiting[r.out.Proposed] = result
	}
	r.execute()
}

func (r *replica) execute() {
	wrote := r.save()
	for _, m := range r.out.Messages {
		r.send(m)
	}
	for r.applied < r.out.ApplyThrough {
		r.applyNext()
	}
	for timer := range raft.TimerCount {
		if r.out.Arm.Has(timer) {
			r.arm(timer)
		}
	}
	if wrote {
		last := raft.LogState{Index: r.node.LastIndex(), Term: r.node.LastTerm()}
		p := raft.Persistence{HardState: r.disk.HardState, LogState: last}
		r.step(raft.Input{Type: raft.Persisted, Persistence: p}, nil)
	}
	if r.applied >= r.disk.Snapshot.Index+10 {
		r.snapshot()
	}
}

func (r *replica) applyNext() {
	r.applied++
	e := r.node.Entry(r.applied)
	verb, operands, _ := strings.Cut(e.Command, " ")
	key, value, _ := strings.Cut(operands, " ")
	switch verb {
	case "put":
		r.values[key] = value
	case "get":
		value = r.values[key]
	case "members":
		value = fmt.Sprint(r.node.MembershipAt(r.applied))
	}
	if result := r.waiting[raft.LogState{Index: r.applied, Term: e.Term}]; result != nil {
		result <- "ok " + value
	}
}

func (r *replica) arm(timer raft.Timer) {
	d := electionTimeout
	if timer == raft.HeartbeatTimer {
		d /= 4
	} else if timer == raft.ElectionTimer {
		d += rand.N(d)
	}
	r.armed[timer]++
	armed := r.armed[timer]
	time.AfterFunc(d, func() {
		r.do(func() {
			if r.armed[timer] == armed {
				r.step(raft.Input{Type: raft.Timeout, Timer: timer}, nil)
			}
		})
	})
}

// save carries out the writes of the last step, and reports whether there were any.
func (r *replica) save() bool {
	out, d := &r.out, &r.disk
	if !out.SaveHardState && out.SaveFrom == 0 && !out.InstallSnapshot {
		return false
	}
	if out.InstallSnapshot {
		d.Snapshot = out.Snapshot
		r.restore()
	}
	r.write()
	return true
}

// write replaces the file with the snapshot and the node's later state.
func (r *replica) write() {
	d := &r.disk
	d.HardState, d.Base, d.Entries = r.node.Hard(), d.Snapshot.LogState, nil
	for i := d.Base.Index + 1; i <= r.node.LastIndex(); i++ {
		d.Entries = append(d.Entries, r.node.Entry(i))
	}
	d.Entries = quoted(d.Entries)
	must(os.WriteFile("state.new", encode(d), 0o666))
	syncPath("state.new")
	must(os.Rename("state.new", "state"))
	syncPath(".")
}

func syncPath(path string) {
	f, err := os.Open(path)
	must(err)
	must(f.Sync())
	must(f.Close())
}

func encode(v any) []byte {
	data, err := json.Marshal(v)
	must(err)
	return data
}

// quoted returns a copy of entries whose commands JSON can hold, although some are binary.
func quoted(entries []raft.Entry) []raft.Entry {
	entries = slices.Clone(entries)
	for i, e := range entries {
		entries[i].Command = strconv.Quote(e.Command)
	}
	return entries
}

func unquote(entries []raft.Entry) {
	for i, e := range entries {
		entries[i].Command, _ = strconv.Unquote(e.Command)
	}
}

func (r *replica) restore() {
	clear(r.values)
	if r.applied = r.disk.Snapshot.Index; r.applied > 0 && !(bug == "empty-joiner" && *voters == "") {
		must(json.Unmarshal([]byte(r.disk.Snapshot.Data), &r.values))
	}
}

func (r *replica) snapshotOnRequest() {
	if bug == "snapshot-window" {
		os.Remove("state")
		r.write()
	}
	r.snapshot()
}

func (r *replica) snapshot() {
	if r.applied == r.disk.Snapshot.Index || r.node.MembershipAt(r.applied).Voters == 0 {
		return
	}
	r.disk.Snapshot = raft.Snapshot{
		LogState:   raft.LogState{Index: r.applied, Term: r.node.Entry(r.applied).Term},
		Membership: r.node.MembershipAt(r.applied), Data: string(encode(r.values)),
	}
	r.write()
	r.step(raft.Input{Type: raft.SnapshotTaken, Snapshot: r.disk.Snapshot}, nil)
}

// send queues a message, or drops it if the queue is full.
func (r *replica) send(m raft.Message) {
	if r.peers[m.To] == nil {
		r.peers[m.To] = make(chan []byte, 16)
		go forward(r.peers[m.To], m.To.String()+":7000")
	}
	m.Entries = quoted(m.Entries)
	select {
	case r.peers[m.To] <- encode(m):
	default:
	}
}

func forward(queue chan []byte, address string) {
	for data := range queue {
		c, err := net.DialTimeout("tcp", address, electionTimeout)
		if err != nil {
			continue
		}
		for _, err = c.Write(data); err == nil; {
			_, err = c.Write(<-queue)
		}
		c.Close()
	}
}

func (r *replica) receive(c net.Conn) {
	defer c.Close()
	for in := json.NewDecoder(c); ; {
		var m raft.Message
		if in.Decode(&m) != nil {
			return
		}
		unquote(m.Entries)
		r.do(func() { r.step(raft.Input{Type: raft.Receive, Message: &m}, nil) })
	}
}
