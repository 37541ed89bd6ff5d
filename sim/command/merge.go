package command

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"raftkv/sim/internal/apps/study"
	"raftkv/sim/internal/apps/sweep"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/fingerprint"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
)

// mergeOptions holds the flags of sim merge.
type mergeOptions struct {
	sweepReportOptions
	file string // -o
}

func (o *mergeOptions) flags() []flagDefinition {
	return append([]flagDefinition{
		{"o", "FILE", &o.file, "",
			`write the merged results to FILE, which can be merged again or resumed. For the HTML
			report of a merged study, run sim study -resume FILE -html report.html`},
	}, o.reportFlags()...)
}

// run combines the results of sharded sweeps or studies.
func (o *mergeOptions) run(sh *shell, operands []string) (int, error) {
	if o.file == "-" {
		return exitInvalid, errReport
	}
	if err := o.checkJUnit(); err != nil {
		return exitInvalid, err
	}
	files, err := openAll(operands)
	if err == nil {
		err = o.spare(operands)
	}
	if err != nil {
		return exitInvalid, err
	}
	kind, err := o.kindOf(files)
	if err != nil {
		return exitInvalid, err
	}
	lines, err := kind.Merge(files)
	if conflict := (*campaign.Conflict)(nil); errors.As(err, &conflict) {
		sh.tell("sim: %v", err)
		if o.json {
			fmt.Fprintf(sh.stdout, "%s\n", kind.Failed(lab.Nondeterministic, err))
		}
		return exitNondeterministic, nil
	}
	if err != nil {
		return sh.refuseAs("merge", err, o.json, kind.Failed), nil
	}
	program, err := fingerprint.Of(lines.Plan().Protocols()...)
	if err != nil {
		return exitInvalid, err
	}
	if common := lines.Plan().Shared(); common.Sources != program {
		sh.tell("sim: these runs were made with %s, but this binary has sources %s. Failing "+
			"runs are not repeated, and the report omits checks and coverage points that this "+
			"binary does not have", common.Code(), program)
	}
	for _, note := range lines.Notes {
		sh.tell("sim: %s", note)
	}
	return o.report(sh, lines, program), nil
}

// report prints the report on merged files, writes their lines, and returns the exit code.
func (o *mergeOptions) report(sh *shell, lines *campaign.Lines, program string) int {
	var err error
	var print func() int
	if _, isStudy := lines.Plan().(*study.Plan); isStudy {
		var s *study.Study
		s, err = study.Merged(lines)
		print = func() int {
			report := s.Report()
			return sh.end(studyCode(report.Status()),
				sh.printStudy(report, o.json, sh.studyTextOptions(s)))
		}
	} else {
		var r *sweep.Report
		r, err = sweep.Merged(lines, program)
		lines = &r.Lines // without those that do not count
		print = func() int { return o.conclude(sh, r) }
	}
	if err != nil {
		sh.tell("sim: %v", err)
		return exitOutput
	}
	unwritten := o.write(lines)
	code := print() // all the same
	if unwritten != nil {
		sh.tell("sim: %v", unwritten)
		return exitOutput
	}
	return code
}

// kindOf returns whether the files are of a sweep or of a study.
func (o *mergeOptions) kindOf(files []campaign.Source) (campaign.Kind, error) {
	i := slices.IndexFunc(files, func(f campaign.Source) bool {
		return study.Kind.Is(f) && !sweep.Kind.Is(f)
	})
	if i < 0 {
		return sweep.Kind, nil
	}
	if o.marks || o.junit != "" {
		return sweep.Kind, fmt.Errorf("-marks and -junit apply only to sweeps, but %s is a study",
			text.Word(files[i].Name))
	}
	return study.Kind, nil
}

// spare refuses to write over a file whose lines are not merged: they may be the work of days.
func (o *mergeOptions) spare(merged []string) error {
	info, err := os.Stat(o.file)
	if o.file == "" || err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return nil
	}
	if slices.ContainsFunc(merged, func(name string) bool { return results.Same(name, o.file) }) {
		return nil
	}
	return fmt.Errorf("-o: %s already exists; choose another name, or include it in the files to "+
		"merge", text.Word(o.file))
}

// openAll opens files, which stay open as long as the program runs.
func openAll(names []string) (files []campaign.Source, err error) {
	for _, name := range names {
		if results.Is(name) {
			return nil, fmt.Errorf("%s is a directory; name its files instead, as in sim merge %s",
				text.Word(name), text.Word(filepath.Clean(name))+"/*.jsonl")
		}
		file, err := campaign.OpenSource(name)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, nil
}

// write writes the lines to the file that is wanted, if one is.
func (o *mergeOptions) write(lines *campaign.Lines) error {
	if o.file == "" {
		return nil
	}
	if info, err := os.Stat(o.file); err == nil && info.Mode().IsRegular() {
		// A sweep that writes the file would lose its lines.
		replaced, err := sweep.Kind.Lock(o.file, os.O_RDWR)
		if err != nil {
			return fmt.Errorf("-o: %w", err)
		}
		defer replaced.Close()
	}
	return results.Create(o.file, results.Kind{}, lines.CopyTo)
}
