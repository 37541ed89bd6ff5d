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

// mergeFlags are the flags of sim merge.
type mergeFlags struct{ *options }

// runMerge is sim merge.
func runMerge(sh *shell, o *options, operands []string) (int, error) {
	m := mergeFlags{o}
	if m.file == "-" {
		return exitInvalid, errReport
	}
	if err := m.checkJUnit(); err != nil {
		return exitInvalid, err
	}
	files, err := openAll(operands)
	if err == nil {
		err = m.spare(operands)
	}
	if err != nil {
		return exitInvalid, err
	}
	kind, err := m.kindOf(files)
	if err != nil {
		return exitInvalid, err
	}
	lines, err := kind.Merge(files)
	if conflict := (*campaign.Conflict)(nil); errors.As(err, &conflict) {
		sh.tell("sim: %v", err)
		if m.json {
			fmt.Fprintf(sh.stdout, "%s\n", kind.Failed(lab.Nondeterministic, err))
		}
		return exitNondeterministic, nil
	}
	if err != nil {
		return sh.refuseAs("merge", err, m.json, kind.Failed), nil
	}
	program, err := fingerprint.Of(lines.Plan().Protocols()...)
	if err != nil {
		return exitInvalid, err
	}
	if common := lines.Plan().Shared(); common.Sources != program {
		sh.tell("sim: these runs are of %s, and this program has sources %s: it does not run "+
			"failures again, and leaves out what it does not know", common.Code(), program)
	}
	for _, note := range lines.Notes {
		sh.tell("sim: %s", note)
	}
	return m.report(sh, lines, program), nil
}

// report prints the report on merged files, writes their lines, and returns the exit code.
func (m *mergeFlags) report(sh *shell, lines *campaign.Lines, program string) int {
	var err error
	var print func() int
	if _, isStudy := lines.Plan().(*study.Plan); isStudy {
		var s *study.Study
		s, err = study.Merged(lines)
		print = func() int {
			report := s.Report()
			return sh.end(studyCode(report.Status()),
				sh.printStudy(report, m.json, sh.studyOptions(s)))
		}
	} else {
		var r *sweep.Report
		r, err = sweep.Merged(lines, program)
		lines = &r.Lines // without those that do not count
		print = func() int { return m.conclude(sh, r) }
	}
	if err != nil {
		sh.tell("sim: %v", err)
		return exitOutput
	}
	unwritten := m.write(lines)
	code := print() // all the same
	if unwritten != nil {
		sh.tell("sim: %v", unwritten)
		return exitOutput
	}
	return code
}

// kindOf returns whether the files are of a sweep or of a study.
func (m *mergeFlags) kindOf(files []campaign.Source) (campaign.Kind, error) {
	i := slices.IndexFunc(files, func(f campaign.Source) bool {
		return study.Kind.Is(f) && !sweep.Kind.Is(f)
	})
	if i < 0 {
		return sweep.Kind, nil
	}
	if m.marks || m.junit != "" {
		return sweep.Kind, fmt.Errorf("-marks and -junit are for sweeps, and %s is of a "+
			"study", text.Word(files[i].Name))
	}
	return study.Kind, nil
}

// spare refuses to write over a file whose lines are not merged: they may be the work of days.
func (m *mergeFlags) spare(merged []string) error {
	info, err := os.Stat(m.file)
	if m.file == "" || err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return nil
	}
	if slices.ContainsFunc(merged, func(name string) bool { return results.Same(name, m.file) }) {
		return nil
	}
	return fmt.Errorf("-o: there is a file %s, want another name, "+
		"or it among the files to merge", text.Word(m.file))
}

// openAll opens files, which stay open as long as the program runs.
func openAll(names []string) (files []campaign.Source, err error) {
	for _, name := range names {
		if results.Is(name) {
			return nil, fmt.Errorf("%s is a folder, want its files, as in sim merge %s",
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
func (m *mergeFlags) write(lines *campaign.Lines) error {
	if m.file == "" {
		return nil
	}
	if info, err := os.Stat(m.file); err == nil && info.Mode().IsRegular() {
		// A sweep that writes the file would lose its lines.
		replaced, err := sweep.Kind.Lock(m.file, os.O_RDWR)
		if err != nil {
			return fmt.Errorf("-o: %w", err)
		}
		defer replaced.Close()
	}
	return results.Create(m.file, results.Kind{}, lines.CopyTo)
}
