package server

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/record"
)

var threeVoters = raft.Membership{Voters: raft.Servers(3)}

// configuration returns a log entry that holds the membership m.
func configuration(term raft.Term, m raft.Membership) raft.Entry {
	return raft.Entry{Term: term, Kind: raft.Configuration, Command: m.Encode()}
}

// TestAMembershipChangeIsRecordedWithItsEntry checks that ChangeMembership reports whether a change
// was accepted, both in its result and in the trace.
func TestAMembershipChangeIsRecordedWithItsEntry(t *testing.T) {
	r := newHarness(t)
	learner := raft.Membership{Voters: raft.Servers(3), Learners: raft.SetOf(4)}
	var records []record.Record
	asks := func(to raft.Membership, want bool) {
		t.Helper()
		r.clock.Reset(func(rec *record.Record) {
			if rec.Kind == record.ChangeAsked || rec.Kind == record.Appended {
				records = append(records, *rec)
			}
		})
		if r.server.ChangeMembership(to) != want {
			t.Errorf("ChangeMembership(%+v) = %v, want %v", to, !want, want)
		}
		r.actAll()
	}
	asks(learner, false)
	r.clock.Reset(r.observe)
	r.lead()
	asks(learner, true)
	asks(threeVoters, false)

	refused := record.Record{
		Kind: record.ChangeAsked, Server: 1, Membership: learner, Number: uint64(raft.NotLeader),
		Text: frozen.NotLeader,
	}
	asked := configuration(1, learner)
	entry := record.Record{Kind: record.Appended, Server: 1, Term: 1}
	entry.SetEntry(2, &asked)
	taken := record.Record{
		Kind: record.ChangeAsked, Server: 1, Term: 1, Membership: learner, Success: true,
	}
	pending := record.Record{
		Kind: record.ChangeAsked, Server: 1, Term: 1, Membership: threeVoters,
		Number: uint64(raft.ChangePending), Text: frozen.ChangePending,
	}
	for i, want := range []record.Record{refused, entry, taken, pending} {
		if len(records) != 4 || records[i] != want {
			t.Fatalf("records\n%+v, want at %d\n%+v", records, i, want)
		}
	}
}

// TestMemberships_IncludesDiskMembershipAfterCrash checks that Memberships includes the membership
// on a crashed server's disk. That membership may be older than the one in use before the crash.
func TestMemberships_IncludesDiskMembershipAfterCrash(t *testing.T) {
	r := newHarness(t)
	learner := raft.Membership{Voters: raft.Servers(3), Learners: raft.SetOf(4)}
	r.receive(appendEntries(2, 1, at(0, 0), 0, configuration(1, learner)))
	if got := slices.Collect(r.server.Memberships()); len(got) != 1 || got[0] != learner {
		t.Errorf("Memberships() = %+v, want only %+v", got, learner)
	}
	r.server.Crash()
	if got := slices.Collect(r.server.Memberships()); !slices.Contains(got, threeVoters) {
		t.Errorf("after a crash: Memberships() = %+v, want it to include %+v", got, threeVoters)
	}
}

// TestAConfigurationDoesNotChangeTheStore checks that a configuration entry is applied like any
// other entry but leaves the store unchanged.
func TestAConfigurationDoesNotChangeTheStore(t *testing.T) {
	r := newHarness(t)
	r.receive(appendEntries(2, 1, at(0, 0), 2, entry(1, 1), configuration(1, threeVoters)))
	if r.server.Applied() != 2 || contentOf(r.server.Store()) != storeOf(1) {
		t.Errorf("got applied index %d and store %q, want 2 and %q",
			r.server.Applied(), contentOf(r.server.Store()), storeOf(1))
	}
}

