package syntax

import (
	"fmt"
	"strings"
	"testing"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

// TestProperties checks inputs against the results of java.util.Properties. Values are trimmed, as
// Kafka trims them.
func TestProperties(t *testing.T) {
	for src, want := range map[string]string{
		"a=1\nb : 2\n  c 3 \nd":      "1:a=1 2:b=2 3:c=3 4:d=",
		"# a\\\nb=1\n! c\n=d":        "2:b=1",
		"a\\\n  b \\\n = 1,\\\n #2":  "1:ab=1,#2",
		"a=1\\\n\nb=2\\\\\nc=3\\":    `1:a=1 3:b=2\ 4:c=3`,
		"a=1\rb=${a}":                "1:a=1 2:b=${a}",
		`a\=\u0041=\uD83D\uDE00\\u0`: `1:a=A=😀\u0`,
		"a=1\nb=C:\\users":           "error in line 2",
	} {
		var root Node
		var got []string
		err := parseProperties(&root, src)
		for _, n := range root.Children {
			got = append(got, fmt.Sprintf("%d:%s=%s", n.Line, n.Key, n.Value))
		}
		if err != nil {
			got = []string{fmt.Sprint("error in line ", err.Line)}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: got %q, want %q", src, got, want)
		}
	}
}
