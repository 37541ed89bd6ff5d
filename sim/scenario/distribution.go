package scenario

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/encoding/latencyfile"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// distParams holds the parameters of a distribution as they appear in a file.
type distParams struct {
	shape       string
	min, max    vtime.Duration
	mean        vtime.Duration
	median, p99 vtime.Duration
	file        string
	hint        latencyfile.Hint // how to parse the file
	roundTrip   bool             // the values are round-trip times
	values      []vtime.Duration
}

func shapeOf(p *distParams) *string            { return &p.shape }
func minOf(p *distParams) *vtime.Duration      { return &p.min }
func maxOf(p *distParams) *vtime.Duration      { return &p.max }
func meanOf(p *distParams) *vtime.Duration     { return &p.mean }
func medianOf(p *distParams) *vtime.Duration   { return &p.median }
func p99Of(p *distParams) *vtime.Duration      { return &p.p99 }
func fileOf(p *distParams) *string             { return &p.file }
func valuesOf(p *distParams) *[]vtime.Duration { return &p.values }

// A distFamily is a family of distributions. It defines their syntax and builds a distribution from
// its parameters.
type distFamily struct {
	toml.ValueKind[distParams]
	shape random.Kind
	about string
	make  func(p *distParams) random.Distribution
}

// distributions lists the families that {dist = "..."} can name.
var distributions = []distFamily{
	{
		shape: random.Uniform, about: "every duration from min to max is equally likely",
		ValueKind: distTable(random.Uniform, notBelow("min", minOf, "max", maxOf),
			toml.Key("min", "", "", anyDuration, minOf),
			toml.Key("max", "", "", anyDuration, maxOf)),
		make: func(p *distParams) random.Distribution {
			return random.UniformBetween(int64(p.min), int64(p.max))
		},
	},
	{
		shape: random.Exponential, about: "the time between independent random events",
		ValueKind: distTable(random.Exponential, nil, toml.Key("mean", "", "", positive, meanOf)),
		make: func(p *distParams) random.Distribution {
			return random.ExponentialOf(int64(p.mean))
		},
	},
	{
		shape: random.ShiftedExponential,
		about: "min plus an exponential delay; mean includes min",
		ValueKind: distTable(random.ShiftedExponential, above("min", minOf, "mean", meanOf),
			toml.Key("min", "", "", anyDuration, minOf),
			toml.Key("mean", "", "", positive, meanOf)),
		make: func(p *distParams) random.Distribution {
			return random.ShiftedExponentialOf(int64(p.min), int64(p.mean))
		},
	},
	{
		shape: random.Lognormal, about: "typical of real latencies: a peak with a long tail",
		ValueKind: distTable(random.Lognormal, above("median", medianOf, "p99", p99Of),
			toml.Key("median", "", "", positive, medianOf), toml.Key("p99", "", "", positive,
				p99Of)),
		make: func(p *distParams) random.Distribution {
			return random.LognormalOf(int64(p.median), int64(p.p99))
		},
	},
	{
		shape: random.Pareto, about: "heavy-tailed, and never below min",
		ValueKind: distTable(random.Pareto, above("min", minOf, "p99", p99Of),
			toml.Key("min", "", "", positive, minOf), toml.Key("p99", "", "", positive, p99Of)),
		make: func(p *distParams) random.Distribution {
			return random.ParetoOf(int64(p.min), int64(p.p99))
		},
	},
	{
		shape:     random.Empirical,
		about:     "samples measured durations, from a file or a list of values",
		ValueKind: empirical(),
		make: func(p *distParams) random.Distribution {
			return random.EmpiricalOf(nanoseconds(p.values))
		},
	},
}

// distTable returns the parser for {dist = shape, ...}. All fields are required.
func distTable(
	shape random.Kind, fits func(*toml.Reader, *toml.Node, *distParams) bool,
	fields ...toml.Field[distParams],
) toml.ValueKind[distParams] {
	dist := toml.Key("dist", "", "", toml.Enum(shape.String()), shapeOf)
	fields = slices.Concat([]toml.Field[distParams]{dist}, fields)
	for i := range fields {
		fields[i] = toml.Required(fields[i])
	}
	return toml.TableOf(fields, fits)
}

// notBelow returns a validator that requires parameter high to be at least parameter low.
func notBelow(low string, lowOf func(*distParams) *vtime.Duration,
	high string, highOf func(*distParams) *vtime.Duration,
) func(*toml.Reader, *toml.Node, *distParams) bool {
	return func(r *toml.Reader, n *toml.Node, p *distParams) bool {
		return *highOf(p) >= *lowOf(p) ||
			r.Refuse(n.Child(high), "at least %s (%s)", low, *lowOf(p))
	}
}

// above returns a validator that requires parameter high to be greater than parameter low.
func above(low string, lowOf func(*distParams) *vtime.Duration,
	high string, highOf func(*distParams) *vtime.Duration,
) func(*toml.Reader, *toml.Node, *distParams) bool {
	return func(r *toml.Reader, n *toml.Node, p *distParams) bool {
		return *highOf(p) > *lowOf(p) ||
			r.Refuse(n.Child(high), "more than %s (%s)", low, *lowOf(p))
	}
}

