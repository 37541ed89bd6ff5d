package toml

import (
	"strings"
	"testing"
)

func TestDetailsAreNotLimitedLikeErrors(t *testing.T) {
	var r Reader
	at := Position{source: &source{name: "a.toml"}, line: 1, column: 2}
	r.ErrorWithDetails(at, "no build"+strings.Repeat("\n\tundefined: \x1b", 2*MaxErrors))
	lines := newError(r.Errors).Lines()
	if len(lines) != 1+2*MaxErrors || lines[0] != "a.toml:1:2: no build" ||
		!strings.HasPrefix(lines[1], "    undefined: ") || strings.Contains(lines[1], "\x1b") {
		t.Errorf("got the lines %q", lines)
	}
}
