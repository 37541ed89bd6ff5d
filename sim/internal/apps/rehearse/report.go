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
const about = "Each cell is the longest unavailability, in seconds, if that column's server or " +
	"region fails at the worst moment between the start of the step and the next step. In the " +
	"column \"none\", nothing else fails. A server either fails permanently or crashes and " +
	"restarts after 1s. \"!\" marks a lost quorum, a stalled state machine, or a violation. " +
	"\"-\" means that the server or step does not exist at that point, or that the time budget " +
	"ran out."

// WriteText writes the answer, the table, and the commands that replay what it shows.
func (r *Rehearsal) WriteText(w io.Writer, o TextOptions) error {
	var b strings.Builder
	fmt.Fprintf(&b, "%s, %s", text.Line(r.plan.Name), text.Count(len(r.surveys), "seed"))
	if r.hurried {
		b.WriteString("; incomplete, increase -budget to measure every case")
	}
	b.WriteString("\n\n" + text.Paragraph(text.Width, r.Answer()) + "\n")
	for _, line := range text.Columns("rlr", r.table()) {
		b.WriteString(text.Line(strings.TrimRight(line, " ")) + "\n")
	}
	b.WriteString("\n" + text.Paragraph(text.Width, about) + "\n")
	r.writeReplays(&b, o)
	fmt.Fprintf(&b, "\nTo reproduce: %s\n", o.Again(r.seeds.String()))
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
		said = append(said, "No step worsens the impact of an additional failure.")
	default:
		said = append(said, fmt.Sprintf("Every step tolerates one more failure: a quorum "+
			"remains, and the cluster is unavailable for at most %s.%s", o.words(),
			r.usual(r.trials[worst].victim)))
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
		why := "it never starts"
		switch {
		case begins && f.Do == record.Restart:
			why = `the server is not down (add for = "20s" to stop it for 20s)`
		case begins:
			why = "it matches no server"
		}
		if !strikes {
			what := vocabulary.FaultText(f.String())
			said = append(said, fmt.Sprintf("The fault %q has no effect: %s.", what+", "+f.Begins(),
				why))
		}
	}
	return said
}

// outage says what the worst outage of its kind is.
func (r *Rehearsal) outage(worst int) string {
	t, o := r.trials[worst], &r.worst[worst]
	if o.wrong != "" {
		said := fmt.Sprintf("If %s, seed %d violates %s.",
			r.describe(t), o.seed, o.wrong)
		for step := range r.steps {
			if r.fault(step).Do == record.Reinstall {
				return said + " A reinstalled server loses its term, vote, and log, so it must " +
					"rejoin under a new ID; use replace_node."
			}
		}
		return said
	}
	unanswered := "the cluster is permanently unavailable"
	if !o.forGood {
		unanswered = "the cluster is unavailable for " + o.words()
	}
	if t.kind() == always {
		return fmt.Sprintf("Even without the plan, if %s, %s.", r.describe(t), unanswered)
	}
	var steps []string
	isAfter := false
	for _, step := range r.outages(t.kind()) {
		if isAfter = step == len(r.steps); !isAfter {
			steps = append(steps, strconv.Itoa(step+1))
		}
	}
	where := "After the plan"
	switch last := len(steps) - 1; {
	case last > 1:
		where = "During steps " + strings.Join(steps[:last], ", ") + ", and " + steps[last]
	case last == 1:
		where = "During steps " + steps[0] + " and " + steps[1]
	case last == 0:
		where = "During step " + steps[0]
	}
	if !t.outage {
		return fmt.Sprintf("Step %d takes down the leader, and %s.", t.step+1, unanswered)
	}
	if t.kind() == alone {
		return fmt.Sprintf("%s, %s even if nothing else fails.", where, unanswered)
	}
	if isAfter && len(steps) > 0 {
		where += " and after the plan"
	}
	return fmt.Sprintf("%s, the cluster cannot tolerate one more failure. Worst case: if %s, %s.%s",
		where, r.describe(t), unanswered, r.usual(t.victim))
}

// says tells what helps, and what is left then of the worst outage.
func (c *cure) says(step int) string {
	where := ""
	if !c.isPlan || !c.whole {
		where = fmt.Sprintf(" for step %d", step+1)
	}
	return fmt.Sprintf("Recommendation%s: %s. This reduces the unavailability to %s.", where,
		c.words, c.left.words())
}

// usual returns a sentence about the baseline of a victim, or "" if it has none.
func (r *Rehearsal) usual(victim int) string {
	d := r.baseline(victim)
	if d == 0 {
		return ""
	}
	return " Without the plan, such a failure causes " + vocabulary.Duration(d) +
		" of unavailability."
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
		what = fmt.Sprintf("region %s fails permanently", r.victims[t.victim].name)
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
	return fmt.Sprintf("%s during step %d", what, t.step+1)
}

// words says how long an outage is.
func (o *outcome) words() string {
	switch {
	case o.wrong != "":
		return "violation"
	case o.forGood:
		return "permanent"
	}
	return vocabulary.Duration(o.outage)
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
			write("the same failure, if you "+c.words, &c.left)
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
