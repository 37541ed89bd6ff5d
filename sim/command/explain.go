package command

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"raftkv/scenarios"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

// explainOptions holds the flags of sim explain.
type explainOptions struct {
	scenarioOptions
}

func (o *explainOptions) flags() []flagDefinition {
	return []flagDefinition{
		o.scenarioFlag(),
		o.seedFlag(),
		o.setFlag(),
	}
}

// run prints a scenario with its defaults filled in.
func (o *explainOptions) run(sh *shell, operands []string) (int, error) {
	o.useOperand(operands)
	resolved, err := o.load(sh)
	if err != nil {
		return exitInvalid, err
	}
	_, err = sh.stdout.Write(resolved.Explain())
	return exitPass, err
}

// listOptions holds the flags of sim list.
type listOptions struct {
	set   []scenario.Assignment
	quiet bool
}

func (o *listOptions) flags() []flagDefinition {
	return []flagDefinition{
		{"set", "KEY=VALUE", &o.set, "",
			`only those that can have this value, for example a protocol of your own`},
		{"q", "", &o.quiet, "", `only the names of the first: sim sweep $(sim list -q)`},
	}
}

// run lists the built-in scenarios that match words.
func (o *listOptions) run(sh *shell, words []string) (int, error) {
	names := scenariosAbout(words, scenarios.Names())
	studies := scenariosAbout(words, scenarios.Studies())
	if len(names)+len(studies) == 0 {
		return exitInvalid, fmt.Errorf("no built-in scenario is about %s, see sim list",
			text.Line(strings.Join(words, " ")))
	}
	names, without := scenariosWith(o.set, names)
	studies, more := scenariosWith(o.set, studies)
	if without = append(without, more...); len(names)+len(studies) == 0 {
		return exitInvalid, fmt.Errorf("no built-in scenario is left: %s", without[0])
	}
	if !o.quiet {
		for _, why := range without {
			sh.tell("without %s", why)
		}
		return exitPass, listScenarios(sh.stdout, names, studies, cmp.Or(sh.width, text.Width))
	}
	_, err := fmt.Fprintln(sh.stdout, strings.Join(names, "\n"))
	return exitPass, err
}

// scenariosAbout returns the scenarios whose name or description has all of the words.
func scenariosAbout(words, all []string) (names []string) {
	for _, name := range all {
		told := strings.ToLower(name + " " + about(name))
		missing := func(word string) bool { return !strings.Contains(told, strings.ToLower(word)) }
		if !slices.ContainsFunc(words, missing) {
			names = append(names, name)
		}
	}
	return names
}

// scenariosWith returns the built-in scenarios that can have these values, and show with them what
// they are there for. It says why others cannot.
func scenariosWith(set []scenario.Assignment, all []string) (names, without []string) {
	for _, name := range all {
		s, err := scenario.Find(name, set...)
		if err != nil {
			why, _, _ := strings.Cut(err.Error(), "\n")
			without = append(without, why)
		} else if why := s.Pointless(); why != "" {
			without = append(without, why)
		} else {
			names = append(names, name)
		}
	}
	return names, without
}

// listScenarios writes each built-in scenario with what it shows, and each study with its question.
func listScenarios(w io.Writer, names, studies []string, width int) error {
	indent := 0
	for _, name := range slices.Concat(names, studies) {
		indent = max(indent, len(name)+len("  "))
	}
	var b strings.Builder
	write := func(names []string) {
		for _, name := range names {
			b.WriteString(text.Hanging(name, indent, width, about(name)))
		}
	}
	write(names)
	if len(studies) > 0 {
		b.WriteString(strings.Repeat("\n", min(len(names), 1)))
		b.WriteString("Which setting is best? \"sim study NAME\" answers with one of these:\n\n")
		write(studies)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// about returns the beginning of a built-in scenario's file, which describes it: the sentences that
// end in the first line, or the first sentence if none does.
func about(name string) string {
	data, _ := scenarios.Read(name)
	first, _, _ := strings.Cut(string(data), "\n")
	comment, _, _ := strings.Cut(string(data), "\n\n")
	comment = strings.ReplaceAll(comment, "\n# ", " ")[len("# "):]
	end := 0
	for i := range len(comment) {
		if next := comment[i+1:]; strings.IndexByte(".?!", comment[i]) >= 0 &&
			(next == "" || next[0] == ' ' || next[0] == '\n') && (end == 0 || i < len(first)) {
			end = i + 1
		}
	}
	return comment[:end]
}
