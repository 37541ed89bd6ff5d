package cases

import (
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/stats"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Runs is how many runs a case has, with the seeds from 1 on.
const Runs = 100

// few runs are enough to see which fault explains the end of a leadership.
const few = 20

// runs are what the runs of a scenario show.
type runs struct {
	same   int       // in how many the leader is lost as in the logs
	costs  []float64 // by the measure of the scene, in nanoseconds, by seed
	failed int       // in how many a check failed
}

// measure is what a lost leader costs, as studies measure it.
type measure struct {
	name, words string
	of          func(r *lab.Result) float64
}

var (
	leaderless = measure{"leaderless", "nobody leads", func(r *lab.Result) float64 {
		all, _ := r.Numbers.WithoutLeader()
		return float64(all)
	}}
	outage = measure{"outage", "nobody is answered",
		func(r *lab.Result) float64 { return float64(r.Unavailable) }}
)

// measure returns the measure that counts. A leader that waits for its disk still leads, and
// answers nobody.
func (s *scene) measure() measure {
	if s.hasSlowDisk() {
		return outage
	}
	return leaderless
}

// run runs a scenario of the scene.
func (s *scene) run(as *scenario.Scenario, seeds int) (all runs) {
	world, cost := lab.Lab{Unread: lab.Unread{Hash: true, Marks: true}}, s.measure()
	for seed := range seeds {
		f := ending{leader: s.lost.Leader}
		result := world.Run(as, uint64(seed+1), f.observe)
		all.costs = append(all.costs, cost.of(&result))
		if s.isLike(&f) {
			all.same++
		}
		if result.Status != lab.Pass {
			all.failed++
		}
	}
	return all
}

// mean returns the mean cost, as a study has it.
func (r *runs) mean() time.Duration { return time.Duration(stats.Mean(r.costs, 1).Mean) }

// isLike reports whether the leader of a run was lost as that of the logs: for that reason, and at
// that time, give or take what chance and the stamps of the logs allow.
func (s *scene) isLike(f *ending) bool {
	cause, late := f.end(), time.Duration(f.at)-s.lost.To.Sub(s.start)
	return cause != answer.NotKnown && cause == s.cause() &&
		late.Abs() <= 2*s.longestWait()+s.cluster.Grain
}

// cause returns one cause for all that a run shows as the same: whether a leader that is cut off
// gives up first or is replaced first is chance, and a server that stands still is not heard.
func (s *scene) cause() answer.Cause {
	switch cause := s.lost.End.Cause; cause {
	case answer.Outranked:
		if s.next.Term == s.lost.End.Term && s.next.Term != 0 { // it won: nobody heard the leader
			return answer.Unheard
		}
		return cause
	case answer.NoQuorum, answer.StoodStill:
		return answer.Unheard
	case answer.Gone:
		return answer.Crashed
	case answer.Stopped:
		if s.lost.End.Handed {
			return answer.HandedOver
		}
		return answer.Crashed
	default:
		return cause
	}
}

// ending watches how the first leader of a run is lost.
type ending struct {
	leader   raft.ServerID
	term     raft.Term // that it leads
	asked    bool      // to hand over
	removed  bool      // from the cluster
	outdated raft.Term // that unseated it; if nobody wins that one, it was in vain
	cause    answer.Cause
	at       int64 // in nanoseconds
}

func (f *ending) observe(r *record.Record) {
	if f.cause != answer.NotKnown {
		return
	}
	switch own := r.Server == f.leader; {
	case r.Kind == record.BecameLeader && f.term == 0:
		if f.term = r.Term; !own {
			f.cause = answer.LogsEnd // another server led first: that is another story
		}
	case r.Kind == record.BecameLeader:
		f.lose(r, f.replaced(r.Term))
	case !own || f.term == 0:
	case r.Kind == record.TransferAsked:
		f.asked = r.Success
	case r.Kind == record.ChangeAsked:
		f.removed = r.Success && !r.Membership.Electors().Has(f.leader)
	case r.Kind == record.BecameFollower && f.removed:
		f.lose(r, answer.TakenOut)
	case r.Kind == record.Crashed && f.outdated == 0:
		f.lose(r, answer.Crashed)
	case r.Kind == record.BecameFollower && r.Term == f.term:
		f.lose(r, answer.Unheard)
	case r.Kind == record.BecameFollower && f.outdated == 0:
		f.outdated, f.at = r.Term, int64(r.At)
	}
}

func (f *ending) lose(r *record.Record, why answer.Cause) {
	if f.cause = why; f.outdated == 0 {
		f.at = int64(r.At)
	}
}

// replaced returns how the leader was lost to one of a later term.
func (f *ending) replaced(term raft.Term) answer.Cause {
	switch {
	case f.asked:
		return answer.HandedOver
	case f.outdated != 0 && f.outdated != term:
		return answer.Outranked
	}
	return answer.Unheard
}

// end returns how the leader was lost by the end of the run; [answer.NotKnown] if it was not.
func (f *ending) end() answer.Cause {
	if f.cause == answer.NotKnown && f.outdated != 0 {
		return answer.Outranked
	}
	return f.cause
}
