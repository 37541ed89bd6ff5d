package lab

import (
	"fmt"
	"math"
	"strconv"
	"testing"

	"raftkv/sim/internal/analysis/metrics"
	"raftkv/sim/internal/analysis/stats"
	"raftkv/sim/record"
)

// These tests compare the figures of seeded runs with closed forms.

// quantileOf inverts a distribution function on [0, limit].
func quantileOf(cdf func(float64) float64, p, limit float64) float64 {
	low, high := 0.0, limit
	for range 50 {
		if middle := (low + high) / 2; cdf(middle) < p {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

// md1Wait returns Erlang's distribution function of the wait in an M/D/1 queue.
func md1Wait(rate, service float64) func(float64) float64 {
	return func(t float64) (sum float64) {
		for k := 0.0; k <= t/service; k++ {
			x := rate * (k*service - t)
			sum += math.Pow(x, k) * math.Exp(-x) / math.Gamma(k+1)
		}
		return (1 - rate*service) * sum
	}
}

// TestMD1Queue also checks that it does not matter where the requests queue.
func TestMD1Queue(t *testing.T) {
	const rate, service = 140, 0.005
	wait := md1Wait(rate, service)
	for _, lanes := range []string{"workload.lanes_max=1", "workload.lanes_max=1000"} {
		r := runFigure(t, "queue.toml", lanes, "workload.requests_per_client=60000", "workload.keys.count=10000")
		got := r.Numbers.Latency
		expectNear(t, "p50 with "+lanes, inSeconds(got.P50), service+quantileOf(wait, 0.5, 0.06), 0.03)
		expectNear(t, "p99 with "+lanes, inSeconds(got.P99), service+quantileOf(wait, 0.99, 0.06), 0.06)
	}
}

func TestLittlesLaw(t *testing.T) {
	s := figureCase(t, "default", "num_clients=4", "workload.requests_per_client=1000", "workload.think_time=10ms")
	total := 0.0
	r := new(Lab).Run(s.Scenario, 1, func(r *record.Record) {
		switch r.Kind {
		case record.Invoked:
			total -= inSeconds(metrics.DueAt(r).Sub(0))
		case record.Returned:
			total += inSeconds(r.At.Sub(0))
		}
	})
	expectNear(t, "the number of clients", throughputOf(&r)*(total/4000+0.010), 4, 0.01)
}

// TestMajorityLatency_P99MatchesFormula checks the p99 of the time until half of the followers have
// responded.
func TestMajorityLatency_P99MatchesFormula(t *testing.T) {
	for _, servers := range []int{3, 5, 9} {
		n := float64(servers - 1)
		committed := func(t float64) (sum float64) {
			p := 1 - (1+t/0.005)*math.Exp(-t/0.005)
			for k := n / 2; k <= n; k++ {
				sum += math.Gamma(n+1) / math.Gamma(k+1) / math.Gamma(n-k+1) * math.Pow(p, k) * math.Pow(1-p, n-k)
			}
			return sum
		}
		size := fmt.Sprint("num_nodes=", servers)
		r := runFigure(t, "majority", size, "workload.requests_per_client=10000", "duration=59m")
		expectNear(t, "p99 with "+size, inSeconds(r.Numbers.Latency.P99), quantileOf(committed, 0.99, 1), 0.06)
	}
}

func TestSerialDiskLimitsThroughput(t *testing.T) {
	r := runFigure(t, "size.toml", "num_nodes=1", "storage.serial_writes=true")
	expectNear(t, "the throughput", throughputOf(r), 1/0.00025, 0.002)
}

// TestPoissonArrivalsAndZipfKeys has one lane, so that the times of sending are not Poisson.
func TestPoissonArrivalsAndZipfKeys(t *testing.T) {
	const requests, keys = 20_000, 100_000
	s := figureCase(t, "queue.toml", "workload.requests_per_client=20000", "workload.lanes_max=1",
		`workload.keys={count=100000, dist="zipf", s=0.99}`)
	var last, squares float64
	uses := make([]float64, keys+1)
	new(Lab).Run(s.Scenario, 1, func(r *record.Record) {
		if r.Kind == record.Invoked {
			due := inSeconds(metrics.DueAt(r).Sub(0))
			last, squares = due, squares+(due-last)*(due-last)
			rank, _ := strconv.Atoi(r.Key[1:])
			uses[rank]++
		}
	})
	mean := last / requests
	expectNear(t, "the mean gap", mean, 1.0/140, 0.02)
	expectNear(t, "the coefficient of variation", math.Sqrt(squares/requests-mean*mean)/mean, 1, 0.02)
	weights := make([]float64, keys+1)
	for rank := 1; rank <= keys; rank++ {
		uses[rank] += uses[rank-1]
		weights[rank] = weights[rank-1] + math.Pow(float64(rank), -0.99)
	}
	for _, rank := range []int{1, 10, 1000} {
		expectNear(t, fmt.Sprint("share of the first ", rank), uses[rank]/requests, weights[rank]/weights[keys], 0.05)
	}
}

// TestIntervalsCoverTheMeanMaximum uses that the maximum of n exponential times has the mean H(n).
// That maximum is skewed, so an interval from ten runs covers a little less than it claims.
func TestIntervalsCoverTheMeanMaximum(t *testing.T) {
	want := 0.0
	for k := 1.0; k <= 15; k++ {
		want += 0.010 / k
	}
	s := figureCase(t, "few.toml").Scenario
	l := Lab{Blind: true, Unread: Unread{Hash: true, Marks: true}}
	values := make([]float64, 10_000)
	for i := range values {
		values[i] = inSeconds(l.Run(s, uint64(i+1), nil).Numbers.Latency.P99)
	}
	for _, size := range []int{10, 40} {
		covered := 0
		for i := 0; i < len(values); i += size {
			if e := stats.Mean(values[i:i+size], 1); e.Low() <= want && want <= e.High() {
				covered += size
			}
		}
		expectNear(t, fmt.Sprint("coverage in groups of ", size), float64(covered)/float64(len(values)), 0.95, 0.035)
	}
}
