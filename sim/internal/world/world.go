// Package world runs a simulated cluster: servers, network, clients and faults around one queue of
// events, on one thread. Its only output is records; judges, stories and pictures read nothing
// else.
//
// Start reading at [World.RunUntil]:
//
//	run.go              the event loop, and how a run ends
//	events.go           what events do to servers, and what servers' actions do to the world
//	messages.go         messages between servers: sent, delivered, lost
//	retransmission.go   lost messages that are sent again
//	host.go             what waits for a server that is paused, slow or blocked by its disk
//	clients.go          what clients ask for, and when
//	client_events.go    what happens to clients, and how each event is dispatched
//	client_messages.go  requests and answers on the network: sent, delivered, lost, or too late
//	groups.go           what other groups on the same machines do to these servers
//	connections.go      how clients and leaders learn that a server is down
//	faults.go           when faults begin and end, and what they do; nemesis.go: drawn faults;
//	                    spared.go: whom they did not strike, though they name them
//	links.go            what faults do to links
//	stalls.go           threads that are held, by faults or by chance
//	crashes.go          crashes, restarts, and servers that stop because their disk failed
//	disk_damage.go      which disks may be damaged, and how
//	transfers.go        leaders that hand over because they were asked to
//	membership.go       servers that join and leave
//	survivor.go         a server that goes on alone, when the others are gone for good
//	leadership.go       whether a leader holds, where a run lasts until one does
//	heal.go             the second phase, in which servers heal; settle.go: how long it may take
//	halt.go             a world in which time has stopped; steps.go: how it goes on by hand
//	inspect.go          looking at a world that has stopped; upcoming.go: what would happen next
package world

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/watchdog"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/groups"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// World is a simulated cluster. The zero value is ready for Reset. A world can be reset and run
// again, and then behaves as a new one would.
//
// What is pending is bounded, so that a world that floods itself ends before it runs out of memory:
// pending() <= pendingMax after every event but the last.
type World struct {
	config   Config // with the numbers drawn for this run
	seed     uint64
	members  raft.ServerSet // the servers that exist now, running or not
	nextID   raft.ServerID  // for the next server that joins
	queue    vtime.Queue
	recorder record.Recorder
	second   secondPhase
	hand     hand
	ending   record.Ending  // 0 until the run has ended
	guarded  *watchdog.Call // in which guests are called; nil without them

	servers []server.Server // by identity; index 0 is unused
	hosts   []host          // by identity
	slow    raft.ServerSet  // servers with a slow processor
	working raft.ServerSet  // servers in the middle of a step that takes time
	backlog []raft.ServerID // servers that must catch up before the next event, in order
	network network.Network
	faults  faults

	nemesis         fault.Nemesis
	plan            fault.Plan    // of the nemesis, within the limits of the configuration
	nemesisDue      vtime.Time    // when the nemesis draws for the first time
	drawn           []fault.Fault // its last draw
	joinedByNemesis int           // servers added by its faults
	stallsLeft      int           // how many more chance may draw
	stallGap        random.Distribution

	stopped raft.ServerSet // servers that stopped because their disk failed, until they restart
	ruined  raft.ServerSet // servers that can never run again: their disk cannot be trusted

	// Another server has become the whole cluster without these: see goOnFrom. Of them, some have
	// been switched off for that.
	leftBehind, switchedOff raft.ServerSet

	changes    []change       // of the membership, still to be made
	abandoned  []change       // no longer asked for, though they were not made
	leavers    raft.ServerSet // every server that was ever asked to leave
	departures int            // servers that have left the cluster and are not switched off yet
	handovers  []handover     // that were asked for

	conditions   []network.LinkCondition // as the faults in force want them
	blocked      fault.Links             // by faults, as last recorded
	clogged      []vtime.Event           // messages that have arrived at a clogged link
	hasBandwidth bool                    // some link has a bandwidth: the size of messages matters
	linksClear   bool                    // messages can be delivered without looking at their link

	waiting    int // messages in inboxes, at clogged links, or held until a write is durable
	pendingMax int // [vtime.PendingMax], except in tests

	clients      []clientState // by number; index 0 is the operator
	clientEvents slots[clientEvent]
	requestsLeft int // requests that are open or have not begun
	open         int // open requests, including those that open sessions
	leaderless   int // lanes that wait until there is a leader to ask
	outage       outage
	leadership   leadership
	preferences  preferences
	groups       groups.Groups // the others on the same machines

	committed raft.Index // the highest commit index of any server so far
	sentBytes uint64     // in messages between servers
}

