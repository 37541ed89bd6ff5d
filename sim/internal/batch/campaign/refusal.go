package campaign

import (
	"fmt"
	"os"
	"strings"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/text"
)

// A job is refused if its file holds another campaign. Only the job's log would show that, and the
// merge would report the old results. The job therefore leaves a marker beside its file. The marker
// matches *.jsonl, so that it is copied with the results, and older binaries reject it too.

const refusalSuffix = ".refused.jsonl"

var refusal = Kind{Format: "raftkv-refusal", ReportFormat: "raftkv-refusal", ReportVersion: 1}

// markerOf returns the name of the marker for a results file.
func markerOf(name string) string { return strings.TrimSuffix(name, ".jsonl") + refusalSuffix }

// isMarker reports whether the named file is a marker, even one that a full disk has left empty.
func isMarker(name string) bool {
	return strings.HasSuffix(name, refusalSuffix) && satisfies(name, refusal.Is)
}

// satisfies reports whether name is a readable, regular file for which f returns true.
func satisfies(name string, f func(Source) bool) bool {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
		return false
	}
	file, err := os.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()
	return f(Source{name, file})
}

// IsForeign reports whether the named file holds anything other than l's campaign.
func (l *Lines) IsForeign(name string) bool {
	return satisfies(name, func(file Source) bool {
		p, err := l.kind.PlanOf(file)
		return err != errEmpty && (err != nil || checkResumable(p, l.plan) != nil)
	})
}

// IsShard reports whether the named file holds one of several shards of a campaign.
func (k Kind) IsShard(name string) bool {
	return satisfies(name, func(file Source) bool {
		p, err := k.PlanOf(file)
		return err == nil && p.Shared().Shard != Unsharded
	})
}

// RecordRefusal makes every merge of the named results file fail until [ClearRefusal] is called.
func RecordRefusal(name string, reason error) error {
	if err := ClearRefusal(name); err != nil {
		return err
	}
	file, err := os.OpenFile(markerOf(name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return err
	}
	fmt.Fprintf(file, "%s\n", refusal.ErrorReport(lab.Invalid, reason)) // see isMarker for errors
	return file.Close()
}

// ClearRefusal removes the marker of the named results file, if there is one.
func ClearRefusal(name string) error {
	if name == "" || !isMarker(markerOf(name)) {
		return nil
	}
	return os.Remove(markerOf(name))
}

// checkRefusals returns an error if one of the files is a marker, or has one.
func checkRefusals(files []Source) error {
	for _, file := range files {
		for _, name := range []string{file.Name, markerOf(file.Name)} {
			if isMarker(name) {
				return fmt.Errorf("%s shows that a job did not run, because its file holds "+
					"another sweep or study; rerun all shards in a new directory, or delete *%s "+
					"in this one to report on the old results",
					text.ShellQuote(name), refusalSuffix)
			}
		}
	}
	return nil
}
