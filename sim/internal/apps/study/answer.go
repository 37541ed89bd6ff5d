package study

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/stats"
	"raftkv/sim/internal/text"
)

// Answer says in a few sentences which setting to take, as far as that is shown, which others do as
// well, and what is lost on either side of them.
func (r *Report) Answer() string { return r.lacking() + strings.Join(r.sentences(), " ") }

// lacking names the seeds that are missing in merged files; "" if none is.
func (r *Report) lacking() string {
	seeds, missing, all := r.Missing()
	if missing == 0 {
		return ""
	}
	const few = 8
	ranges := strings.Split(seeds.String(), ",")
	if len(ranges) > few {
		ranges = append(ranges[:few], "...")
	}
	return fmt.Sprintf("%d of %s are missing: %s. The result is incomplete. So far: ", missing,
		text.Count(all, "seed"), strings.Join(ranges, ", "))
}

// sentences returns the sentences of the answer, the most important one first.
func (r *Report) sentences() []string {
	switch r.soFar() {
	case Undecided:
		return r.undecided()
	case None:
		return []string{r.nothing()}
	}
	value := r.value(r.choice, r.By)
	switch {
	case len(r.Rows) == 1:
		return []string{strings.TrimSpace(fmt.Sprintf("The mean %s is %s. %s", r.By.noun, value,
			r.ownTimeInWords()))}
	case r.allTheSame():
		return []string{fmt.Sprintf("No difference: with each seed, all settings have the same %s.",
			r.By.noun)}
	}
	sentences := []string{fmt.Sprintf("Recommended: %s (%s).", r.setting(r.choice), r.measured())}
	if r.choice != r.best {
		then := r.then()
		sentences = append(sentences, fmt.Sprintf("The setting %s has a slightly better mean, "+
			"but its %s is worse: %s instead of %s.",
			r.setting(r.best), then.noun, r.value(r.best, then),
			r.value(r.choice, then)))
	}
	sentences = append(sentences, r.betterButRejected(), r.rivals(), r.sides(), r.price(),
		r.ownTimeInWords(), r.safety(), r.refused())
	return slices.DeleteFunc(sentences, func(s string) bool { return s == "" })
}

// betterButRejected explains why the settings with a better mean than the recommended one were not
// chosen. It returns "" if none of them was rejected.
func (r *Report) betterButRejected() string {
	var labels []string
	for i := range r.Rows {
		if r.Rows[i].failed > 0 && r.By.worse(r.mean(r.choice), r.mean(i)) {
			labels = append(labels, r.setting(i))
		}
	}
	if len(labels) == 0 {
		return ""
	}
	return fmt.Sprintf("Rejected despite a better mean: %s (the table gives the reason).",
		named(labels, "and"))
}

// measured says what the choice comes to by the measure that counts.
func (r *Report) measured() string {
	if words := r.By.noneWords(); words != "" && r.mean(r.choice) == 0 {
		return words
	}
	return r.By.noun + " " + r.value(r.choice, r.By)
}

// undecided says why there is no winner, and which settings may be the one.
func (r *Report) undecided() []string {
	const want = "Run more seeds, or allow more time with -budget."
	if len(r.runs) < 2 {
		return []string{"Inconclusive: too few runs.", want}
	}
	var labels []string
	for _, i := range r.open() {
		labels = append(labels, r.label(i))
	}
	return []string{
		"Inconclusive: no setting is clearly the best yet.",
		fmt.Sprintf("The best so far is %s (%s %s), but %s may be more than %.0f%% better.",
			r.label(r.choice), r.By.noun, r.value(r.choice, r.By), named(labels, "or"), 100*little),
		want,
	}
}

// safety limits how often the choice fails, if others fail: no failure in these runs is no proof.
func (r *Report) safety() string {
	if !slices.ContainsFunc(r.Rows, func(row Row) bool { return row.failed > 0 }) {
		return ""
	}
	ran := r.Rows[r.choice].ran
	return fmt.Sprintf("The recommended setting passed all %d runs, so its failure rate is below "+
		"%s with 95%% confidence.", ran,
		stats.FewerThan(uint64(ran)))
}

// nothing tells why no cell can be taken.
func (r *Report) nothing() string {
	lacks := func(row Row) bool { return row.failed == 0 && row.lacks }
	switch {
	case r.best >= 0:
		return fmt.Sprintf("Comparing by %s does not show which setting is best. %s", r.By.noun,
			r.ownTimeInWords())
	case slices.ContainsFunc(r.Rows, lacks):
		return fmt.Sprintf("Cannot compare by %s because %s. Choose another metric with -by, "+
			"such as %s.", r.By.noun, r.By.lackWords(), elections)
	case len(r.Rows) == 1:
		return "No result: the scenario failed with at least one seed."
	}
	return "No recommendation: every setting is invalid or failed with at least one seed."
}

// allTheSame reports whether all cells can be taken, and no seed shows a difference between them.
func (r *Report) allTheSame() bool {
	for i := range r.Rows {
		if !r.Rows[i].fits() || r.loss(i, r.best, r.By) != (stats.Estimate{}) {
			return false
		}
	}
	return true
}

// setting returns what a cell sets, as files and -set have it.
func (r *Report) setting(cell int) string {
	var words []string
	for k, value := range r.Rows[cell].Values {
		if r.Axes[k].Key != Files {
			value = r.Axes[k].Key + "=" + value
		}
		words = append(words, value)
	}
	return together(words)
}

