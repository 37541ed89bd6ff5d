package random

import (
	"fmt"
	"math"
	"slices"
)

// Kind identifies the family of a [Distribution].
type Kind uint8

// The kinds of distribution, each documented at its constructor. The zero Kind is treated as
// Constant.
const (
	Constant           Kind = iota + 1 // see [Constantly]
	Uniform                            // see [UniformBetween]
	Exponential                        // see [ExponentialOf]
	ShiftedExponential                 // see [ShiftedExponentialOf]
	Lognormal                          // see [LognormalOf]
	Pareto                             // see [ParetoOf]
	Empirical                          // see [EmpiricalOf]
)

var kindNames = [...]string{
	0:                  "constant",
	Constant:           "constant",
	Uniform:            "uniform",
	Exponential:        "exponential",
	ShiftedExponential: "shifted_exponential",
	Lognormal:          "lognormal",
	Pareto:             "pareto",
	Empirical:          "empirical",
}

// String returns the name of k in scenario files, such as "shifted_exponential".
func (k Kind) String() string {
	if int(k) >= len(kindNames) {
		return fmt.Sprintf("kind %d", uint8(k))
	}
	return kindNames[k]
}

// A Distribution is a probability distribution over integers, such as latencies. The caller chooses
// the unit. Create one with a constructor such as [UniformBetween]. The zero Distribution always
// yields 0.
//
// A Distribution is immutable and cheap to copy, because copies share their table. Distributions
// with equal parameters are equal under reflect.DeepEqual. The == operator compares table pointers,
// so it works only for Constant and Uniform.
type Distribution struct {
	Kind     Kind
	Min, Max int64 // smallest and largest possible values
	Mean     int64 // set only for Exponential and ShiftedExponential
	Median   int64 // set only for Lognormal
	P99      int64 // 99th percentile; set only for Lognormal and Pareto

	table  *quantiles // nil for Constant, Uniform, and Empirical
	sample *sample    // set only for Empirical
}

// A sample holds the sorted values of an Empirical distribution. Distribution refers to it by
// pointer because a slice field would make Distribution incomparable.
type sample struct{ values []int64 }

// Constantly returns a distribution that always yields v.
func Constantly(v int64) Distribution {
	return Distribution{Kind: Constant, Min: v, Max: v}
}

// UniformBetween returns the uniform distribution over [min, max]. It panics if max < min.
func UniformBetween(min, max int64) Distribution {
	if max < min {
		panic(fmt.Sprintf("random: uniform between %d and %d", min, max))
	}
	return Distribution{Kind: Uniform, Min: min, Max: max}
}

// MaxValues is the maximum number of values in an Empirical distribution.
const MaxValues = 1_000_000

// EmpiricalOf returns a distribution that picks uniformly from a copy of values, so a value that
// appears twice is twice as likely. It panics if values is empty, has more than [MaxValues]
// elements, or contains a value outside [0, MaxSample].
func EmpiricalOf(values []int64) Distribution {
	if len(values) == 0 || len(values) > MaxValues {
		panic(fmt.Sprintf("random: invalid empirical distribution: %d values", len(values)))
	}
	sorted := slices.Clone(values)
	slices.Sort(sorted)
	least := sorted[0]
	greatest := sorted[len(sorted)-1]
	if least < 0 || greatest > MaxSample {
		panic(fmt.Sprintf("random: invalid empirical values: range %d to %d", least, greatest))
	}
	return Distribution{Kind: Empirical, Min: least, Max: greatest, sample: &sample{sorted}}
}

// Draw maps 64 random bits to a sample from d. The mapping is monotonically non-decreasing.
func (d *Distribution) Draw(draw uint64) int64 {
	if d.Kind <= Uniform { // a Constant has Min == Max
		return Between(draw, d.Min, d.Max)
	}
	return d.lookUp(draw)
}

// lookUp implements Draw for the table-based distributions.
func (d *Distribution) lookUp(draw uint64) int64 {
	switch d.Kind {
	case Exponential, ShiftedExponential, Lognormal, Pareto:
		return d.table.at(draw)
	case Empirical:
		values := d.sample.values
		return values[Below(draw, uint64(len(values)))]
	}
	panic(fmt.Sprintf("random: distribution of %v", d.Kind))
}

// Bounds returns the smallest and largest possible values.
func (d *Distribution) Bounds() (min, max int64) { return d.Min, d.Max }

// Usual returns the 99th percentile. Callers use it as a practical upper bound when values near the
// maximum are too rare to matter.
func (d *Distribution) Usual() int64 { return d.Draw(math.MaxUint64 / 100 * 99) }

// Values returns a sorted copy of the values of an Empirical distribution, or nil for other kinds.
func (d *Distribution) Values() []int64 {
	if d.sample == nil {
		return nil
	}
	return slices.Clone(d.sample.values)
}
