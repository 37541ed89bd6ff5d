package scenario

import (
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
)

// maxCount is the upper limit for numbers that have no natural limit.
const maxCount = 1_000_000

// ratio parses a probability. rateOfFault parses the probability that a fault affects a message,
// which must be positive.
var (
	ratio       = ratioFrom(0, "0 to 1", "0.05", "minimum")
	rateOfFault = ratioFrom(1, "more than 0 and at most 1", "0.1", "exclusiveMinimum")
)

func ratioFrom(least random.Ratio, want, example, bound string) toml.ValueKind[random.Ratio] {
	k := toml.ValueKind[random.Ratio]{Write: random.Ratio.String}
	k.Want = want
	k.Example = example
	k.Schema = toml.JSONSchema{"type": "number", bound: 0, "maximum": 1}
	k.Read = func(r *toml.Reader, n *toml.Node) (random.Ratio, bool) {
		f, number := n.Number()
		v, err := random.RatioOf(f)
		if !number || err != nil || v < least {
			return 0, r.Refuse(n, "%s", want)
		}
		return v, true
	}
	return k
}

const (
	longestTitle = 100
	titleWant    = `1 to 100 bytes of printable text without / or \`
)

// title parses a scenario name, which must be usable in a directory name.
var title = toml.ValueKind[string]{
	Form: toml.Form{
		Want: titleWant, Example: `"my-test"`,
		Schema: toml.JSONSchema{
			"type": "string", "minLength": 1, "maxLength": longestTitle,
			"pattern": `^[^/\\\x00-\x1f\x7f-\x9f]*$`},
	},
	Read: func(r *toml.Reader, n *toml.Node) (string, bool) {
		v, ok := n.Value.(string)
		for _, c := range v {
			if !unicode.IsPrint(c) {
				r.Errorf(n.ValueAt, "%s contains the invisible character %U; want %s", n.Key, c,
					titleWant)
				return "", false
			}
		}
		if !ok || v == "" || len(v) > longestTitle || strings.ContainsFunc(v, invalidInTitle) {
			return "", r.Refuse(n, titleWant)
		}
		return v, true
	},
	Write: toml.Quote,
}

func invalidInTitle(c rune) bool { return !unicode.IsPrint(c) || c == '/' || c == '\\' }

// titleOf derives a valid scenario name from a file name.
func titleOf(file string) string {
	name := strings.Map(func(c rune) rune {
		if invalidInTitle(c) || c == utf8.RuneError {
			return '-'
		}
		return c
	}, strings.TrimSuffix(filepath.Base(file), ".toml"))
	if len(name) > longestTitle {
		name = strings.ToValidUTF8(name[:longestTitle], "")
	}
	if name == "" || name == "." {
		return "scenario"
	}
	return name
}

// seed parses an unsigned 64-bit seed. It also accepts a string, because TOML integers are signed.
var seed = toml.ValueKind[*uint64]{
	Form: toml.Form{
		Want: `a 64-bit number such as 42, "42", or "0x2a", or a full Git commit hash`,
		Schema: toml.JSONSchema{"anyOf": []toml.JSONSchema{
			{"type": "integer", "minimum": 0},
			{"type": "string",
				"pattern": `^([0-9]+|0x[0-9a-fA-F]+|[0-9a-fA-F]{40}|[0-9a-fA-F]{64})$`},
		}},
	},
	Read: func(r *toml.Reader, n *toml.Node) (*uint64, bool) {
		if v, ok := n.Value.(int64); ok && v >= 0 {
			seed := uint64(v)
			return &seed, true
		}
		if s, ok := n.Value.(string); ok {
			if v, ok := ParseSeed(s); ok {
				return &v, true
			}
		}
		return nil, r.Refuse(n,
			`a 64-bit number such as 42, "42", or "0x2a", or a full Git commit hash`)
	},
	Write: func(v *uint64) string {
		if v == nil {
			return ""
		}
		return `"` + strconv.FormatUint(*v, 10) + `"`
	},
}

// ParseSeed parses a seed in the syntax of scenario files and command-line flags, and reports
// whether the text is valid. A seed is a 64-bit decimal number, a hexadecimal number with the
// prefix 0x, or a Git commit hash of 40 or 64 digits. Only the first 64 bits of a commit hash are
// used.
func ParseSeed(text string) (uint64, bool) {
	const hashDigits, longHashDigits, seedDigits = 40, 64, 16
	digits, base := text, 10
	if hex, ok := strings.CutPrefix(text, "0x"); ok {
		digits, base = hex, 16
	} else if len(text) == hashDigits || len(text) == longHashDigits {
		if strings.Trim(text, "0123456789abcdefABCDEF") != "" {
			return 0, false
		}
		digits = text[:seedDigits]
		base = 16
	}
	v, err := strconv.ParseUint(digits, base, 64)
	return v, err == nil
}

// durationKind returns a parser for durations of at least low. The argument least describes that
// bound in error messages.
func durationKind(low vtime.Duration, least string) toml.ValueKind[vtime.Duration] {
	k := toml.ValueKind[vtime.Duration]{}
	k.Write = func(d vtime.Duration) string { return toml.Quote(d.String()) }
	k.Want = `a duration such as "50ms"`
	k.Example = `"50ms"`
	k.Schema = toml.JSONSchema{"type": "string", "pattern": durationPattern}
	if low > 0 {
		k.Schema["not"] = toml.JSONSchema{"pattern": "^[^1-9]*$"}
	}
	if low > vtime.Nanosecond {
		k.Want += " (" + least + ")"
	}

	k.Read = func(r *toml.Reader, n *toml.Node) (vtime.Duration, bool) {
		s, ok := n.Value.(string)
		if !ok {
			return 0, r.Refuse(n, "%s", k.Want)
		}
		v, durErr := parseDuration(s, low)
		if durErr != nil {
			r.Errorf(n.ValueAt, "%s: %s", n.Label(), durErr)
			return 0, false
		}
		if v < low {
			return 0, r.Refuse(n, "%s", least)
		}
		return v, true
	}
	return k
}

// delayOrOff returns a parser for the delay before a repetition, or "off" for no repetition. Unlike
// [toml.OrOff], it does not take "0s" for "off", because that value means "at once".
func delayOrOff(delay toml.ValueKind[vtime.Duration]) toml.ValueKind[vtime.Duration] {
	k := toml.OrOff(delay, 0, isOff)
	read := k.Read
	k.Read = func(r *toml.Reader, n *toml.Node) (vtime.Duration, bool) {
		text, _ := n.Value.(string)
		if d, err := vtime.ParseDuration(text); err == nil && d == 0 {
			return 0, r.Refuse(n, `a positive duration, such as "1ms"`)
		}
		return read(r, n)
	}
	return k
}

// maxDuration is the longest allowed duration. The sum of two such durations does not overflow.
const maxDuration = vtime.Duration(random.MaxSample)

// parseDuration parses a duration of at most maxDuration. Files of measurements have the same
// limit. If the error suggests a correction, the correction is a valid duration of at least low.
func parseDuration(text string, low vtime.Duration) (vtime.Duration, *vtime.DurationError) {
	v, err := vtime.ParseDuration(text)
	durErr, _ := err.(*vtime.DurationError)
	if durErr == nil && v <= maxDuration {
		return v, nil
	}
	if durErr == nil || overflows(text) {
		return 0, &vtime.DurationError{Text: text, Problem: "is too long",
			Want: "at most 146 years"}
	}
	fits := func(text string) bool {
		v, err := vtime.ParseDuration(text)
		return err == nil && low <= v && v <= maxDuration
	}
	if durErr.Suggestion != "" && !fits(durErr.Suggestion) {
		durErr.Suggestion = ""
	}
	if joined := strings.ReplaceAll(text, " ", ""); joined != text && fits(joined) {
		durErr.Problem = "contains a space"
		durErr.Want = strconv.Quote(joined)
	}
	if low > 0 && underflows(text) {
		durErr.Want = "at least " + low.String()
	}
	return 0, durErr
}

// underflows reports whether text is a well-formed duration between 0 and 1ns.
func underflows(text string) bool {
	return text != "" && !isDuration(text) && isDuration("1ns"+text)
}

// overflows reports whether text is a well-formed duration that exceeds a [vtime.Duration].
func overflows(text string) bool {
	return !isDuration(text) && !underflows(text) && isDuration(numeral.ReplaceAllString(text, "1"))
}

func isDuration(text string) bool {
	_, err := vtime.ParseDuration(text)
	return err == nil
}

var numeral = regexp.MustCompile(`[0-9]+`)

const durationPattern = `^(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+$`

// shortestTimer is the minimum timer interval. With shorter ones, a run would consist almost
// entirely of timer events.
const shortestTimer = 100 * vtime.Microsecond

var (
	anyDuration = durationKind(0, "")
	positive    = durationKind(vtime.Nanosecond, "more than 0s")
	timer       = durationKind(shortestTimer, `at least "100us"`)
)

// instant parses a point in time, written as the duration since the start of the run.
var instant = numbers[vtime.Time](anyDuration)

// byteCount parses a number of bytes, with or without a unit.
var byteCount = toml.ValueKind[uint64]{
	Form: toml.Form{
		Want: `a number of bytes such as 4096, "64KB", or "1MB"`, Example: `"1MB"`,
		Schema: toml.JSONSchema{"anyOf": []toml.JSONSchema{
			{"type": "integer", "minimum": 1},
			{"type": "string", "pattern": `^[0-9]+(B|KB|MB|GB)$`},
		}},
	},
	Read: func(r *toml.Reader, n *toml.Node) (uint64, bool) {
		bytes, ok := toml.BytesOf(n)
		return bytes, ok || r.Refuse(n, `a number of bytes such as 4096, "64KB", or "1MB"`)
	},
	Write: func(bytes uint64) string { return strconv.FormatUint(bytes, 10) },
}