// minMax returns the parser for a uniform distribution written as {min, max}. The parameter each is
// the parser for the two bounds.
func minMax(each toml.ValueKind[vtime.Duration]) toml.ValueKind[random.Distribution] {
	k := toml.TableOf([]toml.Field[distParams]{
		toml.Required(toml.Key("min", "", "the lower bound", each, minOf)),
		toml.Required(toml.Key("max", "", "the upper bound", each, maxOf)),
	}, notBelow("min", minOf, "max", maxOf))
	k.Want = `a range such as "150ms..300ms"`
	k.Example = `{min = "150ms", max = "300ms"}`
	return toml.ValueKind[random.Distribution]{
		Form: k.Form,
		Read: func(r *toml.Reader, n *toml.Node) (d random.Distribution, ok bool) {
			if n.Shape != toml.Table {
				return d, r.Refuse(n, "%s", k.Want)
			}
			p, ok := k.Read(r, n)
			if !ok {
				return d, false
			}
			return random.UniformBetween(int64(p.min), int64(p.max)), true
		},
		Write: func(d random.Distribution) string {
			low, high := d.Bounds()
			return k.Write(distParams{min: vtime.Duration(low), max: vtime.Duration(high)})
		},
	}
}

const distWant = `a duration such as "10ms", a range such as "1ms..10ms", ` +
	`or a distribution such as {dist = "exponential", mean = "10ms"}`

// uniform parses {min, max} or "A..B", the short forms of a uniform distribution.
var uniform = minMax(anyDuration)

// dist parses a distribution of durations: a constant, a range, or a table that names a family.
var dist = toml.ValueKind[random.Distribution]{
	Form: toml.Form{
		Want: distWant, Range: true,
		Schema: toml.JSONSchema{"$ref": "#/$defs/distribution"}, Example: `"10ms"`,
	},
	Read: func(r *toml.Reader, n *toml.Node) (random.Distribution, bool) {
		if n.Shape == toml.Table {
			return readDistribution(r, n)
		}
		if _, isString := n.Value.(string); !isString {
			return random.Distribution{}, r.Refuse(n, distWant)
		}
		v, ok := anyDuration.Read(r, n)
		return random.Constantly(int64(v)), ok
	},
	Write: func(d random.Distribution) string {
		if d.Kind == 0 || d.Kind == random.Constant {
			return toml.Quote(vtime.Duration(d.Min).String())
		}
		return distributions[slices.IndexFunc(distributions, func(s distFamily) bool {
			return s.shape == d.Kind
		})].Write(paramsOf(&d))
	},
}

func readDistribution(r *toml.Reader, n *toml.Node) (d random.Distribution, ok bool) {
	shape := n.Child("dist")
	if shape == nil && !r.ShouldCrossCheck(n) {
		return d, false
	}
	if shape == nil && n.Child("min") != nil && n.Child("max") != nil {
		return uniform.Read(r, n)
	}
	if shape == nil {
		r.Errorf(n.ValueAt, `%s is missing the key "dist"; set it to %s`, n.Label(),
			text.JoinOr(toml.Quoted(shapeNames())))
		return d, false
	}
	name, ok := toml.Enum(shapeNames()...).Read(r, shape)
	if !ok {
		return d, false
	}
	s := distributions[slices.Index(shapeNames(), name)]
	p, ok := s.Read(r, n)
	if !ok {
		return d, false
	}
	return s.make(&p), true
}

func (d distFamily) String() string { return d.shape.String() }

func shapeNames() []string { return names(distributions) }

// paramsOf returns the parameters of a distribution that is not a constant.
func paramsOf(d *random.Distribution) distParams {
	p := distParams{
		shape: d.Kind.String(),
		min:   vtime.Duration(d.Min), max: vtime.Duration(d.Max), mean: vtime.Duration(d.Mean),
		median: vtime.Duration(d.Median), p99: vtime.Duration(d.P99),
	}
	for _, v := range d.Values() {
		p.values = append(p.values, vtime.Duration(v))
	}
	return p
}

func nanoseconds(durations []vtime.Duration) []int64 {
	values := make([]int64, len(durations))
	for i, d := range durations {
		values[i] = int64(d)
	}
	return values
}

// unknownKeyHint returns a hint for an unknown key that is not a misspelling, or "".
func unknownKeyHint(key string, members []toml.Member) string {
	m, isCost := cost.Lookup(strings.TrimPrefix(key, "max_"))
	if isCost && toml.MemberNamed(members, "max_cost") != nil {
		return fmt.Sprintf(` (did you mean "max_cost.%s"?)`, m.Name)
	}
	return otherShape(key, members)
}

// otherShape returns a hint for an unknown key in a distribution. The hint suggests the first
// distribution family that has such a key.
func otherShape(key string, members []toml.Member) string {
	if len(members) == 0 || members[0].Name != "dist" {
		return ""
	}
	for _, s := range distributions {
		if toml.MemberNamed(s.Members, key) != nil {
			return fmt.Sprintf(" (did you mean dist = %q?)", s.shape)
		}
	}
	return ""
}
