package report

import (
	"slices"
	"strings"
	"testing"
)

// TestOnlyErrorIsTheIncident checks that an error outranks routine warnings and those that follow a removal.
func TestOnlyErrorIsTheIncident(t *testing.T) {
	const errorLine = 12
	r := New(readFiles(t, []string{"testdata/learner-rejected.log"}))
	if got := r.Errors[0].First.Line; got != errorLine {
		t.Errorf("the first error is on line %d, want %d", got, errorLine)
	}
	if got := r.Summary[len(r.Summary)-1].Evidence; len(got) != 1 || got[0].Line != errorLine {
		t.Errorf("the summary ends with the evidence %+v, want line %d", got, errorLine)
	}
}

// TestRemovedMemberRanksFirst checks the warnings about a removal that may be the incident.
func TestRemovedMemberRanksFirst(t *testing.T) {
	const (
		at       = "2021-02-03 04:05:06.000 "
		removed  = at + "I | membership: removed member 2b from cluster 9e\n"
		rejected = at + "W | etcdserver: reject message from removed member 2b\n"
		forced   = at + "I | etcdserver: forcing restart of member 1a in cluster 9e\n"
		failure  = at + "E | etcdserver: the teapot has no lid\n"
	)
	for name, log := range map[string]string{
		"no line shows the removal": rejected,
		"the writer was removed":    removed + at + "W | etcdserver: the member has been permanently removed from it\n",
		"the removal was forced":    forced + removed + rejected,
	} {
		if got := New(readText(t, log+failure)).Errors[0]; got.Level != "warning" {
			t.Errorf("%s: got %+v first, want the warning", name, got)
		}
	}
}

// TestWarningsDisplaceNoError checks that errors are printed even if many warnings rank above them.
func TestWarningsDisplaceNoError(t *testing.T) {
	const at = "2021-02-03 04:05:06.000 "
	const failure = at + "E | etcdserver: "
	for errors, warning := range map[string]string{
		failure + "the request for tea timed out\n":                         "is cold",
		failure + "the teapot has no lid\n" + failure + "the tea is gone\n": "has no space left on device",
	} {
		log := errors
		for _, subject := range strings.Fields("kettle cup saucer spoon tray jug") {
			log += strings.Repeat(at+"W | etcdserver: the "+subject+" "+warning+"\n", 2)
		}
		shown := New(readText(t, log)).errorLines()
		shown = slices.DeleteFunc(shown, func(l Line) bool { return l.Quote == "" })
		if want := maxErrors + strings.Count(errors, "\n"); len(shown) != want ||
			!strings.Contains(errors, shown[want-1].Quote) {
			t.Errorf("got %+v, want %d warnings and then the errors\n%s", shown, maxErrors, errors)
		}
	}
}
