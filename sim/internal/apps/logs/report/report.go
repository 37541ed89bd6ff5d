// Package report sets what logs show under titles: a terminal has it, and so have pages.
package report

import (
	"slices"
	"time"

	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/logs/cases"
	"raftkv/sim/internal/apps/logs/cluster"
)

// Part is a part of the answer under a title.
type Part struct {
	Title string `json:"title"`
	Lines []Line `json:"lines"`
}

// Line is a sentence or two, with the clock's time if it has one.
type Line struct {
	At     string `json:"at"`
	Moment int64  `json:"at_ns"` // the same, since the logs begin
	Text   string `json:"text"`
}

// Of returns what logs show of the time between two moments: what happened, which always is the
// first part, what else, and how far that is known. The remarks are on the files.
func Of(
	c *cluster.Cluster, a *answer.Answer, from, to time.Time, remarks ...string,
) (parts []Part) {
	reasons, told := a.Brief(c)
	if from.After(c.Began) || to.Before(c.Ended) {
		reasons, told = nil, a.Between(c, from, to)
	}
	if len(told) == 0 {
		reasons = append(reasons, "no line says who led")
	}
	happened := untimed("What happened", reasons)
	for _, line := range told {
		happened.Lines = append(happened.Lines, Line{
			answer.Clock(c, line.At), line.At.Sub(c.Began).Nanoseconds(), line.Text,
		})
	}
	rest := *a
	rest.Remarks = slices.DeleteFunc(slices.Clone(a.Remarks), func(m answer.Remark) bool {
		return m.To.Before(from) || m.From.After(to)
	})
	return slices.DeleteFunc([]Part{
		happened, untimed("What else the lines show", rest.Rest(c)),
		untimed("About these logs", append(a.Sources(c), remarks...)),
	}, func(p Part) bool { return p.Lines == nil })
}

// Helps returns which setting would have helped; nil if there is nothing to say.
func Helps(advice *cases.Advice) []Part {
	if advice == nil {
		return nil
	}
	return []Part{untimed("What would have helped", []string{advice.String()})}
}

func untimed(title string, texts []string) Part {
	p := Part{Title: title}
	for _, text := range texts {
		p.Lines = append(p.Lines, Line{Text: text})
	}
	return p
}
