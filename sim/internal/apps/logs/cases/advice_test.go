package cases

import (
	"encoding/json"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/logs/lines"
	"raftkv/sim/internal/apps/study"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"
)

// studied returns the mean of each setting, as sim study has it for a file and these arguments.
func studied(t *testing.T, file string, arguments []string) (means []time.Duration) {
	t.Helper()
	plan := study.Plan{Name: "case"}
	for i, word := range arguments {
		var err error
		switch word {
		case "-vary":
			var axis study.Axis
			axis, err = study.ParseAxis(arguments[i+1])
			plan.Axes = append(plan.Axes, axis)
		case "-by":
			err = plan.CompareBy(arguments[i+1])
		case "-seeds":
			err = plan.Seeds.UnmarshalText([]byte(arguments[i+1]))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	plan.Cells, _ = study.Grid(plan.Axes)
	err := study.Load(plan.Axes, plan.Cells, func(set []scenario.Assignment) (*scenario.Scenario, error) {
		s, err := scenario.Read(scenario.Input{Name: "case.toml", Data: []byte(file), Set: set})
		return s.Scenario, err
	})
	if err != nil {
		t.Fatal(err)
	}
	s := study.New(plan)
	if err := s.Run(campaign.Options{Workers: 1}); err != nil {
		t.Fatal(err)
	}
	var report struct {
		Settings []struct {
			Measures map[string]*struct{ Mean float64 }
		}
	}
	if err := json.Unmarshal(s.Report().JSON(), &report); err != nil {
		t.Fatal(err)
	}
	for _, one := range report.Settings {
		means = append(means, time.Duration(math.Round(one.Measures[plan.Measures+"_ns"].Mean)))
	}
	return means
}

// TestAdviceIsWhatStudiesShow: its figures are those of the study that it names.
func TestAdviceIsWhatStudiesShow(t *testing.T) {
	for _, test := range []struct {
		story   int
		id      string // of a server
		setting string // a flag or setting that the advice names
		varies  string // the scenario key that it corresponds to
		price   bool
		next    float64 // when the next leader was elected
	}{
		{0, "a1b2c3d4e5f60718", "--pre-vote=true", "raft.pre_vote", false, 1.2},
		{0, "10.0.0.1:9901", "PreVoteDisabled", "raft.pre_vote", false, 1.2},
		{2, "10.0.0.1:8300", "raft_multiplier = 1", "raft.election_timeout", true, 7},
	} {
		t.Run(test.setting, func(t *testing.T) {
			t.Parallel()
			of, a := stories[test.story].read()
			for i := range of.Servers {
				of.Servers[i].IDs = []string{test.id}
			}
			a.Leaderships[2].From = at(test.next)
			c, err := New(of, a, at(-60), at(60))
			if err != nil {
				t.Fatal(err)
			}
			advice := c.Advise()
			if advice == nil || !strings.Contains(advice.Setting, test.setting) || (advice.Price != "") != test.price ||
				!strings.Contains(advice.study, " -vary "+test.varies+"=") {
				t.Fatalf("%+v", advice)
			}
			golden.Printf(t, "%v", advice)
			words, means := strings.Fields(advice.Study("case.toml")), []time.Duration(nil)
			const close = 10 * time.Microsecond // reports are rounded
			for _, mean := range studied(t, written(t, c), words) {
				if (mean-advice.Now).Abs() < close || (mean-advice.Then).Abs() < close {
					means = append(means, mean)
				}
			}
			if len(means) != 2 || advice.Then > advice.Now/2 {
				t.Errorf("%v has %v, and the advice %v and %v", words, means, advice.Now, advice.Then)
			}
		})
	}
}

// TestNoAdvice: a setting is named only if the logs bear it out.
func TestNoAdvice(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(a *answer.Answer)
		helps  bool
	}{
		{"a leader that others heard", func(*answer.Answer) {}, true},
		{"the one with the higher term won it: nobody heard the leader", func(a *answer.Answer) {
			a.Leaderships[1].End.Term = a.Leaderships[2].Term
		}, false},
		{"in the runs nobody leads for much longer", func(a *answer.Answer) {
			a.Leaderships[2].From = at(0.2)
		}, false},
		{"others were lost for other reasons", func(a *answer.Answer) {
			a.Leaderships[0].End.Cause = answer.Crashed
			a.Leaderships[2].To, a.Leaderships[2].End.Cause = at(30), answer.NotKnown
		}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			of, a := stories[0].read()
			test.change(a)
			c, err := New(of, a, at(-60), at(60))
			if err != nil {
				t.Fatal(err)
			}
			advice := c.Advise()
			if helps := advice != nil && advice.Setting != ""; helps != test.helps {
				t.Fatalf("%+v", advice)
			}
			if !test.helps {
				return
			}
			got := advice.String()
			if !strings.Contains(got, "12:00:00.000") || !strings.Contains(got, "--pre-vote=true") {
				t.Errorf("got %q, want the time of the loss and the flag", got)
			}
			golden.Printf(t, "%s", got)
		})
	}
}

// TestAskFirst: how to have pre-vote goes by the program, and by its version.
func TestAskFirst(t *testing.T) {
	flagOrVersion := regexp.MustCompile(`--pre-vote=\w+|\d+(\.\d+)+`)
	for _, test := range []struct {
		settings settings
		want     []string // the flags and versions in the advice, sorted
	}{
		{settings{program: etcd}, []string{"--pre-vote=true", "3.4"}},
		{settings{program: etcd, version: "3.3.25"}, []string{"--pre-vote=true", "3.3.25", "3.4"}},
		{settings{program: etcd, version: "3.4.23"}, []string{"--pre-vote=true"}},
		{settings{program: etcd, version: "3.6.1"}, []string{"--pre-vote=false"}},
		{settings{program: consul}, []string{"1.21"}},
	} {
		advice := test.settings.askFirst()
		got := flagOrVersion.FindAllString(advice, -1)
		slices.Sort(got)
		if !slices.Equal(slices.Compact(got), test.want) {
			t.Errorf("%+v: got %q, want it to name %q", test.settings, advice, test.want)
		}
		golden.Printf(t, "%s, version %q\n\t%s", programs[test.settings.program].name, test.settings.version, advice)
	}
}

// TestSwarmHasNoPreVote: a program is not told to set what it does not have.
func TestSwarmHasNoPreVote(t *testing.T) {
	c, a := stories[0].read()
	c.Program = lines.Swarm
	one, err := New(c, a, at(-60), at(60))
	if err != nil {
		t.Fatal(err)
	}
	for _, trial := range one.trials() {
		if trial.key == "raft.pre_vote" {
			t.Errorf("%+v", trial)
		}
	}
}
