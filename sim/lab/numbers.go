package lab

import (
	"fmt"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// jsonNumbers are the measures of a run in JSON.
type jsonNumbers struct {
	// each time in which nobody could commit, from the start of the run on
	Leaderless []vtime.Duration `json:"leaderless_ns"`
	// all of them together
	WithoutLeader vtime.Duration `json:"without_leader_ns"`

	P50     vtime.Duration `json:"p50_ns"`     // half of the answered requests took no longer
	P99     vtime.Duration `json:"p99_ns"`     // 99 % of them took no longer
	Longest vtime.Duration `json:"longest_ns"` // how long the slowest of them took

	Answers  decimal `json:"answers_per_second"`  // from the first request to the last answer
	Messages decimal `json:"messages_per_answer"` // between servers
	Bytes    decimal `json:"bytes_per_answer"`    // between servers
	// the longest time in which nobody was answered, without the time in which a leader was there
	// that could commit, and no client asked it
	Downtime vtime.Duration `json:"downtime_ns"`
	// with reads = "stale": how old the answers of reads were; left out otherwise
	Stale *jsonStale `json:"stale_reads,omitempty"`
}

// jsonStale is how old answers were, by the first committed change of their key that they missed.
type jsonStale struct {
	Reads   int            `json:"answers"`    // how many there were
	P50     vtime.Duration `json:"p50_ns"`     // half of them were no older
	Longest vtime.Duration `json:"longest_ns"` // the age of the oldest
	// how many missed a change of their key that their client had known when it asked
	Back int `json:"back"`
}

// decimal is a number in thousandths.
type decimal int64

// MarshalJSON writes it as a number.
func (d decimal) MarshalJSON() ([]byte, error) { return []byte(d.String()), nil }

// String returns it without zeros at its end.
func (d decimal) String() string { return text.Decimal(int64(d), 1000, 3, true) }

// perAnswer returns a number for each request that was answered; 0 if none was.
func (r *Result) perAnswer(n uint64) decimal {
	if r.Numbers.Answered == 0 {
		return 0
	}
	return decimal(1000 * n / uint64(r.Numbers.Answered))
}

// answersPerSecond returns how many requests were answered each second, from the first request to
// the last answer.
func (r *Result) answersPerSecond() decimal {
	n := &r.Numbers
	if n.Span == 0 {
		return 0
	}
	return decimal(1000 * int64(n.Answered) * int64(vtime.Millisecond) / max(1, int64(n.Span)/1000))
}

func (r *Result) jsonNumbers() jsonNumbers {
	n := &r.Numbers
	all, _ := n.WithoutLeader()
	var stale *jsonStale
	if n.Stale.Reads > 0 {
		stale = (*jsonStale)(&n.Stale)
	}
	return jsonNumbers{
		Leaderless: append([]vtime.Duration{}, n.Leaderless...), WithoutLeader: all,
		P50: n.Latency.P50, P99: n.Latency.P99, Longest: n.Latency.Longest,
		Answers:  r.answersPerSecond(),
		Messages: r.perAnswer(r.Messages), Bytes: r.perAnswer(r.SentBytes),
		Downtime: n.Downtime, Stale: stale,
	}
}

// latencyInWords tells how long the answers took, and what they cost; nothing if there were none.
func (r *Result) latencyInWords() string {
	n := &r.Numbers
	if n.Answered == 0 {
		return ""
	}
	return fmt.Sprintf("half within %s, 99 %% within %s, all within %s; %s answers a second, "+
		"%s messages and %s bytes for each",
		spanOf(n.Latency.P50), spanOf(n.Latency.P99), spanOf(n.Latency.Longest),
		short(r.answersPerSecond()), short(r.perAnswer(r.Messages)),
		short(r.perAnswer(r.SentBytes)))
}

// staleInWords tells how old the answers of reads were; nothing unless any server gives them.
func (r *Result) staleInWords() string {
	n := &r.Numbers.Stale
	if n.Reads == 0 {
		return ""
	}
	age := func(d vtime.Duration) string {
		if d == 0 {
			return "up to date"
		}
		return "at most " + spanOf(d) + " old"
	}
	words := fmt.Sprintf("%d by any server: half %s, all %s", n.Reads, age(n.P50), age(n.Longest))
	if n.Back > 0 {
		words += fmt.Sprintf("; %d showed their key older than the client had seen it", n.Back)
	}
	return words
}

// electionsInWords tells how many elections were won, and for how long no leader could commit
// anything.
func (r *Result) electionsInWords() string {
	words := fmt.Sprintf("%d won", r.Elections)
	all, longest := r.Numbers.WithoutLeader()
	if all == 0 {
		return words
	}
	words += fmt.Sprintf("; without a working leader for %s", spanOf(all))
	if whole := int64(r.Simulated); whole > 0 {
		words += fmt.Sprintf(" (%s %%)", text.Decimal(100*int64(all), whole, 1, true))
	}
	if len(r.Numbers.Leaderless) > 1 {
		words += fmt.Sprintf(", %d times, at most %s", len(r.Numbers.Leaderless), spanOf(longest))
	}
	return words
}

func spanOf(d vtime.Duration) string { return text.Span(int64(d)) }

func short(d decimal) string { return text.Short(int64(d), 1000) }
