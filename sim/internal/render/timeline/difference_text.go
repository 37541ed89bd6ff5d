package timeline

import (
	"fmt"
	"io"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

// Sentence describes the first difference. The runs are called as given: "the first run", a file.
func (d *Difference) Sentence(first, second string) string {
	which := fmt.Sprintf("record %d", d.Position)
	if d.Hidden() {
		if d.Through > d.Position {
			which = fmt.Sprintf("one of records %d to %d", d.Position, d.Through)
		}
		return which + " is the first difference, but one trace omits it"
	}
	if d.FirstEnds || d.SecondEnds {
		return d.endSentence(first, second)
	}
	differs := fmt.Sprintf("first difference in event %d at %s, %s: ", d.Event,
		d.Origin.Moment(d.At), which)
	if d.Unsteady {
		return fmt.Sprintf("%s%s in %s; %s diverged when it was replayed",
			differs, d.inWords(&d.Second[0]), second, first)
	}
	one, other := d.inWords(&d.First[0]), d.inWords(&d.Second[0])
	if one != other {
		return differs + one + " / " + other
	}
	var fields []string
	for _, f := range d.Fields {
		fields = append(fields, fmt.Sprintf("%s %s / %s", d.own(f.Name), f.First, f.Second))
	}
	return differs + one + ", " + strings.Join(fields, ", ")
}

// endSentence tells of a run that ends where the other goes on.
func (d *Difference) endSentence(first, second string) string {
	ended, other, rest := second, first, d.First
	if d.FirstEnds {
		ended, other, rest = first, second, d.Second
	}
	text := fmt.Sprintf("%s ends after record %d, but %s continues", ended, d.Position-1, other)
	if d.Unsteady {
		return text + " and diverged when it was replayed"
	}
	return fmt.Sprintf("event %d at %s: %s: %s", d.Event, d.Origin.Moment(d.At), text,
		d.inWords(&rest[0]))
}

// inWords returns the gist of a record: became_leader of n1 in term 1, lost RequestVote from n1 to
// n2 in term 2.
func (d *Difference) inWords(r *record.Record) string {
	own := d.words()
	words := r.Kind.String()
	switch {
	case r.Message != 0:
		words += own.Say(" %v from %v to %v", r.Message, r.Server, r.Peer)
	case r.Client != 0:
		words += " for " + record.ClientName(r.Client)
	case r.Server != raft.None:
		words += own.Say(" on %v", r.Server)
	}
	if r.Term != 0 {
		words += own.Say(" in %v", r.Term)
	}
	if r.Text != "" {
		words += ", " + text.Clipped(vocabulary.RecordText(r), quoteMax)
	}
	return words
}

func (d *Difference) words() *vocabulary.Vocabulary {
	return vocabulary.Of(d.Protocol).From(d.Origin)
}

// own returns the name of a field as the protocol has it.
func (d *Difference) own(field string) string { return d.words().Own(field) }

// nameMax is how many bytes of the name of a run are told.
const nameMax = 128

// Write shows the difference to people: the first difference in a sentence, its fields, and the
// records around it, first the common ones and then the ones of each run. The runs are called as
// given. width is how many columns a line takes, as in [Options].
func (d *Difference) Write(w io.Writer, first, second string, width int) error {
	first, second = text.Clipped(first, nameMax), text.Clipped(second, nameMax)
	var p page
	o := Options{Width: width}
	p.begin(w, o.width(), false, 0)
	p.origin = d.Origin
	p.wrap(d.Sentence(first, second), nil)
	p.end()
	p.wrap("- "+first, nil)
	p.wrap("+ "+second, nil)
	d.writeFields(&p)
	p.end()
	t := table{words: d.words(), page: &p}
	t.head()
	t.records(" ", d.Common)
	if d.Hidden() {
		t.remark(" ", "at least one trace omits the differing records")
		return p.w.Flush()
	}
	t.side("-", d.First, d.FirstEnds)
	t.side("+", d.Second, d.SecondEnds)
	return p.w.Flush()
}

func (d *Difference) writeFields(p *page) {
	if len(d.Fields) > 0 {
		p.end()
	}
	for _, f := range d.Fields {
		p.pad(2)
		name := d.own(f.Name)
		p.put(plainly, name)
		p.pad(fieldWidth - len(name))
		p.wrap(f.First+" / "+f.Second, nil)
	}
}

// fieldWidth is the width of the longest name of a field, and a space.
const fieldWidth = 12

// table sets records in columns: which run, when, event, and what.
type table struct {
	words *vocabulary.Vocabulary
	page  *page
}

func (t *table) head() {
	t.page.pad(markWidth + whenWidth - len("time"))
	t.page.put(plainly, "time")
	t.page.pad(eventWidth - len("event"))
	t.page.put(plainly, "event")
	t.page.wrap("  record", nil)
}

// markWidth is the width of the first column: - the first run, + the second.
const markWidth = 3

func (t *table) begin(mark string) { t.page.put(plainly, mark+"  ") }

func (t *table) records(mark string, records []record.Record) {
	for i := range records {
		t.begin(mark)
		putMoment(t.page, records[i].At, records[i].Event)
		text, _ := recordWords(&records[i], t.words)
		t.page.wrap(text, nil)
	}
}

// remark writes a line in place of records.
func (t *table) remark(mark, text string) {
	t.begin(mark)
	t.page.pad(whenWidth + eventWidth + 2)
	t.page.wrap("("+text+")", nil)
}

// side writes what one run has from the difference on.
func (t *table) side(mark string, records []record.Record, ends bool) {
	t.records(mark, records)
	switch {
	case ends:
		t.remark(mark, "the run has ended")
	case len(records) == 0:
		t.remark(mark, "this run diverged when it was replayed")
	}
}

// differenceOf returns the two values of a field in words. Of long texts it shows the part in which
// they differ.
func differenceOf(field, one, other string) FieldDifference {
	d := FieldDifference{Name: field, First: one, Second: other}
	if quotedMax(field) > 0 {
		begin := max(0, sharedPrefix(one, other)-quoteMax/3)
		d.First, d.Second = excerpt(one, begin), excerpt(other, begin)
	}
	zero := pick(field == "success", "false", "none")
	if one == "" {
		d.First = zero
	}
	if other == "" {
		d.Second = zero
	}
	return d
}

func sharedPrefix(a, b string) int {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

// quoteMax is how many bytes of a text are quoted.
const quoteMax = 60

// excerpt quotes a part of a text.
func excerpt(s string, begin int) string {
	end := min(begin+quoteMax+1, len(s))
	return pick(begin > 0, `"...`, `"`) + text.Clipped(s[begin:end], quoteMax) + `"`
}
