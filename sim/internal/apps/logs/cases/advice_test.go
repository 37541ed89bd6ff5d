package cases

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/study"
	"raftkv/sim/internal/batch/campaign"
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
		setting string
		price   bool
		next    float64 // when the next leader was elected
	}{
		{0, "a1b2c3d4e5f60718", "--pre-vote=true", false, 1.2},
		{0, "10.0.0.1:9901", "pre-vote", false, 1.2},
		{2, "10.0.0.1:8300", "raft_multiplier = 1", true, 7},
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
			if advice == nil || !strings.HasPrefix(advice.Setting, test.setting) || (advice.Price != "") != test.price {
				t.Fatalf("%+v", advice)
			}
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
			if test.helps && !strings.HasPrefix(advice.String(), "for the loss at 12:00:00.000: --pre-vote=true") {
				t.Errorf("%v", advice)
			}
		})
	}
}

// TestAskFirst: how to have pre-vote goes by the program, and by its version.
func TestAskFirst(t *testing.T) {
	for _, test := range []struct {
		settings settings
		want     string
	}{
		{settings{program: etcd}, "--pre-vote=true, which etcd has from 3.4 on"},
		{settings{program: etcd, version: "3.3.25"}, "an upgrade to etcd 3.4 or later"},
		{settings{program: etcd, version: "3.4.23"}, "--pre-vote=true"},
		{settings{program: etcd, version: "3.6.1"}, "--pre-vote=false is set: take it away"},
		{settings{program: consul}, "pre-vote, which Consul has from 1.21 on"},
	} {
		if got := test.settings.askFirst(); !strings.HasPrefix(got, test.want) {
			t.Errorf("%+v: %q, want %q", test.settings, got, test.want)
		}
	}
}

// TestSwarmHasNoPreVote: a program is not told to set what it does not have.
func TestSwarmHasNoPreVote(t *testing.T) {
	c, a := stories[0].read()
	c.Program = programs[swarm].name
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
