package check

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// pictured is what Porcupine's page shows.
type pictured struct {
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

func pictureOf(t *testing.T, requests []record.Operation, omitted int) pictured {
	t.Helper()
	return pageOf(t, &History{Requests: requests}, omitted)
}

func pageOf(t *testing.T, h *History, omitted int) (page pictured) {
	t.Helper()
	var text strings.Builder
	if err := h.Picture(&text, omitted); err != nil {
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

// longest is how many requests an order has that the page shows, at most, and of how many.
func (p *pictured) longest() (ordered, of int) {
	for _, partition := range p.Partitions {
		most := 0
		for _, order := range partition.PartialLinearizations {
			most = max(most, len(order))
		}
		ordered, of = ordered+most, of+len(partition.History)
	}
	return ordered, of
}

// TestPictureShowsTheVerdict: of a good history the page has an order of all requests, of a bad one
// none that has them all.
func TestPictureShowsTheVerdict(t *testing.T) {
	for _, h := range histories {
		good, bad := pictureOf(t, h.good, 0), pictureOf(t, h.bad, 0)
		if ordered, of := good.longest(); ordered != of || of == 0 {
			t.Errorf("%s: %d of %d requests of the good history have an order", h.name, ordered, of)
		}
		if ordered, of := bad.longest(); ordered >= of {
			t.Errorf("%s: all %d requests of the bad history have an order", h.name, of)
		}
	}
}

// TestPictureKeepsTheOrder: requests at one instant are drawn in the order of the run.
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

// TestPictureTellsWhatItLeavesOut: requests that have no place in the order, and those that are not there.
func TestPictureTellsWhatItLeavesOut(t *testing.T) {
	page := pictureOf(t, []record.Operation{
		from(1, 1, 2, put("x", ok)), from(2, 3, 4, put("y", record.Rejected)),
	}, 7)
	var told []string
	for _, a := range page.Annotations {
		told = append(told, a.Description)
	}
	if len(told) != 2 || !strings.Contains(told[0], "a=y") || !strings.Contains(told[1], "7") {
		t.Errorf("annotations are %q, want the rejected put and the number of omitted requests", told)
	}
	golden.Printf(t, "%s", strings.Join(told, "\n"))
}

// TestPictureOfAPart: where an order would need more than the page has, it shows requests alone, and no false order.
func TestPictureOfAPart(t *testing.T) {
	h := History{isTorn: true, Requests: []record.Operation{from(1, 1, 2, remove(ok)), from(1, 3, 4, put("x", ok))}}
	page := pageOf(t, &h, 0)
	if _, ordered := page.longest(); ordered != 0 || len(page.Annotations) != 2 {
		t.Errorf("page is %+v, want two annotations and no order", page)
	}
	for _, a := range page.Annotations {
		golden.Printf(t, "%s", a.Description)
	}
}
