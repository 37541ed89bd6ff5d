package scenario

import (
	"fmt"
	"slices"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/world"
)

// ranged returns a field that accepts a number, or a range {min, max} from which each run samples a
// value.
func ranged[V ~int | ~int64 | ~uint32](
	name, preset, about string, k toml.ValueKind[V], place func(*Scenario) *V,
	within func(*Scenario) *world.Range,
) toml.Field[Scenario] {
	ends := toml.TableOf([]toml.Field[world.Range]{
		toml.Required(toml.Key("min", "", "the lower bound", numbers[int64](k),
			func(r *world.Range) *int64 { return &r.Min })),
		toml.Required(toml.Key("max", "", "the upper bound", numbers[int64](k),
			func(r *world.Range) *int64 { return &r.Max })),
	}, func(r *toml.Reader, n *toml.Node, v *world.Range) bool {
		return v.Max >= v.Min ||
			r.Refuse(n.Child("max"), "at least min (%s)", k.Write(V(v.Min)))
	})

	f := toml.Key(name, preset, about+rangeAbout, k, place)
	f.Form.Range = true
	f.Form.Schema = toml.AnyOf(toml.SchemaOf(k.Form), toml.SchemaOf(ends.Form))
	number := f.Read
	write := f.Write

	f.Read = func(r *toml.Reader, n *toml.Node, into *Scenario) {
		if n == nil || n.Shape != toml.Table {
			number(r, n, into)
			return
		}
		if v, ok := ends.Read(r, n); ok && v.Min == v.Max {
			*place(into) = V(v.Min)
		} else if ok {
			*place(into) = 0
			*within(into) = v
		}
	}

	f.Write = func(w *toml.Writer, n *toml.Node, from *Scenario) {
		if v := *within(from); v != (world.Range{}) {
			w.LineAbout(name, ends.Write(v), n, rangeDraws)
			return
		}
		write(w, n, from)
	}
	return f
}

// These suffixes describe sampling in the reference and in the output of sim explain.
const (
	rangeAbout = ". With {min, max}, each run samples a value"
	rangeDraws = ": sampled per run; min and max are each used in a third of the runs"
)

// numbers converts a parser of integers of type V into a parser of type W.
func numbers[W, V ~int | ~int64 | ~uint32](k toml.ValueKind[V]) toml.ValueKind[W] {
	return toml.ValueKind[W]{
		Form: k.Form,
		Read: func(r *toml.Reader, n *toml.Node) (W, bool) {
			v, ok := k.Read(r, n)
			return W(v), ok
		},
		Write: func(v W) string { return k.Write(V(v)) },
	}
}

// An option pairs an allowed value of a field with the string or bool that denotes it in a file.
type option[V any] struct {
	literal any
	value   V
}

// text returns the option as TOML.
func (o option[V]) text() string {
	if word, ok := o.literal.(string); ok {
		return toml.Quote(word)
	}
	return fmt.Sprint(o.literal)
}

const randomWord = "random"

// oneOf returns a field that accepts one of the options, or "random" to let each run choose among
// them.
//
// The functions in within return the ranges that runs sample from. "random" sets the first range to
// span the indexes of the options. If there is a second range, the field also accepts "any", which
// sets both ranges.
func oneOf[V comparable](
	name, preset, about string, options []option[V], place func(*Scenario) *V,
	within ...func(*Scenario) *world.Range,
) toml.Field[Scenario] {
	var texts []string
	var values []any
	for _, o := range options {
		texts = append(texts, o.text())
		values = append(values, o.literal)
	}
	for _, word := range []string{randomWord, "any"}[:len(within)] {
		texts = append(texts, toml.Quote(word))
		values = append(values, word)
	}

	k := toml.ValueKind[V]{}
	k.Want = text.JoinOr(texts)
	k.Example = texts[0]
	k.Schema = toml.JSONSchema{"enum": values}
	f := toml.Key(name, preset, about+`. With "random", each run picks a value`, k, place)

	f.Read = func(r *toml.Reader, n *toml.Node, into *Scenario) {
		i := slices.Index(values, n.Value)
		switch {
		case i < 0:
			word, _ := n.Value.(string)
			r.Refuse(n, "%s%s", f.Form.Want, text.DidYouMean(word, words(values)))
		case i >= len(options):
			for _, from := range within[:1+i-len(options)] {
				*from(into) = world.Range{Max: int64(len(options) - 1)}
			}
		default:
			*place(into) = options[i].value
		}
	}

	f.Write = func(w *toml.Writer, n *toml.Node, from *Scenario) {
		index := slices.IndexFunc(options, func(o option[V]) bool {
			return o.value == *place(from)
		})
		for i := range within {
			if *within[i](from) != (world.Range{}) {
				index = len(options) + i
			}
		}
		w.Line(name, texts[index], n)
	}
	return f
}

// words returns the values that are strings.
func words(values []any) (list []string) {
	for _, v := range values {
		if word, ok := v.(string); ok {
			list = append(list, word)
		}
	}
	return list
}
