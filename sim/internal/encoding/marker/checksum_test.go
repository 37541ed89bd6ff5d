package marker

import (
	"strings"
	"testing"
)

func TestVerify(t *testing.T) {
	for _, body := range []string{Import + "\na = 1\n", "<svg>\na = 1</svg>", "sequenceDiagram\na = 1\n"} {
		var c Checksum
		c.Add([]byte(body[:3]))
		c.Add([]byte(body[3:]))
		file := body + c.Line()
		for _, test := range []struct {
			file string
			want Integrity
		}{
			{file, Intact},
			{"\ufeff" + strings.ReplaceAll(file, "\n", "\r\n"), Intact},
			{strings.TrimSpace(file), Intact},
			{strings.Replace(file, "a = 1", "a = 2", 1), Edited},
			{file + "b = 1\n", Edited},
			{body, NoChecksum},
			{"{" + file, Unverifiable},
		} {
			if got, err := Verify(strings.NewReader(test.file)); got != test.want || err != nil {
				t.Errorf("Verify(%q) = %d, %v; want %d", test.file, got, err, test.want)
			}
		}
	}
}

func TestLastChecksum_FindsTheLastMatch(t *testing.T) {
	const html, toml = "<!-- checksum 0123abcd -->", "# checksum 0123abcd"
	for _, text := range []string{
		"", "\n\n", html, html + "\n", "<p>a long line before it</p>" + html + "\n", html + " \n",
		toml + "\n" + toml + "\n", toml + "\n\nadded = 1", "# checksum 0123\n",
	} {
		want := []int{0, 0}
		for _, found := range checksumLine.FindAllStringIndex(text, -1) {
			want = found
		}
		if from, to := lastChecksum([]byte(text)); from != want[0] || to != want[1] {
			t.Errorf("%q: got [%d %d], want %v", text, from, to, want)
		}
	}
}
