package goserver

import (
	"bytes"
	"fmt"
	"strings"

	"raftkv/sim/internal/analysis/history"
	"raftkv/sim/internal/names/frozen"
)

// A workload may write its requests to a file, in the format that "sim check" reads. Each line
// becomes a record, from which the checker rebuilds the file.

// Limits on the history of a workload, in bytes.
const (
	historyLineMax = 1 << 20
	historyMax     = 32 << 20
)

// readHistory records the whole lines that the process has written to its history. Once the process
// has ended, the last one needs no newline.
func (p *process) readHistory(hasEnded bool) {
	for len(p.kernel.History) > 0 {
		line, rest, isWhole := bytes.Cut(p.kernel.History, []byte("\n"))
		switch {
		case !p.isWorkload() || p.WorkloadHistory == "":
			rest = nil
		case len(line) > historyLineMax:
			panic(misuse(fmt.Sprintf("a line of the workload's history has more than %d MiB; "+
				"write one operation to each line", historyLineMax>>20)))
		case len(p.recorded)+len(line) > historyMax:
			panic(misuse(fmt.Sprintf("the workload's history has more than %d MiB; record fewer "+
				"requests, or shorter values", historyMax>>20)))
		case !isWhole && !hasEnded:
			return
		default:
			text := strings.ToValidUTF8(string(line), "?")
			p.recorded = append(append(p.recorded, text...), '\n')
			p.host.Note(frozen.Records.With(text))
		}
		p.kernel.History = rest
	}
}

// checkHistory ends the run if the checker could not read the history of a workload that has
// exited.
func (p *process) checkHistory() {
	if p.WorkloadHistory == "" {
		return
	}
	h, err := history.ReadWorkload(string(p.recorded))
	if err != nil {
		panic(misuse("the workload's history is invalid: " + err.Error()))
	}
	if len(h.Counts) == 0 && len(bytes.TrimSpace(p.recorded)) > 0 {
		panic(misuse("the workload's history has only the operations of a nemesis"))
	}
	if len(h.Counts) == 0 {
		panic(misuse("the workload has written no request to the file that $" + p.WorkloadHistory +
			" names; if it buffers them, it must flush before it exits"))
	}
}
