package sweep

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/stats"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TextOptions is how a report is written for people.
type TextOptions struct {
	Width int  // in columns; 0 is 100, which is also the most
	Marks bool // with a table of the situations that occurred, and those that did not
	Quiet bool // failures, runs and the verdict alone

	// Advice returns the lines to paste for a run that failed, at that event unless it is 0.
	Advice func(s *Subject, seed, event uint64) string
}

// sheet is the text of a report.
type sheet struct {
	strings.Builder
	TextOptions
}

// WriteText writes the report for people: the findings for each scenario, then the verdict. The
// same lines give the same text, however many workers, shards and interruptions there were.
func (r *Report) WriteText(w io.Writer, o TextOptions) error {
	o.Width = text.FitWidth(o.Width)
	t := sheet{TextOptions: o}
	for i := range r.parts {
		t.part(r, &r.parts[i])
	}
	t.verdict(r)
	_, err := io.WriteString(w, t.String())
	return err
}

// entry writes an entry, over as many lines as its words need.
func (t *sheet) entry(label, format string, args ...any) {
	t.WriteString(text.Entry(t.Width, label, fmt.Sprintf(format, args...)))
}

func (t *sheet) part(r *Report, p *part) {
	fmt.Fprintf(t, "%s, seeds %v", p.subject.Scenario.Name, r.plan.Seeds)
	if r.plan.Shard != campaign.Whole {
		fmt.Fprintf(t, ", shard %v", r.plan.Shard)
	}
	t.WriteString("\n")
	if p.runs > 0 && !t.Quiet {
		t.coverage(p)
	}
	for _, g := range p.groups.sorted() {
		t.group(p, g)
	}
	if n := p.groups.others; n > 0 {
		t.entry("more", "%s fail or are undecided in other ways than these", text.Count(n, "run"))
	}
	never, notYet := r.lacking(p)
	for _, name := range never {
		t.entry("expected", "%s in some run: it occurred in none", name)
	}
	switch {
	case len(notYet) == 0 || p.runs == 0:
	case p.isGuest():
		t.entry("not seen", "%s; Raft shows that here, another protocol need not",
			strings.Join(notYet, " "))
	default:
		t.entry("not yet", "seen: %s, expected in some run of the whole sweep",
			strings.Join(notYet, " "))
	}
	t.runs(r, p)
	t.WriteString("\n")
}

// isGuest reports whether the servers run another protocol than Raft.
func (p *part) isGuest() bool { return p.subject.Scenario.Cluster.Server.Protocol != "" }

// canShow reports whether runs of the protocol can have a mark.
func (p *part) canShow(m coverage.Mark) bool {
	return scenario.Never(p.subject.Scenario.Cluster.Server.Protocol, m) == ""
}

// coverage writes how many situations occurred in the runs, and how likely the next run shows
// something new.
func (t *sheet) coverage(p *part) {
	combinations, kinds := coverage.Combinations(), coverage.Kinds()
	times := p.times()
	t.entry("coverage", "%d of %d situations, %d of %d kinds of records",
		times.Seen(combinations), len(combinations), times.Seen(kinds), len(kinds))
	if t.Marks {
		t.table(p)
		never := slices.DeleteFunc(times.Unseen(coverage.All()), func(m coverage.Mark) bool {
			return !p.canShow(m)
		})
		if len(never) > 0 {
			t.entry("never", "%s", strings.Join(coverage.Names(never), " "))
		}
	}
	if lab.HasFaults(p.subject.Scenario) {
		began := p.marks[coverage.OfKind(record.FaultBegan).String()]
		t.entry("faults", "%d began, in %d of %s", began.times, began.runs,
			text.Count(p.runs, "seed"))
	}
	if p.spared > 0 {
		t.entry("spared", "somebody in %s: %s", text.Count(p.spared, "seed"), p.sparedBy)
	}
	t.unseen(p)
}

