package text

import (
	"encoding/json"
	"strings"
	"testing"
)

// TestJSON checks that EscapeJSON preserves values and leaves no terminal control characters.
func TestJSON(t *testing.T) {
	for _, s := range append(hostile, "\U000e0041 tag", "\U0001f600") {
		plain, err := json.Marshal(s)
		if err != nil {
			t.Fatal(err)
		}
		data := EscapeJSON(plain)
		if !isPrintable(string(data)) {
			t.Errorf("%q becomes %q, which can do something", s, data)
		}
		var got string
		want := strings.ToValidUTF8(s, "\ufffd")
		if err := json.Unmarshal(data, &got); err != nil || got != want {
			t.Errorf("%q is read as %q: %v", s, got, err)
		}
	}
	const lines = "{\n\t\"a\": 1\n}\n"
	if got := string(EscapeJSON([]byte(lines + "\u0085"))); got != lines+`\u0085` {
		t.Errorf("got %q", got)
	}
}
