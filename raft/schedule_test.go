package raft_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// This file records, replays, and shrinks random schedules. rapid's shrinker works on random bits
// and stops after a time limit; this one works on whole actions and is deterministic. It also
// serves the tests that generate schedules from fixed seeds.

// schedule is a replayable run of a cluster. Its first step creates the cluster.
type schedule []scheduleStep

// scheduleStep is an action, by name, and the random choices that it made.
type scheduleStep struct {
	action  string
	choices []choice
}

// choice is one result of a [chance].
type choice struct {
	label string
	value int
}

// setupAction is the action of the first step of a schedule.
const setupAction = "cluster"

// record starts a new step of c.schedule, and returns a chance that records its results there.
func (c *cluster) record(action string, pick chance) chance {
	c.schedule = append(c.schedule, scheduleStep{action: action})
	return func(label string, n int) int {
		step := &c.schedule[len(c.schedule)-1]
		value := pick(label, n)
		step.choices = append(step.choices, choice{label, value})
		return value
	}
}

// recordedCluster is like clusterOf, but starts the schedule of the cluster and gives all servers
// the bug b.
func recordedCluster(pick chance, f flavour, b bug) *cluster {
	var setup cluster
	pick = setup.record(setupAction, pick)
	setup.schedule[0].choices = []choice{{"flavour", int(f)}}
	c := clusterOf(pick, f)
	c.schedule = setup.schedule
	for _, s := range c.servers {
		s.bug = b
	}
	return c
}

// perform runs and records an action. An action that cannot happen does nothing, and a panic
// becomes an error.
func (c *cluster) perform(a action, pick chance) error {
	var panicked any // a panic in pick is rapid's way to end a test case
	err := catchPanic(func() error {
		return a.do(c, c.record(a.name, func(label string, n int) int {
			defer func() {
				if panicked = recover(); panicked != nil {
					panic(panicked)
				}
			}()
			return pick(label, n)
		}))
	})
	if panicked != nil {
		panic(panicked)
	}
	if errors.Is(err, errInapplicable) {
		return nil
	}
	return err
}

// chance returns a chance that repeats the choices of the step. Choices are matched by label, so
// that most keep their meaning when earlier steps are removed. A missing choice is 0.
func (s scheduleStep) chance() chance {
	left := slices.Clone(s.choices)
	return func(label string, n int) int {
		i := slices.IndexFunc(left, func(c choice) bool { return c.label == label })
		if i < 0 {
			return 0
		}
		value := left[i].value
		left = slices.Delete(left, i, i+1)
		return value % n
	}
}

// replay runs s until the first error, on servers with the bug b. It calls after, if not nil, after
// each step.
func (s schedule) replay(b bug, after func(*cluster)) (c *cluster, err error) {
	for _, step := range s {
		pick := step.chance()
		if c == nil {
			c = recordedCluster(pick, flavour(pick("flavour", int(flavours))), b)
		} else {
			err = c.perform(actions[actionIndex(step.action)], pick)
		}
		if after != nil {
			after(c)
		}
		if err != nil {
			break
		}
	}
	return c, err
}

func actionIndex(name string) int {
	return slices.IndexFunc(actions, func(a action) bool { return a.name == name })
}

// shrinkBudget limits the number of steps that a shrinker replays, to about 15 seconds of CPU time.
const shrinkBudget = 400_000

// shrinker searches for a smaller schedule that violates the same invariant.
type shrinker struct {
	best      schedule
	events    int // number of events in the run of best
	bug       bug
	invariant string
	replayed  int // number of steps replayed
}

// shrink returns a schedule that fails like s did, with err, or nil if s does not reproduce the
// failure. If minimal is true, no single step can be removed; otherwise the budget ran out.
func (s schedule) shrink(b bug, err error) (shrunk schedule, minimal bool) {
	k := shrinker{bug: b, invariant: invariantOf(err)}
	if len(s) == 0 || s[0].action != setupAction || !k.try(s) {
		return nil, false
	}
	for k.removeSteps() || k.lowerChoices() || k.removePairs() {
	}
	return k.best, k.replayed < shrinkBudget
}

// invariantOf returns the first words of an error without server names and numbers. They identify
// the check that failed.
func invariantOf(err error) string {
	return strings.Join(word.FindAllString(err.Error(), 5), " ")
}

var word = regexp.MustCompile(`[A-Za-z]{2,}`)

