package scenario

import (
	"fmt"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

func (w *fileBuilder) fault(number int) {
	verbs := slices.DeleteFunc(record.Verbs(), func(v record.Verb) bool {
		return v == record.Stall || faultverb.Of(v).Support == faultverb.Described // raft/ supports neither
	})
	f := fault.Fault{Do: rapid.SampledFrom(verbs).Draw(w.t, "do")}
	verb := faultverb.Of(f.Do)
	alone := w.want.Cluster.Servers == 1
	if alone && (f.Do == record.Partition || slices.Contains(verb.Targets, "link")) {
		f.Do = record.Heal // the cluster has no other server
		verb = faultverb.Of(f.Do)
	}
	w.line("[[fault]]\ndo = %q", f.Do)
	w.trigger(&f, number)
	if f.Do.Lasts() && (slices.Contains(verb.Required, "for") || w.include("for")) {
		f.For = w.duration("for", 1)
		w.line("for = %q", f.For)
	} else if f.Do.Lasts() && w.include("for, drawn") {
		if f.ForWithin = w.dist("for"); f.ForWithin.Kind == random.Constant {
			f.For = vtime.Duration(f.ForWithin.Min)
			f.ForWithin = random.Distribution{}
		}
	}
	switch {
	case f.Do == record.Heal, f.Do == record.AddNode:
	case f.Do == record.Partition:
		w.groups(&f)
	case slices.Contains(verb.Targets, "link") && (w.include("link") || f.Do == record.Cut):
		w.link(&f)
	default:
		w.target(&f, verb)
	}
	w.amounts(&f, verb)
	w.want.Cluster.Faults = append(w.want.Cluster.Faults, f)
}

func (w *fileBuilder) trigger(f *fault.Fault, number int) {
	switch trigger := rapid.IntRange(0, 2).Draw(w.t, "trigger"); {
	case trigger == 1:
		f.When = coverage.Condition{What: coverage.SplitVote, Nth: 1}
		w.line("when = \"split_vote\"")
	case trigger == 2 && number > 1:
		f.After = fmt.Sprintf("fault %d", number-1)
		w.line("after = %q", f.After)
	default:
		end := int64(w.want.Cluster.Duration)
		f.At = vtime.Time(rapid.Int64Range(0, end-1).Draw(w.t, "at"))
		if latest := rapid.Int64Range(int64(f.At), end-1).Draw(w.t, "latest"); w.include("at, drawn") {
			w.line("at = \"%v..%v\"", vtime.Duration(f.At), vtime.Duration(latest))
			f.At, f.AtWithin = 0, random.UniformBetween(int64(f.At), latest)
			break
		}
		w.line("at = %q", vtime.Duration(f.At))
	}
	f.Name = fmt.Sprintf("fault %d", number)
	w.line("as = %q", f.Name)
}

func (w *fileBuilder) target(f *fault.Fault, verb faultverb.Row) {
	f.Node = fault.On(w.server("node"))
	if slices.Contains(verb.Targets, "nodes") && w.include("nodes") {
		f.Node.Servers |= raft.SetOf(w.server("another"))
		w.line("nodes = %s", groupText(f.Node.Servers))
		return
	}
	kind := fault.TargetKind(rapid.IntRange(1, 5).Draw(w.t, "kind"))
	idle := f.Do == record.Restart || f.Do == record.Resume || // such a target never matches
		(f.Do == record.Stand && kind == fault.Leader)
	if kind == fault.Random || (kind != fault.Named && !idle) {
		f.Node = fault.Target{Kind: kind}
	}
	w.line("node = %q", f.Node)
}

// groups writes a partition that puts some but not all servers into one or two groups.
func (w *fileBuilder) groups(f *fault.Fault) {
	size := rapid.IntRange(1, w.want.Cluster.Servers-1).Draw(w.t, "size")
	second := rapid.IntRange(1, size).Draw(w.t, "second")
	sets := make([]raft.ServerSet, 2)
	names := make([][]string, 2)
	for id := raft.ServerID(1); int(id) <= size; id++ {
		i := 0
		if int(id) > second {
			i = 1
		}
		sets[i] = sets[i].With(id)
		names[i] = append(names[i], id.String())
	}
	if sets[1] == 0 {
		sets = sets[:1]
		names = names[:1]
	}
	f.Groups = sets
	var lists []string
	for _, group := range names {
		lists = append(lists, "["+strings.Join(toml.Quoted(group), ",")+"]")
	}
	w.line("groups = [%s]", strings.Join(lists, ", # and\n"))
}

func (w *fileBuilder) link(f *fault.Fault) {
	f.From = w.server("from")
	f.To = f.From%raft.ServerID(w.want.Cluster.Servers) + 1
	f.Both = rapid.Bool().Draw(w.t, "both")
	if f.Both {
		w.line("link.between = [%q, %q]", f.From, f.To)
	} else {
		w.line("link = {to = %q, from = %q}", f.To, f.From)
	}
}

func (w *fileBuilder) amounts(f *fault.Fault, verb faultverb.Row) {
	if f.Do == record.SlowLink {
		f.Rate = random.One
	}
	for _, name := range verb.Params() {
		switch {
		case name == "for": // already written
		case name == "by":
			f.By = w.dist("by")
		case name == "learner":
			f.Learns = w.include("learner")
			w.line("learner = %v", f.Learns)
		case name == "planned":
			f.Planned = w.include("planned")
			w.line("planned = %v", f.Planned)
		case name == "file": // only for whole servers
		case name == "linger":
			if w.include("linger") {
				f.Linger = 2 * vtime.Second
				w.line(`linger = "2s"`)
			}
		case name == "together":
			f.Together = w.include("together")
			w.line("together = %v", f.Together)
		case name == "count":
			if w.include("count") {
				f.Count = rapid.IntRange(1, 3).Draw(w.t, "count")
				w.line("count = %d", f.Count)
			}
		case name == "pre_vote":
			if w.include("pre_vote") {
				on := rapid.Bool().Draw(w.t, "pre_vote")
				f.PreVote = &on
				w.line("pre_vote = %v", on)
			}
		case name == "drift":
			f.Drift = w.drift("drift")
		case name == "jump":
			f.Jump = w.duration("jump", 1) * vtime.Duration(1-2*rapid.IntRange(0, 1).Draw(w.t, "back"))
			w.line("jump = %q", f.Jump)
		case slices.Contains(verb.Required, name) || w.include("rate"):
			f.Rate = random.Ratio(rapid.Uint32Range(1, uint32(random.One)).Draw(w.t, "rate"))
			w.line("rate = %v", f.Rate)
		}
	}
}
