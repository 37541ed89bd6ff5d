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
