package rehearse

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// TextOptions is how a report is printed.
type TextOptions struct {
	// Replay returns the command that runs a scenario again which differs by these settings.
	Replay func(seed uint64, set []string) string
	// Again returns the command that gives the same report on any machine.
	Again func(seeds string) string
	// All has a command for each cell, not only for the worst.
	All bool
}

// about explains the table.
const about = "For how many seconds nobody can be answered, at most, if a server fails when that " +
	"is worst, after a step has begun and before the next. Its machine is gone for good, or its " +
	"process crashes, and is back after a second. An exclamation mark: too few are left for a " +
	"majority. With - there is no such server or step, or no time was left."

// WriteText writes the answer, the table, and the commands that replay what it shows.
func (r *Rehearsal) WriteText(w io.Writer, o TextOptions) error {
	var b strings.Builder
	fmt.Fprintf(&b, "%s, %s", text.Line(r.plan.Name), text.Count(len(r.surveys), "seed"))
	if r.hurried {
		b.WriteString("; not all was measured: a longer -budget has more")
	}
	b.WriteString("\n\n" + text.Paragraph(text.Width, r.Answer()) + "\n")
	for _, line := range text.Columns("rlr", r.table()) {
		b.WriteString(text.Line(strings.TrimRight(line, " ")) + "\n")
	}
	b.WriteString("\n" + text.Paragraph(text.Width, about) + "\n")
	r.writeReplays(&b, o)
	fmt.Fprintf(&b, "\nThe same again: %s\n", o.Again(r.seeds.String()))
	_, err := io.WriteString(w, b.String())
	return err
}

// Fails reports whether the plan expects a margin that it does not always have.
func (r *Rehearsal) Fails() bool {
	margin := r.plan.Expect.MinMargin
	return margin != nil && slices.ContainsFunc(r.surveys, func(w *survey) bool {
		return w.least < *margin
	})
}

// Answer says what is an outage without the plan, or by the plan alone, at which steps one more
// failure is one, and what helps.
func (r *Rehearsal) Answer() string {
	said, tips := r.inVain(), []string{}
	for k := range kinds {
		worst := r.worstOf(k.has)
		if r.isBad(worst) {
			said = append(said, r.outage(worst))
		}
		switch c, helps := r.cures[worst]; {
		case helps && r.isBad(worst):
			said = append(said, c.says(r.trials[worst].step))
		case helps:
			tips = append(tips, r.outage(worst), c.says(r.trials[worst].step))
		}
		if r.worst[worst].wrong != "" {
			return strings.Join(said, " ") // whatever else fails does not matter then
		}
	}
	worst := r.worstOf(failure.has)
	switch o := &r.worst[worst]; {
	case r.isBad(worst) || o.run == nil:
	case o.forGood || r.isBad(r.worstOf(alone.has)):
		said = append(said, "No step makes it worse if something fails.")
	default:
		said = append(said, fmt.Sprintf("No step is one failure from an outage: whatever else "+
			"fails, a majority is left, and nobody can be answered for %s at most.%s",
			o.words(), r.usual(r.trials[worst].victim)))
	}
	return strings.Join(append(said, tips...), " ")
}

// isBad reports whether a trial is an outage, or breaks a rule.
func (r *Rehearsal) isBad(trial int) bool {
	return r.trials[trial].outage || r.worst[trial].wrong != ""
}

// effectOf reports whether fault i of the plan started with any seed, and whether it ever affected
// a server or link.
func (r *Rehearsal) effectOf(i int) (begins, strikes bool) {
	for _, w := range r.surveys {
		begins = begins || w.faults[i].at != vtime.Never
		strikes = strikes || w.faults[i].strikes
	}
	return begins, strikes
}

// inVain returns a sentence for each fault of the plan that had no effect with any seed.
func (r *Rehearsal) inVain() (said []string) {
	for i, f := range r.plan.Cluster.Faults {
		begins, strikes := r.effectOf(i)
		why := "never begins"
		switch {
		case begins && f.Do == record.Restart:
			why = `finds nobody who is down (with for = "20s" it would take a server down so long)`
		case begins:
			why = "finds nobody to strike"
		}
		if !strikes {
			what := vocabulary.FaultText(f.String())
			said = append(said, "Nothing comes of "+what+", "+f.Begins()+": it "+why+".")
		}
	}
	return said
}

