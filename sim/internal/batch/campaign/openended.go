package campaign

import (
	"fmt"
	"slices"

	"raftkv/sim/internal/text"
)

// An open-ended campaign runs until its time budget ends, so its runs cannot show whether a job has
// died. A job that ends normally therefore writes endLine, and resuming its file removes that line.

func endLine() []byte { return AddChecksum([]byte(`{"finished":true}`)) }

func isOpenEnded(p Plan) bool {
	open, ok := p.(interface{ IsOpenEnded() bool })
	return ok && open.IsOpenEnded()
}

// A job describes one of the files that have been read.
type job struct {
	seeds    string
	shard    Shard
	finished bool // the file ends with endLine, and none of its lines is damaged
}

// Finish records that an open-ended campaign has ended normally. It does nothing for others.
func (l *Lines) Finish() (err error) {
	if l.Out != nil && l.WriteErr == nil && isOpenEnded(l.plan) {
		_, err = l.Out.Write(endLine())
	}
	return err
}

// Unfinished describes a part of a merged, open-ended campaign whose results may be missing. It
// returns "" if there is none.
func (l *Lines) Unfinished() string {
	if !l.Merged || !isOpenEnded(l.plan) {
		return ""
	}
	if len(l.empty) > 0 {
		return text.ShellQuote(slices.Min(l.empty)) + " is empty"
	}
	exists := map[job]bool{}
	for _, j := range l.jobs {
		exists[j] = true
	}
	var reasons []string
	for _, j := range l.jobs {
		want := job{j.seeds, Shard{1, j.shard.Count}, true}
		for exists[want] {
			want.shard.Number++
		}
		if want.shard.Number <= want.shard.Count {
			reasons = append(reasons, fmt.Sprintf("no intact file shows that shard %v has finished",
				want.shard))
		}
	}
	if len(reasons) == 0 {
		return ""
	}
	return slices.Min(reasons) // the report must not depend on the order of the files
}
