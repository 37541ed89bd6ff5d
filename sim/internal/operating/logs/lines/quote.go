package lines

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// Quote returns the message of a Warning without its timestamp and level. For a JSON record it
// appends the error to the message, and returns the other fields as key=value.
func (f *Fact) Quote() (quote string, fields []string) {
	text := stripColors([]byte(f.Text), nil)
	text, _, _ = bytes.Cut(text, []byte(`","stream":"std`)) // the rest of Docker's envelope
	_, level := levelOf(text)
	message, cause, begin, end := messageIn(text, level)
	if at := payloadIn(text); at > 0 && at <= level && end == begin {
		message = unescape(text[level:max(level, at+len(payload.Find(text[at:])))], nil)
	}
	quote = strings.TrimSuffix(string(bytes.TrimLeft(message, " \t\"]`")), "**")
	if len(cause) > 0 {
		quote += ` error="` + string(cause)
		if bytes.HasSuffix(text, cause) {
			return strings.Map(visible, quote), nil // the line is cut off
		}
		quote += `"`
	}
	for rest := text[min(end+1, len(text)):]; end > begin; {
		key, value, ok := bytes.Cut(rest, []byte(`":`))
		name, isField := bytes.CutPrefix(key, []byte(`,"`))
		d := json.NewDecoder(bytes.NewReader(value))
		err := d.Decode(new(json.RawMessage))
		n := int(d.InputOffset())
		isWhole := err == nil && bytes.IndexAny(value[n:], ",}") == 0
		if !ok || !isField || !isWhole {
			break // the value may be cut off or redacted
		}
		if !slices.Contains(unquotedFields, string(name)) && name[0] != '@' {
			fields = append(fields, strings.Map(visible, string(name)+"="+string(value[:n])))
		}
		rest = value[n:]
	}
	escapes := strings.NewReplacer(`\u003e`, ">", `\u003c`, "<", `\u0026`, "&") // encoding/json's
	return strings.Map(visible, strings.Join(strings.Fields(escapes.Replace(quote)), " ")), fields
}

// payload matches the contents of a string whose inner quotation marks may have been unescaped.
var payload = regexp.MustCompile(`^(\\.|="[^"]*"|[^"])*`)

var unquotedFields = []string{"", "error", "stacktrace", "logger", "caller", "local-member-id"}
