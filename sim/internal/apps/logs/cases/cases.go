// Package cases turns what happened to a cluster of real servers into a scenario, runs that, and
// says which settings would have helped.
//
// A case is the part around one lost leader. Start reading at [New]:
//
//	scene.go     which leader, and what went wrong around it
//	settings.go  timers and votes, as the logs or the programs' sources have them
//	file.go      the scenario as a file, with what the logs do not say marked
//	runs.go      whether the scenario shows what the logs show
//	advice.go    which setting is better, and by how much
package cases

import (
	"errors"
	"fmt"
	"io"
	"time"

	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/scenario"
)

// Case is the part of what happened around one lost leader, as a scenario.
type Case struct {
	scene *scene
	text  string // of the file, without the comment at its top
	runs  runs
}

// New returns the case of the leader of whom the logs say most, of those that were lost between two
// moments. The error says why there is none.
func New(c *cluster.Cluster, a *answer.Answer, from, to time.Time) (*Case, error) {
	if len(c.Servers) < 2 {
		return nil, errors.New("the logs name no second server: want those of a cluster")
	}
	s := sceneOf(c, a, from, to)
	if s == nil {
		return nil, none(c, a)
	}
	best, err := s.explain(a.Faults)
	faster, are := s.settings.faster()
	if err != nil || best.lasts() || !are {
		return best, err
	}
	s.settings = faster
	if next, err := s.explain(a.Faults); err == nil && next.shows() && next.lasts() {
		best = next
	}
	return best, nil
}

// none says that no leader was lost in a part of the logs, and when one was.
func none(c *cluster.Cluster, a *answer.Answer) error {
	if other := sceneOf(c, a, c.Began, c.Ended); other != nil {
		return fmt.Errorf("no leader was lost in that time, want one with %s in it",
			answer.Clock(c, other.lost.To))
	}
	return errors.New("no leader was lost, as far as the logs show: there is no case")
}

// explain returns the case with the faults that explain best how the leader was lost.
func (s *scene) explain(faults []answer.Fault) (*Case, error) {
	certain, likely := s.known(faults)
	s = s.with(certain...)
	best, err := s.play(few)
	// Of what is not certain, one fault has a place if the rest does not explain what happened.
	for _, one := range append(likely, s.guess()...) {
		if err != nil || best.shows() && best.lasts() {
			break
		}
		var next *Case
		if next, err = s.with(one).play(few); err == nil && next.score() > best.score() {
			best = next
		}
	}
	if err != nil {
		return nil, err
	}
	return best.scene.play(Runs)
}

// score is higher the more of what happened the case explains.
func (c *Case) score() int {
	if c.lasts() {
		return c.runs.same + 1
	}
	return c.runs.same
}

// lasts reports whether nobody leads for as long as in the logs, to a factor of two, in one of ten
// runs: the logs are of a single case, with its luck. It is true if no next leader shows.
func (c *Case) lasts() bool {
	s := c.scene
	if s.next.From.IsZero() {
		return true
	}
	shortest, longest := s.gap()-s.cluster.Grain, s.gap()+s.cluster.Grain
	if s.lost.End.Latest {
		longest += s.settings.election
	}
	like := 0
	for _, gap := range c.runs.costs {
		if 2*gap >= float64(shortest) && gap <= 2*float64(longest) {
			like++
		}
	}
	return 10*like >= len(c.runs.costs)
}

// play writes the scenario of a scene, and runs it with so many seeds.
func (s *scene) play(seeds int) (*Case, error) {
	c := &Case{scene: s, text: s.body()}
	read, err := scenario.Parse("case.toml", []byte(c.text))
	if err != nil {
		return nil, fmt.Errorf("the logs make no scenario: %w", err)
	}
	c.runs = s.run(read, seeds)
	return c, nil
}

// shows reports whether the leader is lost as in the logs in most runs.
func (c *Case) shows() bool { return 2*c.runs.same > len(c.runs.costs) }

// Doubt says why the case does not show what the logs show; "" if it does.
func (c *Case) Doubt() string {
	switch {
	case c.shows():
		return ""
	case c.scene.cause() == answer.NotKnown || c.scene.cause() == answer.Unsaid:
		return "the logs do not say why the leader was lost: the fault that did it is missing"
	}
	return fmt.Sprintf("only in %d of %d runs is the leader lost as in the logs: something that "+
		"mattered is missing", c.runs.same, Runs)
}

// Write writes the case as a scenario file.
func (c *Case) Write(w io.Writer) error {
	_, err := io.WriteString(w, c.head()+c.text)
	return err
}