// try replays s, and keeps it if it violates the invariant and is smaller than k.best.
func (k *shrinker) try(s schedule) bool {
	if k.replayed >= shrinkBudget {
		return false
	}
	c, err := s.replay(k.bug, nil)
	k.replayed += len(c.schedule)
	if err == nil || invariantOf(err) != k.invariant {
		return false
	}
	events := len(c.account.notes)
	if k.best != nil && slices.Compare(c.schedule.size(events), k.best.size(k.events)) >= 0 {
		return false
	}
	k.best = c.schedule
	k.events = events
	return true
}

// size orders schedules: by steps, then by events, then by the sum of their choices.
func (s schedule) size(events int) []int {
	sum := 0
	for _, step := range s {
		for _, c := range step.choices {
			sum += c.value
		}
	}
	return []int{len(s), events, sum}
}

// without returns a copy of s without the steps from i to j-1.
func (s schedule) without(i, j int) schedule { return slices.Concat(s[:i], s[min(j, len(s)):]) }

// removeSteps tries to remove runs of consecutive steps, long ones first.
func (k *shrinker) removeSteps() (shrunk bool) {
	for length := len(k.best) - 1; length > 0; length = length * 2 / 3 {
		for i := 1; i < len(k.best); {
			if k.try(k.best.without(i, i+length)) {
				shrunk = true
			} else {
				i += max(1, length/4)
			}
		}
	}
	return shrunk
}

// removePairs tries to remove two steps at once, such as a crash and the restart that follows it.
func (k *shrinker) removePairs() (shrunk bool) {
	for i := 1; i < len(k.best); i++ {
		for j := i + 1; j < len(k.best); j++ {
			shrunk = k.try(k.best.without(j, j+1).without(i, i+1)) || shrunk
		}
	}
	return shrunk
}

// lowerChoices tries smaller values for each choice.
func (k *shrinker) lowerChoices() (shrunk bool) {
	for i := 0; i < len(k.best); i++ {
		for j := 0; i < len(k.best) && j < len(k.best[i].choices); j++ {
			value := k.best[i].choices[j].value
			for _, lower := range slices.Compact([]int{0, value / 2, value - 1}) {
				if value == 0 {
					break
				}
				s := slices.Clone(k.best)
				s[i].choices = slices.Clone(s[i].choices)
				s[i].choices[j].value = lower
				if k.try(s) {
					shrunk = true
					break
				}
			}
		}
	}
	return shrunk
}

// String formats s with one step per line, such as "elect: server=2, rushes=3".
func (s schedule) String() string {
	var b strings.Builder
	for _, step := range s {
		var choices []string
		for i, c := range step.choices {
			isSet := func(later choice) bool { return later.label == c.label && later.value != 0 }
			if slices.ContainsFunc(step.choices[i:], isSet) { // trailing zeros are implied
				choices = append(choices, fmt.Sprintf("%s=%d", c.label, c.value))
			}
		}
		fmt.Fprintln(&b, strings.TrimSpace(step.action+": "+strings.Join(choices, ", ")))
	}
	return b.String()
}

// parseSchedule is the inverse of [schedule.String]. It skips blank lines and lines that start with #.
func parseSchedule(text string) (s schedule, err error) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		action, choices, _ := strings.Cut(line, ":")
		if (s == nil && action != setupAction) || (s != nil && actionIndex(action) < 0) {
			return nil, fmt.Errorf("unexpected action %q; want %s first, then names from the table of actions",
				action, setupAction)
		}
		step := scheduleStep{action: action}
		for field := range strings.FieldsFuncSeq(choices, func(r rune) bool { return r == ',' }) {
			label, number, _ := strings.Cut(strings.TrimSpace(field), "=")
			value, err := strconv.ParseUint(number, 10, 31)
			if err != nil {
				return nil, fmt.Errorf("invalid choice %q; want label=number", field)
			}
			step.choices = append(step.choices, choice{label, int(value)})
		}
		s = append(s, step)
	}
	if len(s) < 2 {
		return nil, errors.New("the schedule has no steps")
	}
	return s, nil
}

// TestSavedSchedules replays the schedules in testdata/schedules, each of which once exposed a bug.
func TestSavedSchedules(t *testing.T) {
	files, err := filepath.Glob("testdata/schedules/[^.]*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no schedules: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			s, err := parseSchedule(string(text))
			if err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			if c, err := s.replay(injectedBug, nil); err != nil {
				failCluster(t, c, err)
			}
		})
	}
}
