package lines

import "bytes"

// A floodGate bounds the time spent on a log that consists mostly of facts. A fact costs several
// times as much to parse as a warning does to count, and a stream would merge or drop most of them
// anyway. The gate keeps the start and the end of each flood, and every rare line within it.
type floodGate struct {
	facts, milestones int // the numbers parsed so far
	evicted           int // warningTable.evicted at the start of the buffer
	skipped           int // the line of the last skipped warning
	// Both are indexed by matcher. repeats counts its lines since the last parsed milestone. last
	// is the distance of its last line from the end of the buffer, or 0 if not yet computed.
	repeats, last []int
}

const (
	minFlood    = 4 * capacity // the number of facts that are parsed before any is skipped
	keptRepeats = 8            // the lines of each pattern that are parsed after a milestone
	keptTail    = 32 << 10     // the bytes that are parsed before a pattern's last line in a buffer
)

// skips reports whether to drop the fact whose anchor text starts with, and counts it if so.
func (r *Reader) skips(text []byte) bool {
	g := &r.flood
	if g.facts < minFlood || r.latest == nil || len(text) > maxSample {
		return false
	}

	i := r.patterns.anchors.match(text, 0)
	m := &r.patterns.matchers[i]
	milestone := m.kind.isMilestone()
	g.repeats[i]++
	isRare := g.repeats[i] <= keptRepeats
	if milestone {
		isRare = g.milestones < capacity
	}
	if m.kind == 0 || isRare {
		return false
	}

	if g.last[i] == 0 {
		g.last[i] = len(r.rest) - bytes.LastIndex(r.rest, []byte(m.anchor))
	}
	if len(r.rest) <= g.last[i]+keptTail {
		return false
	}

	r.omitted++
	if milestone { // a gap would join unrelated leaderships
		for _, s := range r.streams[r.first:] {
			r.omitted += len(s.facts)
			s.facts = s.facts[:0]
			s.milestone = 0
			s.repetitive = 0
		}
	}
	return true
}

// skipsWarning reports whether to drop a warning in a flood of distinct ones, and counts it if so.
// Both ends of each buffer are kept, as are the lines of other levels.
func (r *Reader) skipsWarning(level Level) bool {
	t := &r.warnings
	inFlood := t.evicted > max(minFlood, r.flood.evicted+tableSets) && len(r.rest) > keptTail
	if !inFlood || level != t.level || level == Fatal {
		return false
	}
	t.evicted++
	r.flood.skipped = r.line
	return true
}