// Reset makes w the world of config and seed at time 0, before the first event. The records of the
// run go to sink, unless it is nil. Memory of earlier runs is reused, except what only a flood
// needed.
func (w *World) Reset(config *Config, seed uint64, sink record.Sink) {
	w.config, w.seed = config.Of(seed), seed
	w.members, w.nextID = raft.Servers(w.config.Servers), raft.ServerID(w.config.Servers+1)
	w.queue.Reset()
	w.queue.Expect(w.config.Network.RoundTrip() / 2)
	w.config.Client.ReadsAnywhere = w.StaleReads()
	links := w.config.Network
	links.Sessions = w.config.Client.Retry > 0
	w.network.Reset(links, seed, w.everybody(), w.config.Clients)
	w.waiting, w.pendingMax = 0, vtime.PendingMax
	w.conditions, w.clogged = w.conditions[:0], emptied(w.clogged, inboxKept)
	w.hasBandwidth = hasBandwidth(&links)
	w.blocked, w.linksClear = fault.Links{}, !w.network.Retransmits()
	w.committed, w.joinedByNemesis, w.sentBytes = 0, 0, 0
	w.stopped, w.ruined, w.leftBehind, w.switchedOff = 0, 0, 0, 0
	w.second, w.ending, w.leadership = secondPhase{}, 0, leadership{}
	w.changes, w.abandoned, w.leavers, w.departures = w.changes[:0], w.abandoned[:0], 0, 0
	w.handovers, w.hand = w.handovers[:0], hand{}
	w.resetServers()
	w.groups.Reset(&w.config.Groups, &w.config.Server, w.config.Founders(), seed,
		surroundings{w}, &w.queue)
	w.resetClients()
	w.resetFaults(sink)
}

// ReadBy also gives the records of the run to a reader. Call it after Reset. Records that the
// reader has not been given yet reach it when [World.RunUntil] returns.
func (w *World) ReadBy(reader record.Reader) { w.recorder.ReadBy(reader) }

// InspectBy has each step of raft's nodes inspected, and tells the result, which is nil if all is
// right; if tell is nil, nobody looks. Call it after Reset. When something is wrong, readers have
// all records so far: the last is of what the node was given.
func (w *World) InspectBy(tell func(error)) {
	inspected := tell
	if tell != nil {
		inspected = func(err error) {
			if err != nil {
				w.recorder.Flush()
			}
			tell(err)
		}
	}
	for id := range w.servers {
		w.servers[id].InspectBy(inspected)
	}
}

// StaleReads reports whether any server answers reads in this run, and may miss what is committed.
func (w *World) StaleReads() bool { return w.config.Server.Reads == server.ReadStale }

// everybody returns all servers that can exist during the run.
func (w *World) everybody() raft.ServerSet { return raft.Servers(w.config.Identities()) }

// each calls do with each of the servers, in order.
func (w *World) each(servers raft.ServerSet, do func(*server.Server)) {
	for id := servers.Next(raft.None); id != raft.None; id = servers.Next(id) {
		do(&w.servers[id])
	}
}

func (w *World) resetServers() {
	for len(w.servers) <= w.config.Identities() {
		w.servers = append(w.servers, server.Server{})
		w.hosts = append(w.hosts, host{})
	}
	for id := range w.hosts {
		w.hosts[id].reset()
		w.servers[id].RememberIn(nil)
	}
	w.backlog, w.slow, w.working = w.backlog[:0], 0, 0
	w.resetConfigs()
}

// resetConfigs gives each server the common configuration, with its own differences.
func (w *World) resetConfigs() {
	everybody := w.everybody()
	for id := everybody.Next(raft.None); id != raft.None; id = everybody.Next(id) {
		draw := random.NewStream(w.seed, random.Server(uint8(id))).Draw(1, random.Drift)
		w.hosts[id].config = w.config.Server
		w.hosts[id].config.Servers = w.config.Identities()
		w.hosts[id].drift = random.Between(draw, w.config.Drift.Min, w.config.Drift.Max)
	}
	for i := range w.config.Own {
		own := &w.config.Own[i]
		h := &w.hosts[own.Server]
		override(&h.config.ElectionTimeout, own.ElectionTimeout)
		override(&h.config.Disk.Fsync, own.Fsync)
		override(&h.config.Disk.Tail, own.Tail)
		override(&h.config.SyncsBlock, own.SyncsBlock)
		override(&h.drift, own.Drift)
		override(&h.config.Raft.PreVote, own.PreVote)
		override(&h.config.Raft.CheckQuorum, own.CheckQuorum)
	}
	w.resetLeases()
	w.resetWaits()
	w.resetPreferences()
}

