package scenario

import (
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/marker"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

var expectFields = []toml.Field[Scenario]{
	toml.Key("result", `"pass"`, "whether all checks must pass, or one must fail", toml.Word("pass",
		"fail"), func(s *Scenario) *string { return &s.Expect.Result }),
	toml.Key("check", "", "the check that must fail, if result is fail",
		toml.Word(judgeNames()...), func(s *Scenario) *string { return &s.Expect.Check }),
	toml.Key("min_answered_ratio", `"some"`, "how many of the requests are answered, at least; "+
		"some: one, if there are any, unless a check must fail", answered,
		func(s *Scenario) *random.Ratio { return &s.Expect.MinAnsweredRatio }),
	toml.Key("min_leaders", "0", "how many elections are won, at least", toml.Integer[int](0,
		maxCount), func(s *Scenario) *int { return &s.Expect.MinLeaders }),
	toml.Key("max_leaders", "", "and at most", toml.Optional(toml.Integer[int](1, maxCount)),
		func(s *Scenario) *int { return &s.Expect.MaxLeaders }),
	toml.Key("at_least", "", "how often a run must show marks", atLeast,
		func(s *Scenario) *[]MarkTimes { return &s.Expect.AtLeast }),
	toml.Key("at_most", "", "and how often it may show them at most", atMost,
		func(s *Scenario) *[]MarkTimes { return &s.Expect.AtMost }),
	toml.Key("max_unavailable", "",
		"the longest time in which clients wait and nobody is answered: outage_ns in a result, "+
			"which sim help formats explains",
		toml.Optional(positive),
		func(s *Scenario) *vtime.Duration { return &s.Expect.MaxUnavailable }),
	toml.Key("max_stale", "",
		"how old the answers of reads may be, which any server gives with reads = \"stale\"",
		toml.Optional(positive), func(s *Scenario) *vtime.Duration { return &s.Expect.MaxStale }),
	toml.Key("max_change_time", "",
		"the maximum time from the fault that requests a membership change until it is committed; "+
			"an unfinished change counts until it is abandoned or the run ends",
		toml.Optional(positive),
		func(s *Scenario) *vtime.Duration { return &s.Expect.MaxChangeTime }),
	toml.Parts("min_margin", "",
		"how many more voters may fail at any moment, at least, whichever they are, while the "+
			"others can still elect a leader, commit and answer; 0: they always can",
		toml.Integer[int](0, raft.MaxServers/2),
		func(s *Scenario) int { return *s.Expect.MinMargin },
		func(s *Scenario, more int) { s.Expect.MinMargin = &more }).
		SaidIf(func(s *Scenario) bool { return s.Expect.MinMargin != nil }),
	toml.Key("max_cost", "", "how much a run may cost, by the measures of sim help against",
		costLimits(), func(s *Scenario) *[]CostLimit { return &s.Expect.MaxCost }),
	toml.Key("sometimes", "", "marks of which each must occur in some run of a sweep", marks,
		func(s *Scenario) *[]coverage.Mark { return &s.Expect.Sometimes }),
}

// costLimits is {snapshots = 0, lag = "5ms"}.
func costLimits() toml.Kind[[]CostLimit] {
	var fields []toml.Field[[]CostLimit]
	for _, m := range cost.Measures() {
		switch {
		case m.IsTime():
			fields = append(fields, costLimit(m, positive))
		case !m.IsGain():
			fields = append(fields, costLimit(m, toml.Thousandths[uint64](0, 1000*1000*maxCount)))
		}
	}
	k := toml.TableOf(fields, nil)
	write := k.Write
	k.Example = `{snapshots = 0, lag = "5ms"}`
	k.Want = "measures with limits, such as " + k.Example
	k.Write = func(limits []CostLimit) string { return strings.TrimPrefix(write(limits), "{}") }
	return k
}

func costLimit[V vtime.Duration | uint64](m cost.Measure, k toml.Kind[V]) toml.Field[[]CostLimit] {
	place := func(all *[]CostLimit) int {
		return slices.IndexFunc(*all, func(l CostLimit) bool { return l.Measure == m.Name })
	}
	return toml.Parts(m.Name, "", m.About, k,
		func(all *[]CostLimit) V { return V((*all)[place(all)].Most) },
		func(all *[]CostLimit, most V) { *all = append(*all, CostLimit{m.Name, uint64(most)}) }).
		SaidIf(func(all *[]CostLimit) bool { return place(all) >= 0 })
}

// checkExpect notes expectations that no run can meet.
func checkExpect(r *toml.Reader, n *toml.Node, s *Scenario) {
	e := &s.Expect
	// A minimal case may leave every request without a response. Current cases set the key. Early
	// ones were written when 0 was the default, and keep their verdict.
	if of(r).shrunk && n.Child("min_answered_ratio") == nil {
		e.MinAnsweredRatio = 0
	}
	if e.Check != "" && e.Result == "pass" {
		r.Refuse(n.Child("check"), "it only with result = \"fail\"")
	}
	if off := n.Child("check"); off != nil && e.Check != "" && !s.checked(e.Check) {
		r.Refuse(off, "a check that is on: [checks] switches it off")
	}
	if e.MaxLeaders != 0 && e.MaxLeaders < e.MinLeaders {
		r.Refuse(n.Child("max_leaders"), "%d or more, which is min_leaders", e.MinLeaders)
	}
	all := s.Cluster.Identities()
	if most := (all - 1) / 2; e.MinMargin != nil && *e.MinMargin > most && all > 0 {
		r.Refuse(n.Child("min_margin"), "at most %d: if more of %s fail, no majority is left",
			most, text.Count(all, "server"))
	}
	for _, least := range e.AtLeast {
		for _, most := range e.AtMost {
			if most.Mark == least.Mark && most.Times < least.Times {
				r.Refuse(n.Child("at_most").Child(most.Mark.String()),
					"%d or more, which is at_least", least.Times)
			}
		}
	}
	if of(r).builtIn && s.Cluster.Server.Protocol != "" {
		e.ofOthers(n)
	}
}

// SomeAnswered is the default of [Expect.MinAnsweredRatio]: the least ratio above 0, which is one
// request of as many as a scenario can have.
const SomeAnswered random.Ratio = 1

// answered is a ratio of requests, or the word for the least.
var answered = func() toml.Kind[random.Ratio] {
	const some = "some"
	k := ratio
	k.Want += `, or "some"`
	k.Schema = toml.JSONSchema{"anyOf": []toml.JSONSchema{{"const": some}, ratio.JSONSchema()}}
	k.Read = func(r *toml.Reader, n *toml.Node) (random.Ratio, bool) {
		switch word, isText := n.Value.(string); {
		case word == some:
			return SomeAnswered, true
		case isText:
			return 0, r.Refuse(n, "%s%s", k.Want, text.DidYouMean(word, []string{some}))
		}
		return ratio.Read(r, n)
	}
	k.Write = func(v random.Ratio) string {
		if v == SomeAnswered {
			return toml.Quote(some)
		}
		return ratio.Write(v)
	}
	return k
}()

// IsShrunk reports whether a file starts with the comment that sim shrink writes or has written in
// an earlier release.
func IsShrunk(file []byte) bool {
	_, released := marker.ReleasedShrinkCheck(file)
	return released || marker.IsShrink(file)
}
