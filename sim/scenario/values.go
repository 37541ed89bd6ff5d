package scenario

import (
	"strconv"
	"strings"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
)

const durationsWant = `a list of 1 to 1000000 durations, such as ["1ms", "2ms x3"]`

// durations is a list of durations. One that comes several times is written once, with how often: a
// day of measurements has some hundred different ones.
var durations = toml.Kind[[]vtime.Duration]{
	Form: toml.Form{
		Want: durationsWant, Example: `["1ms", "2ms"]`,
		Schema: toml.JSONSchema{
			"type": "array", "minItems": 1, "maxItems": random.MaxValues, "items": toml.JSONSchema{
				"type":    "string",
				"pattern": strings.TrimSuffix(durationPattern, "$") + `( x[1-9][0-9]*)?$`,
			}},
	},
	Read: func(r *toml.Reader, n *toml.Node) (list []vtime.Duration, fine bool) {
		if n.Shape != toml.Array || len(n.Children) == 0 {
			return nil, r.Refuse(n, durationsWant)
		}
		fine = true
		for _, c := range n.Children {
			span, times, ok := readRepeated(r, c)
			if len(list)+times > random.MaxValues {
				return nil, r.Refuse(n, durationsWant)
			}
			for range times {
				list = append(list, span)
			}
			fine = fine && ok
		}
		return list, fine
	},
	Write: func(list []vtime.Duration) string {
		var texts []string
		for i := 0; i < len(list); {
			first := i
			for i < len(list) && list[i] == list[first] {
				i++
			}
			text := list[first].String()
			if times := i - first; times > 1 {
				text += timesMark + strconv.Itoa(times)
			}
			texts = append(texts, toml.Quote(text))
		}
		return "[" + strings.Join(texts, ", ") + "]"
	},
}

// joined returns the texts of what is in a list, with commas between them.
func joined[V any](list []V, text func(V) string) string {
	texts := make([]string, len(list))
	for i, v := range list {
		texts[i] = text(v)
	}
	return strings.Join(texts, ", ")
}

// timesMark is before how often a duration is in a list.
const timesMark = " x"

// repeated reads a duration, and how often it is there.
func readRepeated(r *toml.Reader, n *toml.Node) (span vtime.Duration, times int, ok bool) {
	text, _ := n.Value.(string)
	each, count, many := strings.Cut(text, timesMark)
	if !many {
		span, ok = anySpan.Read(r, n)
		return span, 1, ok
	}
	times, err := strconv.Atoi(count)
	if err != nil || times < 1 || times > random.MaxValues || count[0] == '+' {
		return 0, 1, r.Refuse(n, `a duration and a repeat count from 1 to %d, such as "2ms x3"`,
			random.MaxValues)
	}
	one := *n
	one.Value = each
	span, ok = anySpan.Read(r, &one)
	return span, times, ok
}