// value returns the mean of a measure with its interval and its unit.
func (r *Report) value(cell int, m *Measure) string {
	s := r.scaleOf(m)
	return s.withUnit(r.Rows[cell].Estimates[m.index()], m == r.By)
}

// namedMost is how many settings a sentence names; the table shows all.
const namedMost = 4

// named joins labels, the last one with "and" or "or".
func named(labels []string, last string) string {
	if more := len(labels) - namedMost; more > 1 {
		labels = append(labels[:namedMost:namedMost], fmt.Sprintf("%d others", more))
	}
	end := len(labels) - 1
	if end == 0 {
		return labels[0]
	}
	if end > 1 {
		last = ", " + last
	} else {
		last = " " + last
	}
	return strings.Join(labels[:end], ", ") + last + " " + labels[end]
}

// rivals names the settings that are as good, and the ones that may be better.
func (r *Report) rivals() string {
	var good, open []string
	maybe := r.mayBeBest()
	for i := range r.Rows {
		switch {
		case i == r.choice || i == r.best:
		case r.isAsGood(i):
			good = append(good, r.setting(i))
		case slices.Contains(maybe, i):
			open = append(open, r.setting(i))
		}
	}
	words := ""
	if len(good) > 0 {
		words = fmt.Sprintf("Within %.0f%% of the best: %s.", 100*little,
			named(good, "and"))
	}
	if len(open) > 0 {
		words += fmt.Sprintf(" More seeds are needed to tell whether %s is better.",
			named(open, "or"))
	}
	if words == "" {
		return "No other setting is as good."
	}
	return strings.TrimSpace(words)
}

// withKey prefixes a label that is a bare number with its key, so that it does not read as a count
// in a sentence. Only a study of one key has such labels.
func (r *Report) withKey(label string) string {
	if len(r.Axes) != 1 || r.Axes[0].Key == Files || strings.Trim(label, "0123456789.") != "" {
		return label
	}
	return shortKey(r.Axes[0].Key) + " " + label
}

// sides names, for each direction in which one value changes, the first setting that is worse.
func (r *Report) sides() string {
	var words []string
	for _, side := range r.limits(r.choice) {
		name := r.withKey(r.valueOf(side.axis, side.value))
		if r.Rows[side.cell].fits() {
			words = append(words, name+" is "+r.against(side.cell, r.best))
		} else {
			words = append(words, name+" was rejected")
		}
	}
	if len(words) == 0 {
		return ""
	}
	return "Nearest alternatives: " + strings.Join(words, "; ") + "." + r.edge()
}

// areAmounts reports whether there is more or less of what the values of an axis say.
func areAmounts(values []string) bool {
	return !slices.ContainsFunc(values, func(value string) bool {
		return !strings.ContainsAny(value, "0123456789")
	})
}

// valueOf names a value of an axis. If there is only one axis, an amount needs no key before it; a
// scenario never does.
func (r *Report) valueOf(axis, value int) string {
	a := &r.Axes[axis]
	if a.Key == Files || len(r.Axes) == 1 && areAmounts(a.Values[value:value+1]) {
		return a.Values[value]
	}
	return shortKey(a.Key) + " " + a.Values[value]
}

// edge tells that the choice is the first or last value that was tried, if it is.
func (r *Report) edge() string {
	for k, a := range r.Axes {
		place := placeOf(r.Axes, r.choice, k)
		if len(a.Values) > 2 && inOrder(a.Values) && (place == 0 || place == len(a.Values)-1) {
			return fmt.Sprintf(" Values beyond %s were not tested.", r.valueOf(k, place))
		}
	}
	return ""
}

// price says if the choice is worse than another by a measure beside the one that counts. An
// election that is not needed is a risk; and how long a request would have taken that got no answer
// nobody knows.
func (r *Report) price() string {
	var words []string
	for _, other := range []struct {
		measure, words string
		matters        func(mean float64) float64 // how much is worth a word
	}{
		{elections, "it has more elections",
			func(mean float64) float64 { return little * mean }},
		{"answered", "it completes fewer requests", func(float64) float64 { return little }},
	} {
		m, _ := MeasureNamed(other.measure)
		if m == r.By {
			continue
		}
		i := r.bestBy(m)
		if r.loss(r.choice, i, m).Low() > other.matters(r.Rows[i].Estimates[m.index()].Mean) {
			words = append(words, fmt.Sprintf("Trade-off: %s (%s, compared with %s for %s).",
				other.words, r.value(r.choice, m), r.value(i, m), r.label(i)))
		}
	}
	return strings.Join(words, " ")
}

// bestBy returns the cell to take if another measure counted first: of those that are about as good
// by it, the one that is best by the measure that counts.
func (r *Report) bestBy(m *Measure) int {
	by, ahead := r.By.index(), r.choice
	for i := range r.Rows {
		if r.Rows[i].fits() &&
			m.worse(r.Rows[ahead].Estimates[m.index()].Mean, r.Rows[i].Estimates[m.index()].Mean) {
			ahead = i
		}
	}
	best := ahead
	for i := range r.Rows {
		if r.Rows[i].fits() && r.loss(i, ahead, m).Low() <= 0 &&
			r.By.worse(r.Rows[best].Estimates[by].Mean, r.Rows[i].Estimates[by].Mean) {
			best = i
		}
	}
	return best
}
