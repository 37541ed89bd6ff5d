package campaign

import (
	"bytes"
	"cmp"
	"encoding/json"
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

// A job describes the file that one shard has written.
type job struct {
	Seeds Seeds `json:"seeds"`
	Shard Shard `json:"shard"`
	Done  bool  `json:"done"` // the file ends with endLine, and none of its lines is damaged
}

// A partialEnd replaces endLine in a merged file if some jobs have not finished. It allows a later
// merge to add them.
type partialEnd struct {
	Jobs []job `json:"jobs"`
}

// parseEnd returns the jobs of a file that ends with line, or nil if line does not mark an end.
func parseEnd(p Plan, line []byte) []job {
	if !isOpenEnded(p) {
		return nil
	}
	if bytes.Equal(line, endLine()) {
		return []job{{p.Shared().Seeds, p.Shared().Shard, true}}
	}
	var end partialEnd
	if !bytes.HasPrefix(line, []byte(`{"jobs":`)) || !IsIntact(line) {
		return nil
	}
	lacksShard := func(j job) bool { return j.Shard == Shard{} }
	err := json.Unmarshal(line, &end)
	if err != nil || len(end.Jobs) == 0 || slices.ContainsFunc(end.Jobs, lacksShard) {
		return nil
	}
	return end.Jobs
}

// mergedEnd returns the last line of the merged file of an open-ended campaign.
func (l *Lines) mergedEnd() []byte {
	switch {
	case l.Unfinished() == "":
		return endLine()
	case len(l.empty) > 0:
		return nil // the job of an empty file is unknown
	}
	compare := func(a, b job) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) }
	jobs := slices.SortedFunc(slices.Values(l.jobs), compare)
	return Line(partialEnd{slices.CompactFunc(jobs, func(a, b job) bool {
		return compare(a, b) == 0
	})})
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
	var reasons []string
	for _, s := range l.splits() {
		if shards := s.unfinished(); len(shards) > 0 {
			reasons = append(reasons, fmt.Sprintf("no intact file shows that shard %v has finished",
				Shard{shards[0].first, s.count}))
		}
	}
	if len(reasons) == 0 {
		return ""
	}
	return slices.Min(reasons) // the report must not depend on the order of the files
}
