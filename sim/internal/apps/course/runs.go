package course

import (
	"fmt"
	"io/fs"
	"strings"

	files "raftkv/sim/course"
	"raftkv/sim/guest"
	"raftkv/sim/internal/apps/shrink"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Each scenario of a step is run with so many seeds. A module takes longer, and has fewer.
const (
	seeds          = 100
	seedsOfModules = 50
)

// The search for a small case may take so many events, and its story is told in so many lines.
const (
	eventsToShrink = 1_000_000
	linesOfStory   = 30
)

// run runs the scenarios of a step, and returns the first failure. If the verdict has a mistake
// already, the failure only gets a name.
func (v *Verdict) run(protocol *guest.Protocol, step int) *Mistake {
	names, _ := fs.Glob(files.Files, fmt.Sprintf("runs/%d-*.toml", step))
	count := uint64(seeds)
	if guest.IsFile(protocol.Name) {
		count = seedsOfModules
	}
	var l timelimit.Lab
	for _, name := range names {
		data, _ := files.Files.ReadFile(name)
		s, err := scenario.Read(scenario.Input{
			Name: strings.TrimPrefix(name, "runs/"), Data: data,
			Set: []scenario.Assignment{{Key: "protocol", Value: protocol.Name}},
		})
		if err != nil {
			return &Mistake{
				ID:    "invalid-scenario",
				Name:  "cannot run the step's scenario with this implementation",
				Shown: strings.Split(err.Error(), "\n"),
			}
		}
		for seed := uint64(1); seed <= count; seed++ {
			markPage(newPage)
			switch r := l.Run(s.Scenario, seed, nil); {
			case r.Status == lab.Pass:
				v.Runs++
			case v.Mistake != nil:
				return mistakeOf(&r)
			default:
				return failure(s.Scenario, &r)
			}
		}
	}
	return nil
}

// mistakeOf returns the mistake of a failed run, without details.
func mistakeOf(r *lab.Result) *Mistake {
	id, name := "run-failed", "a simulated cluster does not meet the scenario's expectations"
	switch {
	case r.Violation != nil:
		id = idOf("violation", r.Violation.Check)
		name = fmt.Sprintf("a simulated cluster violates %v", r.Violation.Check)
	case r.Stuck != "":
		id, name = "endless-step", "a step does not return"
	case r.Ending == record.Exhausted:
		id, name = "endless-messages", "the servers exchange messages in an endless loop"
	}
	return &Mistake{ID: id, Name: name, Shown: []string{}}
}

// failure tells a run that has failed, by its smallest case.
func failure(s *scenario.Scenario, r *lab.Result) *Mistake {
	from := fmt.Sprintf("%s with seed %d", r.Scenario, r.Seed)
	s.Seed = &r.Seed
	m := mistakeOf(r)
	m.Scenario = string(s.Short())
	m.Question = "No exercise up to this step identifies this bug. Which server is the first to " +
		"deviate from Figure 2?"
	if r.Violation == nil {
		if r.Stuck != "" {
			m.Question = questionOfLoops
		} else if r.Ending == record.Exhausted {
			m.Question = "Which response makes a server send a request that gets the same " +
				"response again?"
		}
		m.Shown = []string{fmt.Sprintf("%s: %s after %d events. %s%s", from, r.Status, r.Events,
			r.Stuck, strings.Join(r.Unmet, "; "))}
		return m
	}
	seed, broken := r.Seed, *r.Violation
	small, isSmall := shrink.Shrink(s, seed, shrink.Options{Events: eventsToShrink})
	if isSmall && small.Scenario.Cluster.Servers > 1 { // the course has no server that is alone
		s, seed, broken = small.Scenario, small.Seed, small.Violation
		m.Scenario = string(small.TOML(from, 100))
	}
	m.Rule = broken.Check.Rule()
	var told strings.Builder
	tale := timeline.New(&told, timeline.Options{
		Servers: s.Cluster.Identities(), Clients: s.Cluster.Clients, Width: text.Width - 4,
		Protocol: s.Cluster.Server.Protocol,
	})
	markPage(newPage)
	new(lab.Lab).Walk(s, seed, tale.Observe).To(lab.AfterEvent(broken.Event))
	tale.Pause()
	lines := strings.Split(strings.TrimRight(told.String(), "\n"), "\n")
	m.Shown = append(lines[max(0, len(lines)-linesOfStory):], broken.Message)
	if r.Where != "" {
		m.Shown = append(m.Shown, r.Where)
	}
	return m
}
