package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
)

// This file generates spurious inputs: inputs that have no cause, but that the contract of
// raftkv/raft allows; see [server.Caller]. Like faults, they end when the cluster heals.

// spuriousInputs schedules the spurious inputs. One task of each enabled kind is pending.
type spuriousInputs struct {
	*environment
	events *clientEvents
	stream random.Stream
	tasks  [spuriousKinds]delayedTask
	count  [spuriousKinds]uint64 // the number of inputs of each kind so far
}

// spuriousKind is a kind of spurious input. Trace hashes depend on the numbers.
type spuriousKind uint8

const (
	falseUnreachable spuriousKind = iota
	repeatedPersisted
	earlyTimeout
	invalidChange
	spuriousKinds
)

func (sp *spuriousInputs) reset(env *environment, events *clientEvents) {
	*sp = spuriousInputs{
		environment: env, events: events, stream: random.NewStream(env.seed, random.Nemesis()),
	}
}

// startSpuriousInputs schedules the first input of each enabled kind.
func (w *World) startSpuriousInputs() {
	sp := &w.spurious
	for kind := range spuriousKinds {
		if sp.meanInterval(kind) != 0 {
			run := func() { w.onSpuriousInput(kind) }
			sp.tasks[kind] = delayedTask{run: run, numbersEvent: true}
			sp.scheduleNext(kind)
		}
	}
}

// meanInterval returns the mean time between the inputs of a kind, or 0 if that kind is disabled.
func (sp *spuriousInputs) meanInterval(kind spuriousKind) vtime.Duration {
	caller := &sp.config.Server.Caller
	return [spuriousKinds]vtime.Duration{
		caller.FalseUnreachable, caller.RepeatPersisted, caller.EarlyTimeouts,
		caller.InvalidChanges,
	}[kind]
}

// scheduleNext schedules the next input of an enabled kind.
func (sp *spuriousInputs) scheduleNext(kind spuriousKind) {
	sp.count[kind]++
	wait := random.Between(sp.draw(kind, random.SpuriousWait), 1, 2*int64(sp.meanInterval(kind)))
	sp.events.scheduleTask(&sp.tasks[kind], vtime.Duration(wait))
}

// draw returns random bits for the pending input of a kind. Trace hashes depend on the ordinals:
// the kinds alternate in groups of three, and each group has its own range.
func (sp *spuriousInputs) draw(kind spuriousKind, purpose random.Purpose) uint64 {
	const group = 3
	i := uint64(kind)
	return sp.stream.Draw((i/group)<<32+sp.count[i]*group+i%group, purpose)
}

// pickServer returns a random element of set, which must not be empty.
func pickServer(bits uint64, set raft.ServerSet) raft.ServerID {
	return set.Nth(int(random.Below(bits, uint64(set.Len()))))
}

// onSpuriousInput passes a spurious input to a random server. The input is omitted if that server
// is down or busy.
func (w *World) onSpuriousInput(kind spuriousKind) {
	if w.phase.healed || w.cluster.members == 0 {
		return
	}
	sp := &w.spurious
	s := &w.cluster.servers[pickServer(sp.draw(kind, random.SpuriousServer), w.cluster.members)]
	detail := sp.draw(kind, random.SpuriousDetail)
	sp.scheduleNext(kind)
	switch {
	case kind == invalidChange:
		w.requestInvalidChange(detail)
	case !w.hosts.isFree(s):
	case kind == falseUnreachable:
		w.reportFalseUnreachable(s, detail)
	case kind == earlyTimeout:
		s.ExpireEarly(raft.Timer(random.Between(detail, 1, int64(raft.TimerCount)-1)))
	case s.CanRepeatPersisted():
		w.learnPersisted(s)
	}
}

// requestInvalidChange asks the leader for a configuration that no cluster can have. Other servers
// reject every change, so they are not asked.
func (w *World) requestInvalidChange(bits uint64) {
	leader := w.cluster.leader()
	s := &w.cluster.servers[leader]
	if leader == raft.None || !w.hosts.isFree(s) {
		return
	}
	m := s.Membership()
	invalid := [...]raft.Membership{
		{},
		{Learners: m.Members()},
		{Voters: m.Voters.With(leader), Learners: m.Learners.With(leader)},
		{Voters: m.Voters, Learners: m.Learners, Outgoing: m.Voters},
	}
	w.recorder.Next()
	s.ChangeMembership(invalid[random.Below(bits, uint64(len(invalid)))])
	w.execute(s)
}

// reportFalseUnreachable tells s that a server is down. Half of the reports to a follower name the
// leader. The others name any server, even s itself or one that has been removed. A guest
// gets reports only as leader and only about its peers; see guest.Protocol.Reachability.
func (w *World) reportFalseUnreachable(s *server.Server, bits uint64) {
	// Not cluster.identities, which is smaller in the saved scenario of a run with a nemesis.
	started := raft.Servers(int(w.cluster.nextID) - 1)
	peer := pickServer(bits, started)
	leader := w.cluster.leader()
	if bits&1 == 0 && leader != raft.None && leader != s.ID() {
		peer = leader
	}
	isPeer := peer != s.ID() && s.Membership().Members().Has(peer)
	if w.config.Server.Protocol != "" && (s.Role() != raft.Leader || !isPeer) {
		return
	}
	w.recorder.Next()
	s.NotifyFalseUnreachable(peer)
	w.execute(s)
}