// fewPatterns is how many patterns must be seen for an estimate of the unseen ones: from fewer it
// would be noise.
const fewPatterns = 30

// unseen writes how much that no run has shown the next one will show.
func (t *sheet) unseen(p *part) {
	if p.patterns.seen < fewPatterns {
		return
	}
	t.entry("unseen", "the next seed will show %s new patterns of three records in a row at a "+
		"server (%d of %d patterns are from one seed only; 1 in %d is looked at)",
		newPatterns(p.patterns.once, p.runs), p.patterns.once, p.patterns.seen, coverage.Sampled)
}

// table writes in how many runs each mark occurred, how often in all, and in which seed first.
func (t *sheet) table(p *part) {
	wide := 0
	for _, m := range coverage.All() {
		wide = max(wide, len(m.String()))
	}
	fmt.Fprintf(t, "             %-*s %9s %12s  %s\n", wide, "", "seeds", "times", "first in seed")
	for _, m := range coverage.All() {
		if o := p.marks[m.String()]; o.runs > 0 {
			fmt.Fprintf(t, "             %-*s %9d %12d  %d\n", wide, m, o.runs, o.times, o.first)
		}
	}
}

// group writes a group of failures: what, how often, with which seed to begin.
func (t *sheet) group(p *part, g *Group) {
	t.entry(string(g.Status), "%s: %s, %s", g.title(), text.Count(g.Count, "seed"),
		seedsOfGroup(g))
	l := &g.Least
	if v := l.Violation; v != nil {
		t.entry("broken", "%s at %v, event %d: %s", v.Check, vtime.Time(v.TimeNS), v.Event,
			v.Message)
	}
	if len(g.violated) > 1 {
		t.entry("violated", "%s", g.violated.inWords())
	}
	for _, words := range l.Unmet {
		t.entry("expected", "%s", words)
	}
	if g.Again != nil {
		for i := range g.Again.Faults {
			t.entry([...]string{"during", ""}[min(i, 1)], "%v", &g.Again.Faults[i])
		}
	}
	switch {
	case g.Again == nil:
		t.entry("shortest", "seed %d, %s", l.Seed, text.Count(l.Events, "event"))
	case g.Differs():
		t.entry("shortest", "seed %d, %s; run again it is ANOTHER RUN, of trace %v, not %v: %s",
			l.Seed, text.Count(l.Events, "event"), g.Again.Hash, l.Trace, g.whyItDiffers())
	default:
		t.entry("shortest", "seed %d, %s; run again it is the same, trace %v", l.Seed,
			text.Count(l.Events, "event"), l.Trace)
	}
	if t.Advice != nil {
		t.WriteString(t.Advice(p.subject, l.Seed, l.event()))
	}
}

// whyItDiffers names the likely reason why a run differs when it is run again.
func (g *Group) whyItDiffers() string {
	if g.leaks {
		return "in new worlds it is always that, so the code under test keeps state over a first " +
			"start, from the run of an earlier seed"
	}
	return "something here is not deterministic: code that ranges over a map, or uses a clock, " +
		"goroutines or math/rand?"
}

