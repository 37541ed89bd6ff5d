package command

import (
	"cmp"
	"fmt"
	"io"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/analysis/history"
	"raftkv/sim/internal/apps/against"
	"raftkv/sim/internal/apps/formats"
	"raftkv/sim/internal/apps/study"
	"raftkv/sim/internal/apps/sweep"
	"raftkv/sim/internal/batch/fingerprint"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/inspect"
	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// help is sim help.
func help(sh *shell, operands []string) (int, error) {
	topic := strings.Join(operands, "")
	page, known := pageOn(cmp.Or(topic, "help"))
	if !known {
		return exitInvalid, fmt.Errorf("there is no help on %q%s, want one of %s", topic,
			text.DidYouMean(topic, topics()), strings.Join(topics(), ", "))
	}
	_, err := io.WriteString(sh.stdout, page)
	return exitPass, err
}

// topics returns the names of all pages of help.
func topics() []string {
	return append(namesOf(commands()), "against", "scenario", "checks", "marks", "when", "schema",
		"formats")
}

func pageOn(topic string) (page string, known bool) {
	switch topic {
	case "help":
		return overview(), true
	case "scenario":
		return scenario.Reference(), true
	case "marks", "when":
		return coverage.Reference(), true
	case "checks":
		return check.Reference(), true
	case "schema":
		return string(scenario.JSONSchema()), true
	case "formats":
		return formats.Reference(), true
	}
	page, known = helpPages[topic]
	flags := flagsText(topic)
	if topic == "zoo" {
		for _, c := range commands() {
			if name, isPart := strings.CutPrefix(c.name, topic+" "); isPart {
				label := "    " + name + " " + c.takes
				flags += "\n" + text.Hanging(label, 21, text.Width, c.about) + flagsText(c.name)
			}
		}
	}
	return strings.Replace(page, "{flags}\n", strings.TrimPrefix(flags, "\n"), 1), known
}

// overview returns all commands by task, on one screen.
func overview() string {
	var b strings.Builder
	b.WriteString(`    sim -scenario scenarios/default.toml -seed 42
runs a Raft cluster in a simulator, tells what happens, and judges it.

`)
	for _, c := range commands() {
		hidden := []string{"merge", "diff", "explain", "version", "completion"}
		if strings.Contains(c.name, " ") || slices.Contains(hidden, c.name) {
			continue // other lines name them
		}
		fmt.Fprintf(&b, "%-9s %-8s %s\n", c.task, c.name, c.about)
	}
	b.WriteString(`
A run is a folder, or SCENARIO@SEED. Flags have variables, SIM_SEED for -seed.
Exit: 0 as expected, 1 not, 2 misuse, 3 undecided, 4 other run, 70 bug, 74 disk.
`)
	return b.String()
}

// version is sim version.
func version(sh *shell, _ []string) (int, error) {
	code, err := fingerprint.Name()
	if err != nil {
		return exitInvalid, err
	}
	_, err = fmt.Fprintf(sh.stdout,
		"sim %s, sources %s, %s %s/%s\nfiles: %s %d, %s %d, %s %d, %s %d, %s %d, %s %d, %s %d, "+
			"%s %d, %s %d, %s %d, %s %d\nsimulation version %d\n",
		revision(), code, runtime.Version(), runtime.GOOS, runtime.GOARCH,
		trace.Format, trace.Version, trace.HistoryFormat, trace.HistoryVersion,
		lab.ResultFormat, lab.ResultVersion, inspect.Format, inspect.Version,
		sweep.Format, sweep.Version, sweep.ReportFormat, sweep.ReportVersion,
		history.VerdictFormat, history.VerdictVersion, study.Format, study.Version,
		study.ReportFormat, study.ReportVersion, against.Format, against.FileVersion,
		against.Kind.ReportFormat, against.Kind.ReportVersion, scenario.SimulationVersion)
	return exitPass, err
}

// revision returns the commit that this program was built from, if the build recorded it.
func revision() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "of an unknown revision"
	}
	var commit, changed string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = s.Value[:min(len(s.Value), 12)]
		case s.Key == "vcs.modified" && s.Value == "true":
			changed = ", with changes"
		}
	}
	if commit == "" {
		return strings.Trim(info.Main.Version, "()")
	}
	return commit + changed
}