// override sets a value to the server's own, if it has one.
func override[T any](value, own *T) {
	if own != nil {
		*value = *own
	}
}

// resetWaits sets the election timeouts that the configuration lists.
func (w *World) resetWaits() {
	if len(w.config.Waits) == 0 {
		return
	}
	for id := range w.hosts {
		w.hosts[id].config.SameWaits = true
	}
	for _, waits := range w.config.Waits {
		w.hosts[waits.Server].config.Waits = waits.Spans
	}
}

// resetLeases sets for how long each server refuses to depose a leader after hearing from it, and
// how long a leader's lease lasts. The first is the server's own shortest election timeout; a
// server that has none can still be asked for its vote, and uses the shortest of all. The lease is
// derived from the shortest of all too, since any majority may have granted it.
func (w *World) resetLeases() {
	shortest, everybody := vtime.Duration(0), w.everybody()
	for id := everybody.Next(raft.None); id != raft.None; id = everybody.Next(id) {
		config := &w.hosts[id].config
		least, _ := config.ElectionTimeout.Bounds()
		config.MinElection = vtime.Duration(least)
		if m := config.MinElection; shortest == 0 || m != 0 && m < shortest {
			shortest = m
		}
	}
	for id := everybody.Next(raft.None); id != raft.None; id = everybody.Next(id) {
		config := &w.hosts[id].config
		if config.MinElection == 0 {
			config.MinElection = shortest
		}
		config.Lease = server.LeaseFor(shortest, w.config.Rho)
		config.Raft.LeaseReads = config.Reads == server.ReadLease
	}
}

// Sticky returns the servers that must not help to depose a leader that they have just heard from:
// asked has the servers that refuse a PreVote, and voting the ones that refuse a vote. A guest
// without CheckQuorum may compare only logs in its pre-votes, and one that starts again without
// PreVote as well.
func (w *World) Sticky() (asked, voting raft.ServerSet) {
	everybody := w.everybody()
	changes := slices.ContainsFunc(w.config.Faults, func(f fault.Fault) bool {
		return f.PreVote != nil
	})
	for id := everybody.Next(raft.None); id != raft.None; id = everybody.Next(id) {
		options := &w.hosts[id].config.Raft
		if options.CheckQuorum {
			voting = voting.With(id)
		}
		if options.CheckQuorum || options.PreVote && !changes && w.hosts[id].config.Protocol == "" {
			asked = asked.With(id)
		}
	}
	return asked, voting
}

// QuorumChecks returns how many heartbeats each server sends in its longest election timeout, if it
// has to step down as a leader that no majority answers; 0 if it has not.
func (w *World) QuorumChecks() (heartbeats [raft.MaxServers + 1]uint64) {
	everybody := w.everybody()
	for id := everybody.Next(raft.None); id != raft.None; id = everybody.Next(id) {
		config := &w.hosts[id].config
		_, high := config.ElectionTimeout.Bounds()
		if high == 0 || config.Heartbeat == 0 || !config.Raft.CheckQuorum {
			continue
		}
		longest := vtime.Duration(high)
		for _, wait := range config.Waits {
			longest = max(longest, wait)
		}
		heartbeats[id] = uint64((longest + config.Heartbeat - 1) / config.Heartbeat)
	}
	return heartbeats
}

// Clocks returns for how long every server at least refuses to depose a leader that it has heard
// from, in true time, and how long any lease may last at most. It returns false if clocks are more
// wrong than leases allow.
func (w *World) Clocks() (minElection, lease vtime.Duration, known bool) {
	minElection, everybody, anyLease := vtime.Duration(vtime.Never), w.everybody(), false
	for id := everybody.Next(raft.None); id != raft.None; id = everybody.Next(id) {
		h := &w.hosts[id]
		if h.drift < -w.config.Rho || h.drift > w.config.Rho {
			return 0, 0, false
		}
		minElection = min(minElection, server.TrueTime(h.config.MinElection, h.drift))
		anyLease = anyLease || h.config.Reads == server.ReadLease
	}
	if anyLease {
		lease = minElection // after that, others may be elected
	}
	return minElection, lease, true
}

// leader returns the running leader with the highest term, or None.
func (w *World) leader() raft.ServerID { return w.leaderAmong(w.members) }

func (w *World) leaderAmong(servers raft.ServerSet) raft.ServerID {
	var leader raft.ServerID
	var highest raft.Term
	for id := servers.Next(raft.None); id != raft.None; id = servers.Next(id) {
		s := &w.servers[id]
		if s.Role() == raft.Leader && s.State() == server.Running && s.Term() > highest {
			leader, highest = id, s.Term()
		}
	}
	return leader
}
