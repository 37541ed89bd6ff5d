package timeline

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// Sentence describes the first difference in one sentence. The arguments name the runs, such as
// "the first run" or a file name.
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
			differs, d.summarize(&d.Second[0]), second, first)
	}

	one := d.summarize(&d.First[0])
	other := d.summarize(&d.Second[0])
	if one != other {
		return differs + one + " / " + other
	}

	var fields []string
	for _, f := range d.Fields {
		fields = append(fields, fmt.Sprintf("%s %s / %s", d.fieldName(f.Name), f.First, f.Second))
	}
	return differs + one + ", " + strings.Join(fields, ", ")
}

// endSentence describes a run that ends while the other continues.
func (d *Difference) endSentence(first, second string) string {
	ended := second
	other := first
	rest := d.First
	if d.FirstEnds {
		ended = first
		other = second
		rest = d.Second
	}
	text := fmt.Sprintf("%s ends after record %d, but %s continues", ended, d.Position-1, other)
	if d.Unsteady {
		return text + " and diverged when it was replayed"
	}
	return fmt.Sprintf("event %d at %s: %s: %s", d.Event, d.Origin.Moment(d.At), text,
		d.summarize(&rest[0]))
}

// summarize returns a short description of a record, such as "became_leader on n1 in term 1" or
// "lost RequestVote from n1 to n2 in term 2".
func (d *Difference) summarize(r *record.Record) string {
	vocab := d.vocab()
	desc := r.Kind.String()
	switch {
	case r.Message != 0:
		desc += vocab.Sprintf(" %v from %v to %v", r.Message, r.Server, r.Peer)
	case vocabulary.IsOpaque(r) && vocab.Level.IsBlackBox():
		desc += vocab.Sprintf(" %s from %v to %v", vocabulary.MessageName(r.Key), r.Server, r.Peer)
	case r.Client != 0:
		desc += " for " + record.ClientName(r.Client)
	case r.Server != raft.None:
		desc += vocab.Sprintf(" on %v", r.Server)
	}
	if r.Term != 0 {
		desc += vocab.Sprintf(" in %v", r.Term)
	}
	if r.Text != "" && fieldNameIn(vocab, r, "text") != "" {
		desc += ", " + text.TruncateASCII(vocabulary.RecordText(r), quoteMax)
	}
	return desc
}

func (d *Difference) vocab() *vocabulary.Vocabulary {
	return vocabulary.Of(d.Protocol).WithOrigin(d.Origin).WithLevel(d.Level)
}

// fieldName returns the protocol's name for a field of the differing records.
func (d *Difference) fieldName(field string) string {
	if len(d.First) > 0 && len(d.Second) > 0 && d.First[0].Kind == d.Second[0].Kind {
		return cmp.Or(fieldNameIn(d.vocab(), &d.First[0], field), field)
	}
	return d.vocab().DisplayName(field)
}

// nameMax is the maximum printed length of a run's name, in bytes.
const nameMax = 128

// Write prints the difference: a summary sentence, the differing fields, the last common records,
// and the following records of each run. The arguments first and second name the runs. The width is
// the maximum line width, as in [Options].
func (d *Difference) Write(w io.Writer, first, second string, width int) error {
	first = text.TruncateASCII(first, nameMax)
	second = text.TruncateASCII(second, nameMax)
	var p columnWriter
	o := Options{Width: width}
	p.begin(w, o.width(), false, 0)
	p.origin = d.Origin
	p.wrap(d.Sentence(first, second), nil)
	p.end()
	p.wrap("- "+first, nil)
	p.wrap("+ "+second, nil)
	d.writeFields(&p)
	p.end()
	table := recordTable{vocab: d.vocab(), page: &p}
	table.head()
	table.records(" ", d.Common)
	if d.Hidden() {
		table.remark(" ", "at least one trace omits the differing records")
		return p.w.Flush()
	}
	table.side("-", d.First, d.FirstEnds)
	table.side("+", d.Second, d.SecondEnds)
	return p.w.Flush()
}

func (d *Difference) writeFields(p *columnWriter) {
	if len(d.Fields) > 0 {
		p.end()
	}
	for _, f := range d.Fields {
		p.pad(2)
		name := d.fieldName(f.Name)
		p.put(stylePlain, name)
		p.pad(fieldWidth - len(name))
		p.wrap(f.First+" / "+f.Second, nil)
	}
}

// fieldWidth is the length of the longest field name plus one space.
const fieldWidth = 12

// A recordTable prints records in four columns: run, time, event, and record.
type recordTable struct {
	vocab *vocabulary.Vocabulary
	page  *columnWriter
}

func (t *recordTable) head() {
	t.page.pad(markWidth + whenWidth - len("time"))
	t.page.put(stylePlain, "time")
	t.page.pad(eventWidth - len("event"))
	t.page.put(stylePlain, "event")
	t.page.wrap("  record", nil)
}

// markWidth is the width of the first column, which shows "-" for the first run and "+" for the
// second.
const markWidth = 3

func (t *recordTable) begin(mark string) { t.page.put(stylePlain, mark+"  ") }

func (t *recordTable) records(mark string, records []record.Record) {
	for i := range records {
		t.begin(mark)
		putTimeAndEvent(t.page, records[i].At, records[i].Event)
		text, _ := formatRecord(&records[i], t.vocab)
		t.page.wrap(text, nil)
	}
}

// remark writes a parenthesized comment instead of a record.
func (t *recordTable) remark(mark, text string) {
	t.begin(mark)
	t.page.pad(whenWidth + eventWidth + 2)
	t.page.wrap("("+text+")", nil)
}

// side writes the records of one run, starting at the difference.
func (t *recordTable) side(mark string, records []record.Record, ends bool) {
	t.records(mark, records)
	switch {
	case ends:
		t.remark(mark, "the run has ended")
	case len(records) == 0:
		t.remark(mark, "this run diverged when it was replayed")
	}
}

// differenceOf formats the two values of a field. Long strings are reduced to the part around their
// first difference.
func differenceOf(field, one, other string) FieldDifference {
	d := FieldDifference{Name: field, First: one, Second: other}
	if quotedMax(field) > 0 {
		begin := max(0, sharedPrefix(one, other)-quoteMax/3)
		d.First = excerpt(one, begin)
		d.Second = excerpt(other, begin)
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

// quoteMax is the maximum length of a quoted string, in bytes.
const quoteMax = 60

// excerpt quotes up to quoteMax bytes of s, starting at offset begin.
func excerpt(s string, begin int) string {
	end := min(begin+quoteMax+1, len(s))
	return pick(begin > 0, `"...`, `"`) + text.TruncateASCII(s[begin:end], quoteMax) + `"`
}
