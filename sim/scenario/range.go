package scenario

import (
	"fmt"
	"slices"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/world"
)

// ranged is a field whose value is a number, or {min, max}: then each run draws its own.
func ranged[V ~int | ~int64 | ~uint32](
	name, preset, about string, k toml.Kind[V], place func(*Scenario) *V,
	within func(*Scenario) *world.Range,
) toml.Field[Scenario] {
	ends := toml.TableOf([]toml.Field[world.Range]{
		toml.Needed(toml.Key("min", "", "the lower bound", numbers[int64](k),
			func(r *world.Range) *int64 { return &r.Min })),
		toml.Needed(toml.Key("max", "", "the upper bound", numbers[int64](k),
			func(r *world.Range) *int64 { return &r.Max })),
	}, func(r *toml.Reader, n *toml.Node, v *world.Range) bool {
		return v.Max >= v.Min ||
			r.Refuse(n.Child("max"), "at least min (%s)", k.Write(V(v.Min)))
	})
	f := toml.Key(name, preset, about+rangeAbout, k, place)
	f.Form.Range = true
	f.Form.Schema = toml.JSONSchema{"anyOf": []toml.JSONSchema{k.JSONSchema(), ends.JSONSchema()}}
	number, write := f.Read, f.Write
	f.Read = func(r *toml.Reader, n *toml.Node, into *Scenario) {
		if n == nil || n.Shape != toml.Table {
			number(r, n, into)
			return
		}
		if v, ok := ends.Read(r, n); ok && v.Min == v.Max {
			*place(into) = V(v.Min)
		} else if ok {
			*place(into), *within(into) = 0, v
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

// rangeAbout describes how runs draw from a range.
const (
	rangeAbout = ". With {min, max}, each run samples a value"
	rangeDraws = ": sampled per run; min and max are each used in a third of the runs"
)

// numbers reads the values of k as numbers of another type.
func numbers[W, V ~int | ~int64 | ~uint32](k toml.Kind[V]) toml.Kind[W] {
	return toml.Kind[W]{
		Form: k.Form,
		Read: func(r *toml.Reader, n *toml.Node) (W, bool) {
			v, ok := k.Read(r, n)
			return W(v), ok
		},
		Write: func(v W) string { return k.Write(V(v)) },
	}
}

// option is one of the few values that a field can have, and what a file says for it: a word, true
// or false.
type option[V any] struct {
	said  any
	value V
}

// text returns the option as TOML.
func (o option[V]) text() string {
	if word, ok := o.said.(string); ok {
		return toml.Quote(word)
	}
	return fmt.Sprint(o.said)
}

const drawn = "random"

// oneOf is a field whose value is one of a few, or "random": then each run draws its own, by its
// number among the options, from 0. If there is a second range, "any" draws from both.
func oneOf[V comparable](
	name, preset, about string, options []option[V], place func(*Scenario) *V,
	within ...func(*Scenario) *world.Range,
) toml.Field[Scenario] {
	var texts []string
	var values []any
	for _, o := range options {
		texts, values = append(texts, o.text()), append(values, o.said)
	}
	for _, word := range []string{drawn, "any"}[:len(within)] {
		texts, values = append(texts, toml.Quote(word)), append(values, word)
	}
	k := toml.Kind[V]{}
	k.Want, k.Example = text.Either(texts), texts[0]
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
		said := slices.IndexFunc(options, func(o option[V]) bool { return o.value == *place(from) })
		for i := range within {
			if *within[i](from) != (world.Range{}) {
				said = len(options) + i
			}
		}
		w.Line(name, texts[said], n)
	}
	return f
}

// words returns the values that are words.
func words(values []any) (list []string) {
	for _, v := range values {
		if word, ok := v.(string); ok {
			list = append(list, word)
		}
	}
	return list
}
