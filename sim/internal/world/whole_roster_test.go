package world

import (
	"testing"

	"pgregory.net/rapid"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/claims"
)

type rosterCall struct {
	name claims.Call
	id   raft.ServerID
}

// applyTo returns the configuration of a cluster after the call.
func (c rosterCall) applyTo(m raft.Membership) raft.Membership {
	without := raft.Membership{Voters: m.Voters.Without(c.id), Learners: m.Learners.Without(c.id)}
	switch isMember := m.Members().Has(c.id); {
	case c.name == claims.Remove:
		return without
	case c.name == claims.Add, c.name == claims.Promote:
		return raft.Membership{Voters: without.Voters.With(c.id), Learners: without.Learners}
	case c.name == claims.AddLearner && !isMember, c.name == claims.Demote && isMember:
		return raft.Membership{Voters: without.Voters, Learners: without.Learners.With(c.id)}
	}
	return m
}

// TestRosterCoversEveryOutcome compares a roster with a cluster in which each call without a
// response takes effect at any later time, or never.
func TestRosterCoversEveryOutcome(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := roster{voters: raft.Servers(3)}
		actual := raft.Membership{Voters: raft.Servers(3)}
		var delayed []rosterCall
		for range 12 {
			id := raft.ServerID(rapid.IntRange(1, 5).Draw(t, "server"))
			names := []claims.Call{claims.Add, claims.AddLearner}
			if (r.voters | r.learners).Has(id) {
				names = []claims.Call{claims.Ready, claims.Promote, claims.Demote, claims.Remove}
			}
			c := rosterCall{rapid.SampledFrom(names).Draw(t, "call"), id}
			switch rapid.IntRange(0, 3).Draw(t, "fate") {
			case 0, 1:
				r, actual = r.after(c.name, id), c.applyTo(actual)
			case 2:
				r, delayed = r.inDoubt(c.name, id), append(delayed, c)
			}
			if len(delayed) > 0 && rapid.Bool().Draw(t, "arrives") {
				actual = rapid.SampledFrom(delayed).Draw(t, "late call").applyTo(actual)
			}
			if r.certainMembers()&^actual.Members() != 0 || r.certainVoters()&^actual.Voters != 0 {
				t.Fatalf("got roster %+v, want its certain members and voters to be in %v", r, actual)
			}
			for lost := range raft.Servers(5) + 1 {
				if r.tolerates(lost) && !actual.HasMajority(r.certainMembers()&^lost) {
					t.Fatalf("the roster %+v tolerates the loss of %v, but %v does not", r, lost, actual)
				}
			}
		}
	})
}

func TestRosterTolerates(t *testing.T) {
	three := roster{voters: raft.Servers(3)}
	for i, c := range []struct {
		roster roster
		lost   raft.ServerSet
		want   bool
	}{
		{three, raft.SetOf(1), true},
		{three.inDoubt(claims.Add, 4), 0, true},
		{three.inDoubt(claims.Add, 4), raft.SetOf(1), false},
		{three.inDoubt(claims.AddLearner, 4), raft.SetOf(1), true},
		{three.after(claims.Add, 4), raft.SetOf(1), false},
		{three.after(claims.Add, 4).after(claims.Ready, 4), raft.SetOf(1), true},
		{three.inDoubt(claims.Remove, 1), raft.SetOf(1), true},
		{three.inDoubt(claims.Remove, 1), raft.SetOf(2), false},
	} {
		if got := c.roster.tolerates(c.lost); got != c.want {
			t.Errorf("case %d: tolerates(%v) = %v, want %v", i, c.lost, got, c.want)
		}
	}
}