// outage says what the worst outage of its kind is.
func (r *Rehearsal) outage(worst int) string {
	t, o := r.trials[worst], &r.worst[worst]
	if o.wrong != "" {
		said := fmt.Sprintf("If %s, a rule is broken, with seed %d: %s.",
			r.describe(t), o.seed, o.wrong)
		for step := range r.steps {
			if r.fault(step).Do == record.Reinstall {
				return said + " A server that is reinstalled forgets what it has promised: it " +
					"needs another name, as replace_node gives it."
			}
		}
		return said
	}
	unanswered := "nobody can be answered again"
	if !o.forGood {
		unanswered = "nobody can be answered for " + o.words()
	}
	if t.kind() == always {
		return fmt.Sprintf("With the plan or without it, if %s, %s.", r.describe(t), unanswered)
	}
	var steps []string
	isAfter := false
	for _, step := range r.outages(t.kind()) {
		if isAfter = step == len(r.steps); !isAfter {
			steps = append(steps, strconv.Itoa(step+1))
		}
	}
	where := "The end of the plan is"
	switch last := len(steps) - 1; {
	case last > 0:
		where = "Steps " + strings.Join(steps[:last], ", ") + " and " + steps[last] + " are"
	case last == 0:
		where = "Step " + steps[0] + " is"
	}
	if !t.outage {
		return fmt.Sprintf("Step %d takes the leader down: %s.", t.step+1, unanswered)
	}
	if t.kind() == alone {
		return fmt.Sprintf("%s an outage even if nothing else fails: %s.", where, unanswered)
	}
	what := where + " one failure from an outage"
	if isAfter && len(steps) > 0 {
		what += ", and so it stays"
	}
	return fmt.Sprintf("%s. The worst: if %s, %s.%s",
		what, r.describe(t), unanswered, r.usual(t.victim))
}

// says tells what helps, and what is left then of the worst outage.
func (c *cure) says(step int) string {
	where := ""
	if !c.isPlan || !c.whole {
		where = fmt.Sprintf(" at step %d", step+1)
	}
	return fmt.Sprintf("What helps%s: %s, and it is %s.", where, c.words, c.left.words())
}

// usual returns a sentence about the baseline of a victim, or "" if it has none.
func (r *Rehearsal) usual(victim int) string {
	d := r.baseline(victim)
	if d == 0 {
		return ""
	}
	return " Without the plan it is " + seconds(d) + " s."
}

// baseline returns how long the cluster is unavailable if a victim fails without the plan. For a
// single server it is the worst of all servers, since any of them may be the leader. It returns 0
// if the victim does not exist before the plan.
func (r *Rehearsal) baseline(victim int) (longest vtime.Duration) {
	for i, t := range r.trials {
		isLike := t.victim == victim || r.isOne(i) && r.victims[victim].servers.Len() == 1
		if t.step == none && !t.outage && isLike {
			longest = max(longest, r.worst[i].outage)
		}
	}
	return longest
}

// describe says what fails in a trial, and when.
func (r *Rehearsal) describe(t trial) string {
	what := r.victims[t.victim].name + " " + ways[t.way].words
	if several := r.victims[t.victim].servers.Len(); several > 1 {
		what = fmt.Sprintf("region %s loses all its machines", r.victims[t.victim].name)
	}
	if t.victim == nobody {
		what = "nothing else fails"
	}
	switch t.step {
	case none:
		return what
	case len(r.steps):
		return what + " after the plan"
	}
	return fmt.Sprintf("%s after step %d has begun", what, t.step+1)
}

// words says how long an outage is.
func (o *outcome) words() string {
	switch {
	case o.wrong != "":
		return "wrong"
	case o.forGood:
		return "for good"
	}
	return seconds(o.outage) + " s"
}

