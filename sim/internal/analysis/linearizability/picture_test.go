package linearizability

import (
	"encoding/json"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/testutil/oracle"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// pageContent is the data embedded in Porcupine's HTML page.
type pageContent struct {
	Partitions []struct {
		History []struct {
			ClientId, Start, End int
			Description          string
		}
		PartialLinearizations [][]struct{ Index int }
	}
	Annotations []struct{ Tag, Description string }
}

var pageData = regexp.MustCompile(`(?m)^\s*const data = (.*)$`)

func pictureOf(t *testing.T, requests []record.Operation, omitted int) pageContent {
	t.Helper()
	return pageOf(t, &History{Model: oracle.Model, Requests: requests}, omitted)
}

func pageOf(t *testing.T, h *History, omitted int) (page pageContent) {
	t.Helper()
	var text strings.Builder
	if err := h.Visualize(&text, omitted); err != nil {
		t.Fatal(err)
	}
	data := pageData.FindStringSubmatch(text.String())
	if data == nil {
		t.Fatal("there is no data in the page")
	}
	if err := json.Unmarshal([]byte(data[1]), &page); err != nil {
		t.Fatal(err)
	}
	return page
}

// longest returns the length of the longest partial linearization and the number of requests, each
// summed over all keys.
func (p *pageContent) longest() (ordered, of int) {
	for _, partition := range p.Partitions {
		most := 0
		for _, order := range partition.PartialLinearizations {
			most = max(most, len(order))
		}
		ordered, of = ordered+most, of+len(partition.History)
	}
	return ordered, of
}

// TestPictureShowsTheVerdict checks that the page shows a complete linearization if and only if the
// history is linearizable.
func TestPictureShowsTheVerdict(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 4))
		operations := oracle.Generate(random, 6, 3, withExtras)
		oracle.Mutate(random, operations)
		page := pictureOf(t, inOrder(operations), 0)
		if ordered, of := page.longest(); (ordered == of) != oracle.IsLinearizable(operations) {
			t.Errorf("seed %d: %d of %d requests have an order:\n%+v", seed, ordered, of, operations)
		}
	}
}

// TestPictureKeepsTheOrder checks that requests with equal timestamps are drawn in the order in
// which they occurred.
func TestPictureKeepsTheOrder(t *testing.T) {
	requests := []record.Operation{
		from(1, 1, 2, put("x", ok)), from(1, 3, 4, remove(ok)), from(1, 5, 6, getNone()),
	}
	for i := range requests {
		requests[i].InvokedAt, requests[i].ReturnedAt = vtime.Time(vtime.Second), vtime.Time(vtime.Second)
	}
	last := -1
	for _, drawn := range pictureOf(t, requests, 0).Partitions[0].History {
		if drawn.Start <= last || drawn.End <= drawn.Start {
			t.Errorf("%s is from %d to %d, after %d", drawn.Description, drawn.Start, drawn.End, last)
		}
		last = drawn.End
	}
}

// TestPictureTellsWhatItLeavesOut checks that the page annotates rejected requests and states the
// number of omitted requests.
func TestPictureTellsWhatItLeavesOut(t *testing.T) {
	page := pictureOf(t, []record.Operation{
		from(1, 1, 2, put("x", ok)), from(2, 3, 4, put("y", record.Rejected)),
	}, 7)
	var descriptions []string
	for _, a := range page.Annotations {
		descriptions = append(descriptions, a.Description)
	}
	if len(descriptions) != 2 || !strings.Contains(descriptions[0], "a=y") || !strings.Contains(descriptions[1], "7") {
		t.Errorf("annotations are %q, want the rejected put and the number of omitted requests", descriptions)
	}
	golden.Printf(t, "%s", strings.Join(descriptions, "\n"))
}

// TestPictureOfAPart checks that the page for a truncated history shows only the requests. A
// linearization of part of a history could be misleading.
func TestPictureOfAPart(t *testing.T) {
	h := History{Model: oracle.Model, isTruncated: true, Requests: []record.Operation{
		from(1, 1, 2, remove(ok)), from(1, 3, 4, put("x", ok)),
	}}
	page := pageOf(t, &h, 0)
	if _, ordered := page.longest(); ordered != 0 || len(page.Annotations) != 2 {
		t.Errorf("page is %+v, want two annotations and no order", page)
	}
	for _, a := range page.Annotations {
		golden.Printf(t, "%s", a.Description)
	}
}
