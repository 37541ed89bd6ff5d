package lab

import (
	"fmt"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
)

// jsonNumbers are the measures of a run in JSON.
type jsonNumbers struct {
	// length of each period with no leader that can commit, including startup
	Leaderless []vtime.Duration `json:"leaderless_ns"`
	// the sum of those periods
	WithoutLeader vtime.Duration `json:"without_leader_ns"`

	P50     vtime.Duration `json:"p50_ns"`     // median latency of completed requests
	P99     vtime.Duration `json:"p99_ns"`     // 99th percentile latency
	Longest vtime.Duration `json:"longest_ns"` // maximum latency

	// throughput in ops/s, from the first request to the last response
	Answers decimal `json:"answers_per_second"`
	// messages between servers per completed request
	Messages decimal `json:"messages_per_answer"`
	// bytes between servers per completed request
	Bytes decimal `json:"bytes_per_answer"`
	// the longest unavailability, excluding time in which a working leader existed but no client
	// had sent it a request
	Downtime vtime.Duration `json:"downtime_ns"`
	// staleness of reads; present only with reads = "stale"
	Stale *jsonStale `json:"stale_reads,omitempty"`
}

// jsonStale is how old answers were, by the first committed change of their key that they missed.
type jsonStale struct {
	Reads   int            `json:"answers"`    // number of reads served
	P50     vtime.Duration `json:"p50_ns"`     // median staleness
	Longest vtime.Duration `json:"longest_ns"` // maximum staleness
	// number of reads that returned an older value than their client had already seen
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
	return fmt.Sprintf("p50 %s, p99 %s, max %s",
		spanOf(n.Latency.P50), spanOf(n.Latency.P99), spanOf(n.Latency.Longest))
}

// throughputInWords reports the rate of completed requests and the traffic that each caused.
func (r *Result) throughputInWords() string {
	return fmt.Sprintf("%s ops/s; %s messages and %s bytes per op", short(r.answersPerSecond()),
		short(r.perAnswer(r.Messages)), short(r.perAnswer(r.SentBytes)))
}

// staleInWords reports the staleness of reads, or "" if no server served a stale read.
func (r *Result) staleInWords() string {
	n := &r.Numbers.Stale
	if n.Reads == 0 {
		return ""
	}
	words := fmt.Sprintf("%d served; staleness p50 %s, max %s", n.Reads, spanOf(n.P50),
		spanOf(n.Longest))
	if n.Back > 0 {
		words += fmt.Sprintf("; %d returned a value older than one the client had already seen",
			n.Back)
	}
	return words
}

// unavailableInWords reports the longest period in which clients had requests outstanding and none
// completed. It returns "" if there was none, or if it was only ordinary latency.
func (r *Result) unavailableInWords() string {
	gaps := r.Numbers.Leaderless
	switch {
	case r.Unavailable == 0:
		return ""
	case r.Numbers.Answered == 0:
		return spanOf(r.Unavailable) + "; no request completed"
	case len(gaps) > 0 && r.UnavailableFrom < vtime.Time(gaps[0]):
		return spanOf(r.Unavailable) + " at startup, until the first response"
	case r.waitedOnlyForLatency():
		return ""
	}
	return fmt.Sprintf("%s, starting at %s (the longest period without a response)",
		spanOf(r.Unavailable), momentOf(r.UnavailableFrom))
}

// waitedOnlyForLatency reports whether the longest wait for a response was ordinary latency: the
// cluster kept its leader and completed every request, and no fault made the wait stand out.
func (r *Result) waitedOnlyForLatency() bool {
	const ordinary = 3 // times the median; a client's first request also opens its session
	n := &r.Numbers
	return len(n.Leaderless) <= 1 && r.Ops.Answered() == r.Ops.Total &&
		(r.Struck.Began == 0 || r.Unavailable <= ordinary*n.Latency.P50)
}

// electionsInWords tells how many elections were won, and for how long no leader could commit
// anything.
func (r *Result) electionsInWords() string {
	words := fmt.Sprintf("%d", r.Elections)
	all, longest := r.Numbers.WithoutLeader()
	if all == 0 {
		return words
	}
	words += fmt.Sprintf("; no leader for %s", spanOf(all))
	if whole := int64(r.Simulated); whole > 0 {
		words += fmt.Sprintf(" (%s%% of the run)", text.Decimal(100*int64(all), whole, 1, true))
	}
	if len(r.Numbers.Leaderless) > 1 {
		words += fmt.Sprintf(" in %d periods, the longest %s",
			len(r.Numbers.Leaderless), spanOf(longest))
	}
	return words
}

func spanOf(d vtime.Duration) string { return vocabulary.Duration(d) }

func short(d decimal) string { return text.Short(int64(d), 1000) }
