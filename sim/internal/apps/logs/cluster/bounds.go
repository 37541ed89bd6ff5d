package cluster

import (
	"math"
	"slices"
	"sort"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/lines"
)

// tie is a message that both ends have written down. It leaves before it arrives, and so bounds by
// how much the clock of its receiver may be ahead of its sender's.
type tie struct{ sent, arrived *moment }

// tiesIn returns all ties, those by refused pre-votes apart: a server asks for them again and again
// in a term, and if a log begins or ends between two, an answer may be taken for that to another
// request.
func tiesIn(logs []serverLog) (sure, refused []tie) {
	for _, log := range logs {
		for i := range log {
			m := &log[i]
			granted := m.Kind == lines.Grants || m.Kind == lines.Granted
			switch {
			case m.cause == nil:
			case m.Message == raft.PreVote && !granted:
				refused = append(refused, tie{m.cause, m})
			default:
				sure = append(sure, tie{m.cause, m})
			}
		}
	}
	return sure, refused
}

// with returns narrower bounds, by those ties that these allow. A wrong one has its answer come
// before the request, and does not fit to the others, or to clocks that agree.
func (b bounds) with(ties []tie) bounds {
	narrower := make(bounds, len(b))
	for i := range b {
		narrower[i] = slices.Clone(b[i])
	}
	for _, t := range ties {
		from, to := t.sent.part, t.arrived.part
		likely := min(max(0, -b[to][from]), b[from][to])
		if apart := t.arrived.to.Sub(t.sent.from); apart >= likely {
			narrower[from][to] = min(narrower[from][to], apart)
		}
	}
	if !narrower.agree() {
		return b
	}
	return narrower
}

// part is a part of a server's log in which its clock did not jump: the moments from..to.
type part struct {
	server, from, to int
	clock            Clock
}

// bounds has for each two parts by how much the second's clock may be ahead of the first's at most.
type bounds [][]time.Duration

const unbounded = time.Duration(math.MaxInt64 / 4) // so that sums do not overflow

// boundsOf returns what messages say of so many parts, without those at moments to leave out.
func boundsOf(ties []tie, parts int, out func(*moment) bool) bounds {
	b := make(bounds, parts)
	for i := range b {
		b[i] = slices.Repeat([]time.Duration{unbounded}, parts)
		b[i][i] = 0
	}
	for _, t := range ties {
		if out == nil || !out(t.sent) && !out(t.arrived) {
			most := &b[t.sent.part][t.arrived.part]
			*most = min(*most, max(t.arrived.to.Sub(t.sent.from), -unbounded))
		}
	}
	return b
}

// drift is by how much clocks may come apart without a jump.
const drift = time.Second

// agree makes the bounds as narrow as all of them together do. It reports false if they contradict
// each other by more than drift. No clock runs quite as fast as another, so they may by less: then
// all are made wider until they agree.
func (b bounds) agree() bool {
	for _, by := range [...]time.Duration{0, drift / 1000, drift / 100, drift / 10, drift} {
		wider := make(bounds, len(b))
		for i := range b {
			wider[i] = slices.Clone(b[i])
			for j := range wider[i] {
				if i != j && wider[i][j] < unbounded {
					wider[i][j] += by
				}
			}
		}
		if wider.narrow() {
			copy(b, wider)
			return true
		}
	}
	return false
}

// narrow takes the way over a third clock where that bounds more. It reports false if a clock would
// be behind itself.
func (b bounds) narrow() bool {
	for k := range b {
		for i := range b {
			if b[i][k] == unbounded {
				continue
			}
			for j := range b {
				if b[k][j] < unbounded {
					b[i][j] = min(b[i][j], max(b[i][k]+b[k][j], -unbounded))
				}
			}
			if b[i][i] < 0 {
				return false
			}
		}
	}
	return true
}

// leap finds the part without which the others agree: its clock jumped. It returns at which moment
// of its log.
func leap(ties []tie, logs []serverLog, parts []part) (which, at int) {
	found := false
	for i, p := range parts {
		agrees := func(to int) bool {
			return boundsOf(ties, len(parts), func(m *moment) bool {
				return m.part == i && m.place >= to
			}).agree()
		}
		if !agrees(p.from) {
			continue
		}
		last := p.from + sort.Search(p.to-p.from, func(n int) bool {
			return !agrees(p.from + n + 1)
		})
		place, back := logs[p.server].leap(max(p.from, before(ties, i, last)), last)
		if !found || back {
			which, at, found = i, place, true
		}
		if back {
			break // of two servers, only stamps that go back tell whose clock it was
		}
	}
	if !found {
		return leap(fewest(ties, len(parts)), logs, parts)
	}
	return which, at
}

// fewest returns the ties between the first parts that do not agree: several clocks jumped, and
// among these it is the last at most.
func fewest(ties []tie, parts int) []tie {
	for last := range parts {
		first := slices.DeleteFunc(slices.Clone(ties), func(t tie) bool {
			return t.sent.part > last || t.arrived.part > last
		})
		if !boundsOf(first, parts, nil).agree() {
			return first
		}
	}
	panic("cluster: all clocks agree, and one is to have jumped")
}

// before returns the last moment of a part, in front of another one, that a message ties to others.
func before(ties []tie, part, place int) (last int) {
	for _, t := range ties {
		for _, m := range [...]*moment{t.sent, t.arrived} {
			if m.part == part && m.place < place {
				last = max(last, m.place)
			}
		}
	}
	return last
}

// leap returns where the clock jumped most likely, behind the first moment and at the last at the
// latest: where stamps go back, or else where they are furthest apart.
func (l serverLog) leap(first, last int) (at int, back bool) {
	at, widest := last, time.Duration(-1)
	for i := first + 1; i <= last; i++ {
		apart := l[i].from.Sub(l[i-1].from)
		if apart < -drift {
			return i, true
		}
		if apart > widest {
			at, widest = i, apart
		}
	}
	return at, false
}
