package scenario

import (
	"slices"
	"strings"

	"pgregory.net/rapid"

	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/record"
)

func (w *author) judgement() {
	w.line("[checks]")
	for _, name := range judgeNames() {
		if w.says(name) {
			w.want.ChecksOff = append(w.want.ChecksOff, name)
			w.line("%s = false", name)
		}
	}
	w.line("[expect]")
	e := &w.want.Expect
	on := slices.DeleteFunc(judgeNames(), func(name string) bool { return !w.want.checked(name) })
	if w.says("result") && len(on) > 0 {
		e.Result, e.Check = "fail", rapid.SampledFrom(on).Draw(w.t, "check")
		w.line("check = %q\nresult = \"fail\"", e.Check)
	}
	if w.says("min_answered_ratio") {
		e.MinAnsweredRatio = w.ratio("min_answered_ratio")
	}
	if w.says("max_unavailable") {
		e.MaxUnavailable = w.span("max_unavailable", 1)
		w.line("max_unavailable = %q", e.MaxUnavailable)
	}
	if w.says("max_stale") {
		e.MaxStale = w.span("max_stale", 1)
		w.line("max_stale = %q", e.MaxStale)
	}
	if w.says("max_change_time") {
		e.MaxChangeTime = w.span("max_change_time", 1)
		w.line("max_change_time = %q", e.MaxChangeTime)
	}
	if w.says("min_margin") {
		more := w.int("min_margin", 0, (w.want.Cluster.Identities()-1)/2)
		e.MinMargin = &more
	}
	if w.says("at_least") {
		e.AtLeast = []MarkTimes{{coverage.Mark(record.Crashed), 3}, {coverage.SplitVote, 1}}
		w.line("at_least = {split_vote = 1, crashed = 3}")
	}
	if w.says("at_most") {
		e.AtMost = []MarkTimes{{coverage.Mark(record.Crashed), 3}, {coverage.AllDown, 0}}
		w.line("at_most = {all_down = 0, crashed = 3}")
	}
	if w.says("leaders") {
		e.MinLeaders = w.int("min_leaders", 0, 10)
		e.MaxLeaders = w.int("max_leaders", max(1, e.MinLeaders), 11)
	}
	if w.says("sometimes") {
		e.Sometimes = rapid.SliceOfNDistinct(rapid.SampledFrom(coverage.All()), 1, 5, rapid.ID[coverage.Mark]).
			Draw(w.t, "marks")
		w.line("sometimes = [%s]", strings.Join(toml.Quoted(coverage.Names(e.Sometimes)), ", "))
	}
}
