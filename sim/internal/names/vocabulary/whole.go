package vocabulary

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// Described returns the action under whose name a description file lists a.
func Described(a record.Action) record.Action {
	if request := operation.Of(a).Request; request != nil {
		return record.Action(operation.Named(request.Key).Number)
	}
	return a
}

// Choices formats the values of a description's choices, in the order of their names.
func Choices(values map[string]string) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		parts = append(parts, name+" = "+strconv.Quote(values[name]))
	}
	return strings.Join(parts, ", ")
}

// padded matches a generated value with more padding than is worth showing.
var padded = regexp.MustCompile(`^(c\d+-\d+\.{3})\.+$`)

// Tokens splits a value that consists of generated values without padding, as a list does. It
// returns nil for any other value.
func Tokens(value string) (tokens []string) {
	for value != "" {
		end := 1 + strings.IndexByte(value[1:], 'c')
		if end == 0 {
			end = len(value)
		}
		client, number, _ := strings.Cut(value[1:end], "-")
		if value[0] != 'c' || !isNumber(client) || !isNumber(number) {
			return nil
		}
		tokens = append(tokens, value[:end])
		value = value[end:]
	}
	return tokens
}

func isNumber(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }

// Value abbreviates the padding of a value that a client has generated, and truncates any other.
// It adds the size of a large value. Of a list, it shows the end.
func Value(value string) string {
	const lengthMax, tokensMax = 40, 5
	if tokens := Tokens(value); len(tokens) > tokensMax {
		omitted := len(tokens) - tokensMax + 1
		return "(" + strconv.Itoa(omitted) + " more) " + strings.Join(tokens[omitted:], " ")
	} else if len(tokens) > 1 {
		return strings.Join(tokens, " ")
	}
	short := padded.ReplaceAllString(value[:min(len(value), lengthMax)], "$1")
	if size := ValueSize(value); size > OrdinarySizeMax {
		short += " (" + strconv.Itoa(size) + " bytes)"
	}
	return short
}

// OrdinarySizeMax is the size in bytes above which a value counts as large.
const OrdinarySizeMax = 1000

// longValueEnd matches the end of a value that [record.ValueOf] has abbreviated.
var longValueEnd = regexp.MustCompile(`^\((\d+) bytes, [0-9a-f]{16}\)$`)

// ValueSize returns the size in bytes of a value in a record.
func ValueSize(value string) int {
	size := len(value)
	end := value[max(0, strings.LastIndex(value, "(")):]
	if m := longValueEnd.FindStringSubmatch(end); m != nil {
		size, _ = strconv.Atoi(m[1])
	}
	return size
}

// variable matches a word that contains a digit, such as a key, an index, or a time.
var variable = regexp.MustCompile(`[\w.:/+-]*\d[\w.:/+-]*|` + frozen.ProbeKey)

// Form returns a line of a server with "N" for each word that may vary, and without such words at
// its start. Lines from one statement usually have the same form.
func Form(line string) string {
	words := strings.Fields(variable.ReplaceAllString(line, "N"))
	for len(words) > 0 && words[0] == "N" {
		words = words[1:]
	}
	return strings.Join(words, " ")
}

// ResponseForm is like [Form] for the text of a response. It keeps the status, and omits redirects.
func ResponseForm(response string) string {
	body, _, _ := strings.Cut(response, frozen.Redirected)
	first, _, _ := strings.Cut(body, " ")
	status, _ := strconv.Atoi(first)
	return strconv.Itoa(status) + " " + Form(body)
}

// quotedWord matches a quoted word, such as a key, that is not a part of a JSON object.
var quotedWord = regexp.MustCompile(`(^|[ =(\[])(?:"[^"\s]*"|'[^'\s]*')`)

// SymptomForm returns a line without its numbers and quoted words. Its results are in users' lists
// of known failures, and must not change.
func SymptomForm(line string) string {
	return Form(quotedWord.ReplaceAllString(line, `$1"..."`))
}

var (
	// dataList matches a list or a map of values as package fmt prints it, but no other brackets.
	dataList = regexp.MustCompile(`\[(?:[ ,:{}\x00]|\b[a-zN]\b|"\.\.\.")*\]`)
	repeated = regexp.MustCompile(`(\bN\b|"\.\.\.")(?:,? (?:N\b|"\.\.\."))+`)
)

// IdentityForm is like [SymptomForm], but also omits colors, the values in lists, and the number
// of values in a row.
func IdentityForm(line string) string {
	const hidden = "\x00" // so that the lists around a list match in turn
	line = SymptomForm(text.Uncolored(line))
	for dataList.MatchString(line) {
		line = dataList.ReplaceAllString(line, hidden)
	}
	return repeated.ReplaceAllString(strings.ReplaceAll(line, hidden, "[...]"), "$1")
}

// historyLine formats a line of a Jepsen history in JSON, as in `that process 2 begins read
// [1,null]`. It only shortens a line that it cannot parse.
func historyLine(line string) string {
	const lengthMax = 160
	verbs := map[string]string{
		"invoke": "begins", "ok": "completes", "fail": "fails", "info": "has no result for",
	}
	var op struct {
		Type, F               string
		Process, Value, Error json.RawMessage
	}
	if json.Unmarshal([]byte(line), &op) == nil && verbs[op.Type] != "" {
		line = fmt.Sprintf("that process %s %s %s %s", op.Process, verbs[op.Type], op.F,
			text.Truncate(string(op.Value), lengthMax/2))
		if len(op.Error) > 0 {
			line += ": " + string(op.Error)
		}
	}
	return strings.TrimSpace(text.Uncolored(text.Truncate(line, lengthMax)))
}
