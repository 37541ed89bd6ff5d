package command

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"raftkv/sim/internal/apps/results"
	"raftkv/sim/internal/apps/viewer/page"
	"raftkv/sim/internal/encoding/marker"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/operating/logs/cases"
	"raftkv/sim/internal/operating/logs/cluster"
	"raftkv/sim/internal/operating/logs/incident"
	events "raftkv/sim/internal/operating/logs/records"
	"raftkv/sim/internal/operating/logs/report"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/text"
)

// The extension of the -o file selects what sim read writes.
const (
	caseFile   = ".toml"
	recordFile = ".jsonl"
	pageFile   = ".html"
)

var readOutputs = map[string]results.Kind{
	caseFile:   {By: "sim read", Is: marker.IsRead},
	recordFile: {By: "sim read", Is: marker.IsFormat(trace.Format)},
	pageFile:   {By: "sim read", Is: marker.IsLogsPage},
}

// readOptions holds the flags of sim read.
type readOptions struct {
	file          string // -o
	verbose, json bool
	from, to      string
}

func (o *readOptions) flags() []flagDefinition {
	return []flagDefinition{
		{"o", "FILE", &o.file, "",
			`also write FILE, overwriting an earlier one of its kind: page.html is an HTML report,
			case.toml a scenario, and events.jsonl a trace for sim export`},
		{"v", "", &o.verbose, "", `also print every Raft event`},
		{"json", "", &o.json, "", `print the report as one JSON object; not with -v`},
		{"from", "TIME", &o.from, "",
			`report from this time on, such as 14:30 or 2026-12-21T14:30; earlier lines are still
			read as context`},
		{"to", "TIME", &o.to, "", `report up to this time, and the state at this time`},
	}
}

// logReading is one invocation of sim read.
type logReading struct {
	sh *shell
	*readOptions
	operands  []string
	extension string // of the -o file, or ""
	incident  *incident.Incident
	report    *report.Report
	scenario  *cases.Case // nil if no leadership was lost
}

// run reports on an incident from the logs of real servers.
func (o *readOptions) run(sh *shell, operands []string) (int, error) {
	r := logReading{sh: sh, readOptions: o, operands: operands}
	if o.file != "" {
		r.extension = cmp.Or(filepath.Ext(o.file), caseFile)
	}
	kind, known := readOutputs[r.extension]
	switch {
	case o.file != "" && !known:
		return exitInvalid, fmt.Errorf("-o %s: want a name that ends in .toml (a scenario), "+
			".html (an HTML report), or .jsonl (a trace)", text.ShellQuote(o.file))
	case o.json && (o.verbose || o.file == "-"):
		return exitInvalid, errors.New("-json cannot be combined with -v or -o -")
	}
	if code, err := try("-o", o.file, kind); err != nil {
		return code, err
	}

	if err := r.analyze(); err != nil {
		return exitInvalid, err
	}

	if o.file != "" {
		if err := sh.create("-o", o.file, kind, r.writeFile); err != nil || o.file == "-" {
			return exitPass, err
		}
		sh.tell("sim: wrote %s", text.ShellQuote(o.file))
		if r.extension == caseFile && r.scenario.Caveat() != "" {
			sh.tell("sim: %s", r.scenario.Caveat())
		}
	}
	return exitPass, r.print()
}

func readFailed(_ lab.Status, err error) []byte { return report.Failed(err) }

// analyze reads the logs and builds the report.
func (r *logReading) analyze() error {
	log, notes, err := readLogs(r.sh, r.operands)
	if err != nil {
		return err
	}
	c, err := cluster.New(log)
	if err != nil {
		return fmt.Errorf("%s: %w", text.Truncate(lineOf(r.operands), 100), err)
	}
	if r.incident, err = r.analyzePeriod(c); err != nil {
		return err
	}
	if r.scenario, err = cases.New(r.incident); err != nil && r.extension == caseFile {
		return err
	}
	r.report = report.New(r.incident, notes...)
	r.report.Recommendation = report.Recommend(r.incident, r.scenario.Advise())
	return nil
}

// analyzePeriod analyzes the part of the logs that -from and -to select.
func (r *logReading) analyzePeriod(c *cluster.Cluster) (_ *incident.Incident, err error) {
	from := c.Start
	to := c.End
	if r.from != "" {
		if from, err = c.ParseTime(r.from); err != nil {
			return nil, fmt.Errorf("-from: %w", err)
		}
	}
	if r.to != "" {
		if to, err = c.ParseTime(r.to); err != nil {
			return nil, fmt.Errorf("-to: %w", err)
		}
	}
	switch {
	case r.from != "" && r.to != "" && to.Before(from):
		return nil, errors.New("-to is before -from")
	case from.After(c.End) || to.Before(c.Start):
		return nil, fmt.Errorf("no line is in that period; the logs cover %s to %s (in UTC if "+
			"their time zones differ)", c.FormatTime(c.Start), c.FormatTime(c.End))
	case to.After(c.End):
		to = c.End
	}
	return incident.Analyze(c, from, to), nil
}

func (r *logReading) writeFile(w io.Writer) error {
	if r.extension == caseFile {
		return r.scenario.Write(w)
	}
	if r.extension == recordFile {
		return r.events().WriteTrace(w)
	}
	var b strings.Builder
	r.writeReport(&b, text.Width)
	events := r.events()
	view := page.Logs{
		Header: events.Header(), Play: events.Play, Answer: b.String(),
		Violations: events.Violations(),
	}
	return view.Write(w)
}

// events returns the records for the entire period that the logs cover, ignoring -from and -to.
func (r *logReading) events() *events.Records {
	c := r.incident.Cluster
	return events.New(incident.Analyze(c, c.Start, c.End))
}

func (r *logReading) print() (err error) {
	out := bufio.NewWriter(r.sh.stdout)
	if r.json {
		fmt.Fprintf(out, "%s\n", r.report.JSON())
		return out.Flush()
	}
	r.writeReport(out, cmp.Or(r.sh.width, text.Width))
	if r.verbose {
		fmt.Fprintln(out)
		options := timeline.Options{Width: r.sh.width, Color: r.sh.colour}
		err = r.events().WriteTimeline(out, options, r.incident.From, r.incident.To)
	}
	return errors.Join(err, out.Flush())
}

func (r *logReading) writeReport(w io.Writer, width int) {
	for _, section := range r.report.Sections() {
		section.Write(w, width)
		if section.Title == report.RecommendationTitle {
			r.writeCommands(w)
		}
	}
}

// writeCommands prints the commands that reproduce the figures in the report's recommendation.
func (r *logReading) writeCommands(w io.Writer) {
	file := "case.toml"
	switch {
	case r.extension == caseFile:
		file = r.file
	case slices.Contains(r.operands, "-"):
		fmt.Fprintf(w, "  To reproduce this, read the logs again with -o %s, and run:\n", file)
	default:
		var args []string
		if r.from != "" {
			args = append(args, "-from", r.from)
		}
		if r.to != "" {
			args = append(args, "-to", r.to)
		}
		fmt.Fprintf(w, "  %s read -o %s %s\n", r.sh.name(), file,
			lineOf(append(args, r.operands...)))
	}
	fmt.Fprintf(w, "  %s study %s %s\n", r.sh.name(), text.ShellQuote(file), cases.StudyFlags)
}
