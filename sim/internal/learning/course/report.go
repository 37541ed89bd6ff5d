package course

import (
	"fmt"
	"strings"

	"raftkv/sim/internal/text"
)

// List returns a table of the steps and the sections of the paper to read for each.
func List() string {
	var rows [][]string
	for i, s := range Steps {
		rows = append(rows, []string{fmt.Sprintf("step %d", i+1), s.Title, s.Paper})
	}
	return text.Table("l", rows)
}

// Text formats the verdict for the student, wrapped to about width columns.
func (v *Verdict) Text(width int) string {
	if v.Lab != nil {
		return v.labText(width)
	}

	var b strings.Builder
	for i, s := range Steps[:v.Passed] {
		fmt.Fprintf(&b, "step %d, %s: passed\n", i+1, s.Title)
	}

	m := v.Failure
	if m == nil {
		fmt.Fprintf(&b, "\nPASS: %s and %s\n", text.Count(v.Exercises, "exercise"),
			text.Count(v.Runs, "run"))
		if v.Passed < len(Steps) {
			next := Steps[v.Passed]
			fmt.Fprintf(&b, "Next: step %d, %s. Read %s.\n", v.Passed+1, next.Title, next.Paper)
			for _, hint := range hints(v.Name, v.Passed+1) {
				b.WriteString(text.Hanging("  TODO", 8, width, hint))
			}
		}
		return b.String()
	}

	fmt.Fprintf(&b, "step %d, %s: not passed\n\n", v.Passed+1, Steps[v.Passed].Title)
	line := func(label, s string) {
		if s != "" {
			b.WriteString(text.Hanging(label, 10, width, s))
		}
	}

	switch {
	case m.Optimization:
		line("missing", m.title())
		line("note", "This is not a bug. Raft is correct without this optimization, but the step "+
			"does not pass until you add it.")
	case m.Step == 0:
		line("error", m.title())
	default:
		line("bug", m.title())
	}
	if v.Earlier != nil {
		line("also",
			fmt.Sprintf("%s, possibly for the same reason. To see that run, grade step %d.",
				v.Earlier.title(), v.Earlier.Step))
	}

	b.WriteString("\n")
	for _, shown := range m.Lines {
		b.WriteString("    " + text.Line(shown) + "\n")
	}

	b.WriteString("\n")
	line("rule", m.Rule)
	line("hint", m.Question)
	if m.Step > 0 {
		line("read", Steps[m.Step-1].Paper)
	}
	return b.String()
}

// title returns m's name and step.
func (m *Failure) title() string {
	if m.Step == 0 {
		return text.Line(m.Name)
	}
	return fmt.Sprintf("%s (step %d)", text.Line(m.Name), m.Step)
}
