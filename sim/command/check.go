package command

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"raftkv/sim/internal/analysis/history"
	"raftkv/sim/internal/apps/results"
	"raftkv/sim/internal/render/export"
	"raftkv/sim/internal/text"
)

// checkOptions holds the flags of sim check.
type checkOptions struct {
	initial          string
	file             string // -o
	nilUnknown, json bool
}

func (o *checkOptions) flags() []flagDefinition {
	return []flagDefinition{
		{"initial", "VALUE", &o.initial, "",
			`the initial value of every key (default: keys do not exist). Quote a string that looks
			like a number: '"1.0"'. Jepsen's lists start empty, unless VALUE is an array`},
		{"nil-unknown", "", &o.nilUnknown, "",
			`treat a read of nil as an unknown value, as Jepsen's register model does. By default,
			nil means that the key does not exist, so lost writes can be detected`},
		{"o", "FILE", &o.file, "",
			`write an HTML report that shows the first non-linearizable response, the related
			writes, and the orders that were tried`},
		{"json", "", &o.json, "", `print the verdict as one JSON object`},
	}
}

// run checks a client history for linearizability.
func (o *checkOptions) run(sh *shell, operands []string) (int, error) {
	porcupine, _ := export.Lookup("porcupine")
	page := kindOf(porcupine)
	page.By = "sim check"
	if code, err := try("-o", o.file, page); err != nil {
		return code, err
	}

	h, err := readHistory(sh, operands[0])
	if err != nil {
		return exitInvalid, err
	}
	if o.initial != "" {
		h.SetInitialValue(o.initial)
	}
	if o.nilUnknown {
		h.IgnoreNil()
	}

	verdict := h.Verdict()
	if o.json {
		_, err = fmt.Fprintf(sh.stdout, "%s\n", verdict.JSON())
	} else {
		err = verdict.Write(sh.stdout, operands[0], sh.width)
	}
	if o.file != "" {
		err = errors.Join(err, sh.create("-o", o.file, page, verdict.WriteHTML))
	}
	return historyExitCode(verdict.Status), err
}

func historyExitCode(status history.Status) int {
	switch status {
	case history.Linearizable:
		return exitPass
	case history.Violated:
		return exitViolation
	}
	return exitUndecided
}

// readHistory reads a client history from a file, a results directory, or stdin if name is "-".
func readHistory(sh *shell, name string) (*history.History, error) {
	from := sh.stdin
	if name != "-" {
		file, err := openHistory(name)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		if _, err := os.Stat(filepath.Join(name, results.WorkloadFile)); err == nil {
			fmt.Fprintf(sh.stderr, "sim: warning: this checks only the simulator's clients; the "+
				"workload's history is in %s\n", filepath.Join(name, results.WorkloadFile))
		}
		from = file
	}

	data, err := io.ReadAll(io.LimitReader(from, history.MaxBytes+1))
	if err != nil {
		return nil, err
	}
	if len(data) > history.MaxBytes {
		return nil, fmt.Errorf("%s: the history is larger than %d MiB; shorten it or split it by "+
			"key", text.ShellQuote(name), history.MaxBytes>>20)
	}

	h, err := history.Read(data)
	if err != nil {
		err = fmt.Errorf("%s: %w", text.ShellQuote(name), err)
	}
	return h, err
}

// openHistory opens the named file. If name is a results directory of sim or Jepsen, it opens the
// history file in that directory.
func openHistory(name string) (*os.File, error) {
	if info, err := os.Stat(name); err != nil || !info.IsDir() {
		return os.Open(name)
	}
	file, err := os.Open(filepath.Join(name, results.HistoryFile))
	if errors.Is(err, os.ErrNotExist) {
		return os.Open(filepath.Join(name, "history.edn"))
	}
	return file, err
}