func seconds(d vtime.Duration) string {
	return text.Decimal(int64(d), int64(vtime.Second), 2, false)
}

// table has a row for each step, and a column for each server and region.
func (r *Rehearsal) table() (rows [][]string) {
	head := []string{"", "step"}
	for _, v := range r.victims {
		head = append(head, v.name+"  ")
	}
	rows = append(rows, head)
	for step := none; step <= len(r.steps); step++ {
		row := []string{"", "without the plan"}
		switch {
		case step == len(r.steps):
			row[1] = "after the plan"
		case step != none:
			row = []string{strconv.Itoa(step + 1), r.name(step)}
		}
		for v := range r.victims {
			row = append(row, r.inTable(r.cell(step, v)))
		}
		rows = append(rows, row)
	}
	return rows
}

// cell returns the worst trial of a step and a victim, -1 if there is none.
func (r *Rehearsal) cell(step, victim int) int {
	return r.worstOf(func(t trial) bool { return t.step == step && t.victim == victim })
}

// inTable returns the outcome of a trial, with a mark if it is bad; -1 if there is none.
func (r *Rehearsal) inTable(trial int) string {
	if trial < 0 || r.worst[trial].run == nil {
		return "-  "
	}
	o := &r.worst[trial]
	words := seconds(o.outage)
	if o.forGood || o.wrong != "" {
		words = o.words()
	}
	if r.isBad(trial) {
		return words + " !"
	}
	return words + "  "
}

// writeReplays writes the commands that replay the worst, and what helps against it; or all.
func (r *Rehearsal) writeReplays(b *strings.Builder, to TextOptions) {
	write := func(what string, o *outcome) {
		fmt.Fprintf(b, "%s: %s\n    %s\n", o.words(), what, to.Replay(o.seed, r.settings(o)))
	}
	for k := range kinds {
		worst := r.worstOf(k.has)
		if !to.All && (r.isBad(worst) || k == failure && r.worst[worst].run != nil) {
			write(r.describe(r.trials[worst]), &r.worst[worst])
		}
		if c, ok := r.cures[worst]; ok {
			write("the same, if you "+c.words, &c.left)
		}
	}
	for i, t := range r.trials {
		if to.All && r.worst[i].run != nil && i == r.cell(t.step, t.victim) {
			write(r.describe(t), &r.worst[i])
		}
	}
}

// settings returns what makes the plan the scenario of an outcome, as -set has it.
func (r *Rehearsal) settings(o *outcome) (set []string) {
	c := &o.run.Cluster
	set = append(set, fmt.Sprintf("num_nodes=%d", c.Servers),
		fmt.Sprintf("duration=%ds", c.Duration/vtime.Second))
	var faults []string
	for _, part := range o.run.Parts() {
		key, value, _ := strings.Cut(part, " = ")
		switch {
		case key == "fault":
			faults = append(faults, value)
		case key != "num_nodes" && key != "duration" && !slices.Contains(r.file, part):
			set = append(set, key+"="+strings.Trim(value, `"`))
		}
	}
	return append(set, "fault=["+strings.Join(faults, ", ")+"]")
}

// isAhead reports whether a trial is worse than another: an outage before what only takes long.
func (r *Rehearsal) isAhead(trial, other int) bool {
	if r.isBad(trial) != r.isBad(other) {
		return r.isBad(trial)
	}
	if one := r.isOne(trial); r.isBad(trial) && one != r.isOne(other) {
		return one // a region is more to lose
	}
	return r.worst[trial].isWorse(&r.worst[other])
}

// isOne reports whether a single server fails in a trial, or none.
func (r *Rehearsal) isOne(trial int) bool {
	return r.victims[r.trials[trial].victim].servers.Len() <= 1
}

// worstOf returns the worst of some trials, -1 if there are none.
func (r *Rehearsal) worstOf(is func(trial) bool) int {
	worst := -1
	for i, t := range r.trials {
		if is(t) && (worst < 0 || r.isAhead(i, worst)) {
			worst = i
		}
	}
	return worst
}
