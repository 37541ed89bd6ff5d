package answer

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/text"
)

// Of more lines than linesMax only those around the longest gaps are told, and the rest is counted.
const (
	linesMax = 30
	gapsMax  = 5
)

// Between returns the lines about what was so at some time between two moments.
func (a *Answer) Between(c *cluster.Cluster, from, to time.Time) []Line {
	return slices.DeleteFunc(a.Lines(c), func(l Line) bool {
		return l.At.After(to) || l.Ends.Before(from) && l.At.Before(from)
	})
}

// Brief returns the answer in few words: as lines, if they are few; else the reasons, each with how
// often it occurred, and the lines around the longest times without a leader.
func (a *Answer) Brief(c *cluster.Cluster) (reasons []string, told []Line) {
	told = a.Lines(c)
	if len(told) <= linesMax {
		return nil, told
	}
	t := a.teller(c)
	gaps := t.gaps()
	reasons = append(t.total(gaps), t.reasons()...)
	slices.SortStableFunc(gaps, func(a, b gap) int { return cmp.Compare(b.lasts(), a.lasts()) })
	gaps = gaps[:min(len(gaps), gapsMax)]
	last := told[len(told)-gapsMax:]
	told = slices.DeleteFunc(slices.Clone(told), func(l Line) bool {
		return !slices.ContainsFunc(gaps, func(g gap) bool {
			return l.Ends.Equal(g.from) || l.At.Equal(g.from)
		})
	})
	if len(told) == 0 {
		told = last
	}
	return reasons, told
}

// gap is a time in which no leader is known.
type gap struct{ from, to time.Time }

func (s gap) lasts() time.Duration { return s.to.Sub(s.from) }

func (t *teller) gaps() (all []gap) {
	for i := range t.Leaderships {
		if line, told := t.gap(i); told {
			all = append(all, gap{line.At, line.Ends})
		}
	}
	return all
}

func (t *teller) total(gaps []gap) []string {
	sum := time.Duration(0)
	for _, s := range gaps {
		sum += s.lasts()
	}
	lost := 0
	for i := range t.Leaderships {
		if t.Leaderships[i].End.Cause != LogsEnd {
			lost++
		}
	}
	said := fmt.Sprintf("in %s a leader was lost %d times", span(t.Ended.Sub(t.Began)), lost)
	if sum > 0 {
		said += ", and no leader is known for " + span(sum) + " in all"
	}
	return []string{said}
}

// reasons counts why leaders were lost.
func (t *teller) reasons() (all []string) {
	counts := make(map[string]int)
	for i := range t.Leaderships {
		end := &t.Leaderships[i].End
		if end.Cause == LogsEnd {
			continue
		}
		why := end.Brief(t.Cluster)
		if counts[why]++; counts[why] == 1 {
			all = append(all, why)
		}
	}
	slices.SortStableFunc(all, func(a, b string) int { return cmp.Compare(counts[b], counts[a]) })
	for i, why := range all {
		all[i] = text.Count(counts[why], "time") + ": " + why
	}
	return all
}

// Brief returns the reason in a few words; "it" is the leader that was lost.
func (e *End) Brief(c *cluster.Cluster) string {
	by := "another server"
	if e.By != raft.None {
		by = c.Servers[e.By-1].Name
	}
	switch e.Cause {
	case Outranked:
		return by + " was at a higher term"
	case Unheard:
		return "its followers got no more heartbeats from it"
	case StoodStill:
		return "its process stood still"
	case Crashed, Gone:
		return "its process ended"
	case Stopped:
		if e.Reason != "" {
			return "it stopped by itself: " + e.Reason
		}
		return "it was told to stop"
	case NoQuorum:
		return "it lost contact with the majority"
	case HandedOver:
		return "it handed over to " + by
	case TakenOut:
		return "it was removed from the cluster"
	}
	return "why is not known"
}
