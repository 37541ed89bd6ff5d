package study

import (
	"bytes"
	"encoding/csv"
	"testing"

	"raftkv/sim/internal/batch/campaign"
)

func TestWriteCSV_EscapesFormulas(t *testing.T) {
	s := faulty(t, "1-3", campaign.Unsharded, false)
	resume(t, s, nil, -1, 1)
	r := s.Report()
	for value, want := range map[string]string{
		"=1+1.toml": "'=1+1.toml", "+a": "'+a", "-1+1": "'-1+1", "@a": "'@a", "\t=a": "'\t=a",
		"a=b": "a=b", "": "", "-1": "-1", "-1.5%": "-1.5%", "-5ms..5ms": "-5ms..5ms",
	} {
		r.Cells[0].Values[0] = value
		var b bytes.Buffer
		if err := r.WriteCSV(&b, TextOptions{}); err != nil {
			t.Fatal(err)
		}
		rows, err := csv.NewReader(&b).ReadAll()
		if err != nil {
			t.Fatal(err)
		}
		if got := rows[1][2]; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
