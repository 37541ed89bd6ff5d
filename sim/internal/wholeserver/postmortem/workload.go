package postmortem

import (
	"math"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/render/text"
)

// workloadLinesMax is the number of a workload's last lines that a report shows.
const workloadLinesMax = 20

// HasWorkloadFailed reports whether a workload has ended the run.
func (l *Log) HasWorkloadFailed() bool {
	return l.panicked.Kind != 0 && l.panicked.Server == l.workload
}

// isWorkloadFailure reports whether v is the failure with which a workload has ended the run.
func (l *Log) isWorkloadFailure(v *check.Violation) bool {
	return l.isPanic(v) && l.HasWorkloadFailed()
}

// addWorkloadOutput adds the last lines of the workload, if there is one. They are its verdict, so
// lines that look alike are all kept.
func (l *Log) addWorkloadOutput(out *text.Entries, v *check.Violation) {
	if l.workload == raft.None {
		return
	}
	lines := l.machines[l.workload].between(0, v.Event)
	if report := panicReport(lines); report != nil && l.isWorkloadFailure(v) {
		lines = report
	}
	addLines(out, "the last lines of the workload:", tail(lines, workloadLinesMax))
}

// WorkloadSummary describes a workload that has exited with status 0, and quotes its last line. It
// returns "" for any other run.
func (l *Log) WorkloadSummary() string {
	m := &l.machines[l.workload]
	if l.workload == raft.None || !m.hasEnded {
		return ""
	}
	summary := "exited with status 0"
	for _, last := range tail(m.between(0, math.MaxUint64), 1) {
		summary += ": " + text.Truncate(text.Line(text.Uncolored(last.Text)), lineBytesMax)
	}
	return summary
}
