package lab

import (
	"fmt"
	"slices"
	"testing"
)

// TestLogsOfThePaper compares the terms in each server's log with Figures 7 and 8.
func TestLogsOfThePaper(t *testing.T) {
	for _, c := range []struct {
		name, at string
		want     []string
	}{
		{"figure-7", "7.5s", []string{
			"1114455666", "111445566", "1114", "11144556666", "111445566677", "1114444", "11122233333",
		}},
		{"figure-7", "8.5s", slices.Repeat([]string{"11144556668"}, 7)},
		{"figure-8", "2s", []string{"11", "11", "1", "1", "12"}},
		{"figure-8", "4s", []string{"113", "113", "11", "11", "12"}},
		{"figure-8", "5.9s", slices.Repeat([]string{"124"}, 5)},
	} {
		stop, _ := Until(c.at)
		got := make([]string, len(c.want))
		for i, server := range new(Lab).RunUntil(builtIn(t, c.name), 1, stop, nil).World.Servers {
			for _, entry := range server.Log {
				got[i] += fmt.Sprint(entry.Term)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s at %s has the logs %q, want %q", c.name, c.at, got, c.want)
		}
	}
}
