package junit

import (
	"bytes"
	"encoding/xml"
	"testing"
)

func TestWriteCountsAndEscapes(t *testing.T) {
	var b bytes.Buffer
	err := Write(&b, []Suite{{"a\x00<b>", []Case{
		{Name: "passes"},
		{Name: "fails", Failure: &Problem{"violation", "m\x1b", "one]]>\n\x01two"}},
		{Name: "inconclusive", Error: &Problem{}},
	}}})
	if err != nil {
		t.Fatal(err)
	}
	var report xmlReport
	if err := xml.Unmarshal(b.Bytes(), &report); err != nil {
		t.Fatalf("%v\n%s", err, &b)
	}
	s := report.Suites[0]
	if s.Name != `a\x00<b>` || s.Cases[0].Class != s.Name || s.Tests != 3 || s.Failures != 1 || s.Errors != 1 {
		t.Errorf("got suite %+v", s)
	}
	if got, want := *s.Cases[1].Failure, (Problem{"violation", `m\x1b`, "one]]>\n" + `\x01two`}); got != want {
		t.Errorf("got failure %q, want %q", got, want)
	}
}