func seedsOfGroup(g *Group) string {
	text := strings.Trim(fmt.Sprint(g.Seeds), "[]")
	if more := g.Count - uint64(len(g.Seeds)); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// runs writes how many runs there were, and what follows for other seeds.
func (t *sheet) runs(r *Report, p *part) {
	each := r.plan.each()
	if gaps, missing := r.missing(p); missing > 0 {
		t.entry("missing", "%d of %s: %s", missing, text.Count(each, "seed"),
			r.inWords(gaps, missing))
	}
	switch {
	case each == 0:
		t.entry("runs", "none: the shard has no seeds")
		return
	case p.runs == 0:
		t.entry("runs", "none")
		return
	}
	t.entry("runs", "%d: %d as expected, %s, %d unmet, %d undecided; %s, %v simulated", p.runs,
		p.ended[lab.Pass], text.Count(p.ended[lab.Violated], "violation"), p.ended[lab.Unmet],
		p.ended[lab.Undecided], text.Count(p.events, "event"),
		vtime.Duration(p.simulated)/vtime.Millisecond*vtime.Millisecond)
	t.entry("trace", "%v, of all runs", p.trace)
	if p.excused > 0 {
		t.entry("allowed", "%s, %s %%: %s", text.Count(p.excused, "run"),
			percent(p.excused, p.runs), p.excusedBy.inWords())
	}
	if !t.Quiet {
		t.numbers(&p.means)
		t.entry("searched", "%s, for an order of all requests that the log has no part in",
			text.Count(p.searched, "run"))
		t.checks(p)
	}
	t.estimate(r, p)
}

// checks names the checks that had no part in these runs.
func (t *sheet) checks(p *part) {
	if off := p.subject.Off; len(off) > 0 {
		t.entry("off", "%s", strings.Join(off, " "))
	}
	if idle := p.idle(); len(idle) > 0 {
		t.entry("idle", "%s: on, and had nothing to check in any run",
			strings.Join(idle, " "))
	}
}

// estimate writes an estimate of the rate of failures. Undecided runs may have failed or not, and
// are left out.
func (t *sheet) estimate(r *Report, p *part) {
	seeds := text.Count(p.decided(), "seed")
	if p.ended[lab.Undecided] > 0 {
		seeds = fmt.Sprintf("%s (%d undecided are left out)",
			text.Count(p.decided(), "decided seed"), p.ended[lab.Undecided])
	}
	switch {
	case p.failed() > 0:
		low, high := interval(p.failed(), p.decided())
		biased := ""
		if r.cutShort(p) {
			biased = "; too high, since the sweep ended with a failure"
		}
		t.entry("estimate", "%s in %s: %s %%, and %s to %s %% at 95 %%%s",
			text.Count(p.failed(), "failure"), seeds, percent(p.failed(), p.decided()), low, high,
			biased)
	case !p.judged:
		t.entry("estimate", "none: no check had anything to check")
	case p.decided() > 0:
		t.entry("estimate", "0 failures in %s: at 95 %% certainty, fewer than %s fail", seeds,
			stats.FewerThan(p.decided()))
	}
}

// inWords names the seeds that are missing, a few of them.
func (r *Report) inWords(gaps []stretch, missing uint64) string {
	const few = 8
	seed := func(place uint64) uint64 { return r.plan.Seeds.At(r.plan.Shard.Place(place)) }
	var parts []string
	for _, g := range gaps[:min(len(gaps), few)] {
		words := fmt.Sprint(seed(g.first))
		if g.end > g.first+1 {
			words += fmt.Sprintf(" to %d", seed(g.end-1))
		}
		parts = append(parts, words)
		missing -= g.end - g.first
	}
	if missing > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(parts, ", "), missing)
	}
	return strings.Join(parts, ", ")
}

// verdict writes the verdict on the whole.
func (t *sheet) verdict(r *Report) {
	done, planned := r.Done()
	fmt.Fprintf(t, "%s: %s, %s\n", strings.ToUpper(string(r.Status())),
		text.Count(uint64(len(r.parts)), "scenario"), text.Count(done, "run"))
	if r.ended {
		t.entry("ended", "with failure %d, by -max-failures", r.failures)
	}
	switch n := r.missingInAll(); {
	case n > 0:
		t.entry("part", "%d of %s are missing: what they show is not known", n,
			text.Count(planned, "run"))
	case planned == 0:
		t.entry("part", "shard %v of seeds %v has no seeds: nothing was run", r.plan.Shard,
			r.plan.Seeds)
	}
	if modules := r.plan.Modules(); modules != "" {
		t.entry("modules", "%s", modules)
	}
	t.entry("canary", "%v", &r.plan.Canary)
}
