package text

import (
	"os/exec"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

// hostile lists strings that have a special meaning in a terminal, a shell, or HTML unless they are
// escaped.
var hostile = []string{
	"", " ", "plain", "two words", "it's", `"`, `\`, "-x", "--", "~", "#", "a#b", "$HOME", "$(id)", "`id`",
	"!!", "a;b", "a&b|c", "<b>&amp;", "*", "[a]?", "{a,b}", "%s%n%%", "\\033", "=1+1", "caf\u00e9", "\u65e5\u672c",
	"\n", "a\n", "a\n\n", "\na", "a\nb", "\t", "a\r", "\x1b[31mred\x1b[0m", "\x1b]0;title\a", "\x7f", "\u0085",
	"\u009b31m", "\u00a0", "\u202egnp.exe", "\u2066a\u2069", "\u200b", "\ufeffa", "\u2028", "\xff", "a\xc3",
	"\ufffd", "-\x1b", "%\x1b%", "'\x1b'\\", "\x1b1", "$(id)\x1b", "!\x1b`id`",
	`C:\O'Brien\a b`, `'\`, `'\\a`, `'"`, "'$HOME", "'`id`",
}

func TestLine(t *testing.T) {
	for s, want := range map[string]string{
		"": "", "two words": "two words", `C:\a "b"`: `C:\a "b"`, "caf\u00e9": "caf\u00e9",
		"a\nb\t": `a\nb\t`, "\x1b[31m": `\x1b[31m`, "\u202egnp.exe": `\u202egnp.exe`, "\u009b": `\u009b`,
		"a\xff": `a\xff`, "\ufffd": "\ufffd",
	} {
		if got := Line(s); got != want {
			t.Errorf("%q: got %q, want %q", s, got, want)
		}
	}
	for _, s := range hostile {
		for _, got := range []string{Line(s), TruncateASCII(s, 1000)} {
			if !utf8.ValidString(got) || strings.ContainsFunc(got, func(c rune) bool { return !unicode.IsPrint(c) }) {
				t.Errorf("%q becomes %q, which can do something", s, got)
			}
		}
	}
}

func TestClipped(t *testing.T) {
	for s, want := range map[string]string{
		"short": "short", "caf\u00e9": `caf\u00e9`, "0123456789": "0123456789", "0123456789a": "0123456...",
	} {
		if got := TruncateASCII(s, 10); got != want {
			t.Errorf("%q: got %q, want %q", s, got, want)
		}
	}
}

// TestShellQuote checks that a real shell reads each quoted word as the original string.
func TestShellQuote(t *testing.T) {
	shell, err := exec.LookPath("sh")
	if err != nil {
		t.Skip("there is no shell here")
	}
	for _, s := range hostile {
		word := ShellQuote(s)
		if !isPrintable(word) && !strings.HasSuffix(s, "\n") {
			t.Errorf("%q: %q cannot be read as it stands", s, word)
		}
		got, err := exec.Command(shell, "-c", "printf '%s,' x"+word+"x "+word+" end").Output()
		if want := "x" + s + "x," + s + ",end,"; err != nil || string(got) != want {
			t.Errorf("a shell reads %s as %q, want %q: %v", word, got, want, err)
		}
	}
	for s, want := range map[string]string{
		"network.loss=0.1": "network.loss=0.1", "a b": "'a b'", "a\x1b": `"$(printf 'a\033')"`, "": "''",
		`C:\O'Brien`: `"C:\O'Brien"`, "it's!": `'it'\''s!'`,
	} {
		if got := ShellQuote(s); got != want {
			t.Errorf("%q: got %s, want %s", s, got, want)
		}
	}
}
