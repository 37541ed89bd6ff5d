package lab

import (
	"fmt"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// A machineLog collects what explains the failure of whole servers: what has happened to their
// machines, and what their processes have printed.
type machineLog struct {
	events    []record.Record // crashes, restarts, pauses, and lost writes
	output    [raft.MaxServers + 1][]record.Record
	panicked  raft.ServerID
	powerLoss uint64 // the event of the last power loss

	first     [raft.MaxServers + 1]record.Record // the first line after the last restart
	restarted raft.ServerSet                     // servers that have printed nothing since then
}

// Limits on the parts of a diagnosis, in lines.
const (
	machineEventsMax = 12
	lastOutputMax    = 3
	panicOutputMax   = 16
	keptOutputMax    = 2000 // enough for the stacks of all goroutines
)

func (l *machineLog) observe(r *record.Record) {
	switch output := &l.output[r.Server]; {
	case r.Kind == record.Printed && !r.Success:
		if l.restarted.Has(r.Server) {
			l.first[r.Server], l.restarted = *r, l.restarted.Without(r.Server)
		}
		if *output = append(*output, *r); len(*output) == 2*keptOutputMax {
			*output = slices.Delete(*output, 0, keptOutputMax)
		}
	case r.Kind == record.Restarted:
		l.restarted = l.restarted.With(r.Server)
	case r.Kind == record.FaultBegan && r.Verb == record.PowerLoss:
		l.powerLoss = r.Event
	case r.Kind == record.Crashed && r.Event == l.powerLoss:
		l.events = append(l.events, record.Record{
			Kind: record.Printed, At: r.At, Server: r.Server, Success: true, Text: "loses power",
		})
	case r.Kind == record.Panicked && !r.Success: // an error in the description has no report
		l.panicked = r.Server
	case r.Kind == record.Crashed && r.Text != "" && l.isRestarting(r.Server):
	case r.Kind == record.Printed, r.Kind == record.Crashed, r.Kind == record.Paused:
		l.events = append(l.events, *r)
	}
}

// isRestarting reports whether the last event of a server is an exit. Further ones would only push
// the cause out of the list.
func (l *machineLog) isRestarting(id raft.ServerID) bool {
	for _, r := range slices.Backward(l.events) {
		if r.Server == id {
			return r.Kind == record.Crashed && r.Text != ""
		}
	}
	return false
}

// entries formats the log as entries of the verdict for v.
func (l *machineLog) entries(width int, v *check.Violation) string {
	var b strings.Builder
	list := func(label, heading string, records []record.Record) {
		if len(records) > 0 {
			b.WriteString(text.VerdictEntry(width, label, heading))
		}
		for i := range records {
			r := &records[i]
			b.WriteString(text.VerdictEntry(width, fmt.Sprintf("%11v", r.At), machineText(r)))
		}
	}
	list("machines", "the last notable events:", tail(l.events, machineEventsMax))
	for id, output := range l.output {
		name := raft.ServerID(id).String()
		switch {
		case raft.ServerID(id) == l.panicked:
			list("output", "the panic of "+name+":", panicReport(output))
		case check.LacksProgress(v):
			last, first := tail(output, lastOutputMax), l.first[id]
			// A program that rejects its flags gives the reason before a long usage message.
			isShown := slices.ContainsFunc(last, func(r record.Record) bool {
				return r.Text == first.Text
			})
			if l.isRestarting(raft.ServerID(id)) && first.Text != "" && !isShown {
				list("output", "the first line of "+name+" after a restart:", l.first[id:id+1])
			}
			list("output", "the last lines of "+name+":", last)
		}
	}
	return b.String()
}

func tail(records []record.Record, count int) []record.Record {
	return records[max(0, len(records)-count):]
}

// panicReport returns the lines that begin the last report of Go's runtime, and the line before.
func panicReport(output []record.Record) []record.Record {
	for i, r := range slices.Backward(output) {
		if strings.Contains(r.Text, "panic: ") || strings.Contains(r.Text, "fatal error: ") {
			return slices.DeleteFunc(output[max(0, i-1):min(len(output), i+panicOutputMax)],
				func(r record.Record) bool { return r.Text == "" })
		}
	}
	return tail(output, lastOutputMax)
}

func machineText(r *record.Record) string {
	line := text.Truncate(text.Line(strings.TrimSpace(r.Text)), printedBytesMax)
	switch {
	case r.Kind == record.Paused:
		line = "is paused"
	case r.Kind == record.Crashed && line == "":
		line = "crashes"
	case r.Kind == record.Crashed:
		line = "exits with " + line
	case !r.Success:
		return "> " + line
	}
	return r.Server.String() + " " + line
}
