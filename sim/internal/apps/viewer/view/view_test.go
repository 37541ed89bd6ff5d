package view

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/record"
)

func TestViewDecodesNotes(t *testing.T) {
	var out strings.Builder
	v := newView(trace.Header{Nodes: 1}, timeline.Options{}, 1, 1, &out, nil)
	for _, r := range []record.Record{
		{Text: frozen.Misses.With("omitted"), Success: true},
		{Text: frozen.ShortRead.With("a line of the process")},
		{Text: frozen.ShortRead.With("1 of 9"), Success: true},
	} {
		r.Event = 1
		r.Kind = record.Printed
		r.Server = 1
		v.Observe(&r)
	}
	if err := v.Close(); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(out.String(), string(frozen.Misses)) {
		t.Errorf("the records include a missed assertion:\n%s", &out)
	}
	if want := []int{1}; !slices.Equal(v.shortReads, want) {
		t.Errorf("the short reads have the indexes %v, want %v", v.shortReads, want)
	}
}