// TestSnapshot_HoldsMembershipAsOfLastEntry checks that a snapshot holds the membership as of its
// last entry rather than the current one, and that a restart recovers it.
func TestSnapshot_HoldsMembershipAsOfLastEntry(t *testing.T) {
	one := raft.Membership{Voters: raft.Servers(3), Learners: raft.SetOf(4)}
	two := raft.Membership{Voters: raft.Servers(3), Learners: raft.SetOf(4, 5)}
	config := snapshotConfig()
	config.Raft.TrailingEntries = 0
	r := newHarnessWith(t, config)
	r.receive(appendEntries(2, 1, at(0, 0), 3, entry(1, 1), configuration(1, one), entry(1, 2),
		configuration(1, two)))
	for range 3 {
		r.syncDone()
	}
	n := r.server.Node()
	if n.Snapshot().Index != 3 || n.Snapshot().Membership != one || n.Membership() != two {
		t.Fatalf("got snapshot %+v and membership %+v, want index 3 with %+v, and %+v",
			n.Snapshot(), n.Membership(), one, two)
	}
	r.crash()
	r.server.Restart()
	if n.FirstIndex() != 4 || n.MembershipAt(3) != one || n.Membership() != two {
		t.Errorf("after the restart: got first index %d and memberships %+v, then %+v; want 4 and %+v, then %+v",
			n.FirstIndex(), n.MembershipAt(3), n.Membership(), one, two)
	}
	// A new leader overwrites the uncommitted entry after the snapshot.
	r.receive(appendEntries(3, 2, at(3, 1), 3, entry(2, 3)))
	if n.Membership() != one {
		t.Errorf("after its entry was overwritten: got membership %+v, want %+v", n.Membership(), one)
	}
}

// TestAJoiningServerTakesNoSnapshotBeforeItKnowsTheMembers checks that a joining server takes no
// snapshot until it has learned the membership, which the snapshot must contain.
func TestAJoiningServerTakesNoSnapshotBeforeItKnowsTheMembers(t *testing.T) {
	joint := raft.Membership{Voters: raft.SetOf(2, 3), Learners: raft.SetOf(1)}
	r := newHarnessWith(t, snapshotConfig())
	r.server.Start(1, raft.Membership{}, &r.config, 1, &r.queue, &r.clock)
	r.newLines()
	r.receive(appendEntries(2, 1, at(0, 0), 4, entry(1, 1), entry(1, 2), entry(1, 3), entry(1, 4)))
	r.syncDone()
	r.want("became_follower", "appended 1", "appended 2", "appended 3", "appended 4", "committed 4",
		"written 1", "sync 1", "held AppendEntriesResponse for 1",
		"applied 1", "applied 2", "applied 3", "applied 4",
		"persisted 1", "send AppendEntriesResponse to n2")
	r.receive(appendEntries(2, 1, at(4, 1), 6, configuration(1, joint), entry(1, 5)))
	r.want("appended 5", "appended 6", "committed 6", "written 2", "sync 2",
		"held AppendEntriesResponse for 2", "applied 5", "snapshot_taken 5", "snapshot_written 5 by 3",
		"applied 6")
	r.syncDone()
	r.syncDone()
	if got := r.server.Node().Snapshot(); got.Membership != joint {
		t.Errorf("got snapshot membership %+v, want %+v", got.Membership, joint)
	}
}

// TestARetiredServerDoesNothing checks that a retired server does nothing further, regardless of
// its earlier state.
func TestARetiredServerDoesNothing(t *testing.T) {
	for _, state := range []func(r *harness){
		func(*harness) {},
		func(r *harness) { r.server.Pause() },
		func(r *harness) { r.server.Crash() },
		func(r *harness) { m := candidate(3, 9); r.server.Receive(&m) },
	} {
		r := newHarnessWith(t, snapshotConfig())
		runScript(r, snapshotScript, -1)
		state(r)
		r.newLines()
		r.server.Retire()
		r.want("retired")
		r.actAll()
		r.server.SyncDone(r.sync)
		if timer := r.next(); timer != 0 || r.server.State() != Down || r.server.HasDiskUpdate() {
			t.Errorf("got timer %v, State() = %v, HasDiskUpdate() = %v, want no timer, down, false",
				timer, r.server.State(), r.server.HasDiskUpdate())
		}
		r.want()
		if d := r.server.Disk().Durable(); d.HardState != (raft.HardState{}) || d.Snapshot.Index != 0 {
			t.Errorf("the disk of a retired server holds %+v, want nothing", d)
		}
	}
}
