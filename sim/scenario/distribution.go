package scenario

import (
	"fmt"
	"slices"

	"raftkv/sim/internal/encoding/latencyfile"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// params has the keys of a distribution in a file.
type params struct {
	shape       string
	min, max    vtime.Duration
	mean        vtime.Duration
	median, p99 vtime.Duration
	file        string
	hint        latencyfile.Hint // of the file
	roundTrip   bool             // the values are of round trips
	values      []vtime.Duration
}

func shapeOf(p *params) *string            { return &p.shape }
func minOf(p *params) *vtime.Duration      { return &p.min }
func maxOf(p *params) *vtime.Duration      { return &p.max }
func meanOf(p *params) *vtime.Duration     { return &p.mean }
func medianOf(p *params) *vtime.Duration   { return &p.median }
func p99Of(p *params) *vtime.Duration      { return &p.p99 }
func fileOf(p *params) *string             { return &p.file }
func valuesOf(p *params) *[]vtime.Duration { return &p.values }

// distribution is a shape of distributions: what a file says of one, and what is made of it.
type distribution struct {
	toml.Kind[params]
	shape random.Kind
	about string
	make  func(p *params) random.Distribution
}

// distributions are the shapes that {dist = "..."} can name.
var distributions = []distribution{
	{
		shape: random.Uniform, about: "every duration from min to max is equally likely",
		Kind: named(random.Uniform, notBelow("min", minOf, "max", maxOf),
			toml.Key("min", "", "", anySpan, minOf), toml.Key("max", "", "", anySpan, maxOf)),
		make: func(p *params) random.Distribution {
			return random.UniformBetween(int64(p.min), int64(p.max))
		},
	},
	{
		shape: random.Exponential, about: "the time between independent random events",
		Kind: named(random.Exponential, nil, toml.Key("mean", "", "", positive, meanOf)),
		make: func(p *params) random.Distribution { return random.ExponentialOf(int64(p.mean)) },
	},
	{
		shape: random.ShiftedExponential,
		about: "min plus an exponential delay; mean includes min",
		Kind: named(random.ShiftedExponential, above("min", minOf, "mean", meanOf),
			toml.Key("min", "", "", anySpan, minOf), toml.Key("mean", "", "", positive, meanOf)),
		make: func(p *params) random.Distribution {
			return random.ShiftedExponentialOf(int64(p.min), int64(p.mean))
		},
	},
	{
		shape: random.Lognormal, about: "typical of real latencies: a peak with a long tail",
		Kind: named(random.Lognormal, above("median", medianOf, "p99", p99Of),
			toml.Key("median", "", "", positive, medianOf), toml.Key("p99", "", "", positive,
				p99Of)),
		make: func(p *params) random.Distribution {
			return random.LognormalOf(int64(p.median), int64(p.p99))
		},
	},
	{
		shape: random.Pareto, about: "heavy-tailed, and never below min",
		Kind: named(random.Pareto, above("min", minOf, "p99", p99Of),
			toml.Key("min", "", "", positive, minOf), toml.Key("p99", "", "", positive, p99Of)),
		make: func(p *params) random.Distribution {
			return random.ParetoOf(int64(p.min), int64(p.p99))
		},
	},
	{
		shape: random.Empirical,
		about: "samples measured durations, from a file or a list of values",
		Kind:  empirical(),
		make: func(p *params) random.Distribution {
			return random.EmpiricalOf(nanoseconds(p.values))
		},
	},
}

// named is {dist = shape, ...}; all fields are needed.
func named(
	shape random.Kind, fits func(*toml.Reader, *toml.Node, *params) bool,
	fields ...toml.Field[params],
) toml.Kind[params] {
	dist := toml.Key("dist", "", "", toml.Word(shape.String()), shapeOf)
	fields = slices.Concat([]toml.Field[params]{dist}, fields)
	for i := range fields {
		fields[i] = toml.Needed(fields[i])
	}
	return toml.TableOf(fields, fits)
}

// notBelow checks that a parameter is at least another.
func notBelow(low string, lowOf func(*params) *vtime.Duration,
	high string, highOf func(*params) *vtime.Duration,
) func(*toml.Reader, *toml.Node, *params) bool {
	return func(r *toml.Reader, n *toml.Node, p *params) bool {
		return *highOf(p) >= *lowOf(p) ||
			r.Refuse(n.Child(high), "at least %s (%s)", low, *lowOf(p))
	}
}

// above checks that a parameter is greater than another.
func above(low string, lowOf func(*params) *vtime.Duration,
	high string, highOf func(*params) *vtime.Duration,
) func(*toml.Reader, *toml.Node, *params) bool {
	return func(r *toml.Reader, n *toml.Node, p *params) bool {
		return *highOf(p) > *lowOf(p) ||
			r.Refuse(n.Child(high), "more than %s (%s)", low, *lowOf(p))
	}
}

// minMax is {min, max}: any time between the two, equally likely.
func minMax(each toml.Kind[vtime.Duration]) toml.Kind[random.Distribution] {
	k := toml.TableOf([]toml.Field[params]{
		toml.Needed(toml.Key("min", "", "the lower bound", each, minOf)),
		toml.Needed(toml.Key("max", "", "the upper bound", each, maxOf)),
	}, notBelow("min", minOf, "max", maxOf))
	k.Want = `a range such as "150ms..300ms"`
	k.Example = `{min = "150ms", max = "300ms"}`
	return toml.Kind[random.Distribution]{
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
			return k.Write(params{min: vtime.Duration(low), max: vtime.Duration(high)})
		},
	}
}

const distWant = `a duration such as "10ms", a range such as "1ms..10ms", ` +
	`or a distribution such as {dist = "exponential", mean = "10ms"}`

// uniform is {min, max}, or "A..B": a uniform distribution in short.
var uniform = minMax(anySpan)

// dist is a distribution of durations: one that is always drawn, or a table that names its shape.
var dist = toml.Kind[random.Distribution]{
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
		v, ok := anySpan.Read(r, n)
		return random.Constantly(int64(v)), ok
	},
	Write: func(d random.Distribution) string {
		if d.Kind == 0 || d.Kind == random.Constant {
			return toml.Quote(vtime.Duration(d.Min).String())
		}
		return distributions[slices.IndexFunc(distributions, func(s distribution) bool {
			return s.shape == d.Kind
		})].Write(paramsOf(&d))
	},
}

func readDistribution(r *toml.Reader, n *toml.Node) (d random.Distribution, ok bool) {
	shape := n.Child("dist")
	if shape == nil && !r.AsWhole(n) {
		return d, false
	}
	if shape == nil && n.Child("min") != nil && n.Child("max") != nil {
		return uniform.Read(r, n)
	}
	if shape == nil {
		r.Note(n.ValueAt, `%s is missing the key "dist"; set it to %s`, n.Label(),
			text.Either(toml.Quoted(shapeNames())))
		return d, false
	}
	name, ok := toml.Word(shapeNames()...).Read(r, shape)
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

func (d distribution) String() string { return d.shape.String() }

func shapeNames() []string { return names(distributions) }

// paramsOf returns the keys for a distribution that has a shape.
func paramsOf(d *random.Distribution) params {
	p := params{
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

// otherShape suggests the first distribution that has a key which another one lacks.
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
