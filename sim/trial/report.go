package trial

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"

	"raftkv/sim/guest"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/text"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/scenario"
)

// A verifiedResult is the result of a run that was executed twice to check determinism.
type verifiedResult struct {
	lab.Result
	difference *timeline.Difference // nil if both executions were the same
}

// verify runs a scenario with its seed twice, because the implementation under test may be
// nondeterministic, for example by iterating over a map.
func verify(s *scenario.Scenario) verifiedResult {
	r, difference := timelimit.Verify(s, *s.Seed, nil)
	if r.Status != lab.Pass && !r.IsKnownFailure() && difference == nil {
		r.Explain(s)
	}
	return verifiedResult{r, difference}
}

func (v *verifiedResult) passed() bool {
	return (v.Status == lab.Pass || v.IsKnownFailure()) && v.difference == nil
}

// report returns the verdict, the commands that reproduce the run from the file at path, and the
// servers' last steps and state.
func (v *verifiedResult) report(path, protocol string) string {
	report, event := verdict(&v.Result), uint64(0)
	if v.difference != nil {
		report = lab.Describe(v.difference) + "\n" + report
	}
	if v.Violation != nil {
		event = v.Violation.Event
	}
	report += debugCommands(path, event, protocol)
	if evidence := v.Evidence(0); evidence != "" {
		report = strings.TrimSuffix(report, "\n") + "\n\n" + strings.TrimSuffix(evidence, "\n")
	}
	return report
}

func verdict(r *lab.Result) string {
	var text strings.Builder
	_ = r.WriteVerdict(&text, 0) // a Builder never fails
	return text.String()
}

// debugCommands returns the commands that reproduce and inspect the run saved at path. The argument
// event is the event of the violation, or 0 if there is none. The commands use -mod=mod because the
// user's go.mod may lack modules that sim needs.
func debugCommands(path string, event uint64, protocol string) string {
	if path == "" {
		return ""
	}
	name := path
	if full, err := filepath.Abs(path); err == nil {
		name = full // works in any directory of the module
	}
	name = text.ShellQuote(name)
	command := "go run -mod=mod raftkv/sim"
	if module, err := filepath.Abs(protocol); err == nil && guest.IsPath(protocol) {
		name += " -set " + text.ShellQuote("protocol="+module)
	} else if p, isGuest := guest.Named(protocol); isGuest {
		command = cmp.Or(p.Command, "SIM")
	}
	line := func(label string, arguments ...string) string {
		return fmt.Sprintf("\n  %-12s %s %s", label, command, strings.Join(arguments, " "))
	}
	lines := fmt.Sprintf("  %-12s %s", "saved", path) + line("reproduce", "-scenario", name)
	if event == 0 {
		return lines + line("inspect", "replay", name)
	}
	return lines + line("shrink", "shrink", name) +
		line("inspect", "replay", name, "-event", fmt.Sprint(event))
}
