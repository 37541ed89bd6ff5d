package check

import (
	"cmp"
	"fmt"
	"html"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"raftkv/sim/internal/marker"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

// Picture writes Porcupine's page of the history, an HTML file: each request as a bar, and the
// order that explains them or, for a key without one, how far each order gets. omitted is how many
// other requests are left out.
//
// The history is checked as in [Checker.Finish] where the log explains nothing. The same history
// gives the same page.
func (h *History) Picture(w io.Writer, omitted int) error {
	p := picture{
		start: h.initial(), words: h.Words, given: h.given,
		moments: momentsOf(h.Requests), searches: make(map[string]*search),
		rows: make(map[uint32]int),
	}
	var calls []porcupine.Operation
	for i := range h.Requests {
		o := &h.Requests[i]
		if !showsSomething(o) || h.isTorn {
			p.note(o)
			continue
		}
		if p.searches[o.Key] == nil {
			p.searches[o.Key] = &search{budget: pageBudget}
		}
		calls = append(calls, p.call(o))
	}
	const noTimeout = 0
	turns := turnsIn(calls)
	for _, key := range p.keys() {
		p.searches[key].turns = turns
	}
	_, found := porcupine.CheckOperationsVerbose(p.model(p.step), calls, noTimeout)
	for _, orders := range found.PartialLinearizations() {
		slices.SortFunc(orders, slices.Compare) // they come out of a map
	}
	found.AddAnnotations(append(p.notes, p.remarks(omitted)...))
	var page strings.Builder
	if err := porcupine.Visualize(p.model(stepOf), found, &page); err != nil {
		return err
	}
	marked := strings.Replace(page.String(), "<head>", "<head>\n    "+marker.PorcupinePage, 1)
	_, err := io.WriteString(w, p.nameRows(marked))
	return err
}

// nameRows writes the names of the clients beside their rows. Porcupine has only numbers for them.
func (p *picture) nameRows(page string) string {
	const begin = "const data = "
	script, data, _ := strings.Cut(page, begin)
	script = strings.NewReplacer("? i.toString() :", "? clients[i] :", "? i :", "? clients[i] :").
		Replace(script)
	return script + "const clients = " + string(text.JSON(p.clients)) + "\n      " + begin + data
}

// row returns the row of a request's client. The rows are in the order of the first requests.
func (p *picture) row(o *record.Operation) int {
	row, known := p.rows[o.Client]
	if !known {
		name := record.ClientName(o.Client)
		if p.words != nil {
			name, _ = p.words(o)
		}
		row = len(p.clients)
		p.rows[o.Client], p.clients = row, append(p.clients, text.Line(name))
	}
	return row
}

// pageBudget is [stepBudget] for a page, whose steps take longer, as all orders are kept.
const pageBudget = 200_000

// picture is a page that is being written.
type picture struct {
	start    cell           // of every key
	words    Words          // nil for a run
	rows     map[uint32]int // by client
	clients  []string       // their names, by row
	given    map[*record.Operation]bool
	moments  moments
	searches map[string]*search // by key: each has its own budget
	notes    []porcupine.Annotation
}

// moments are the instants of a history in nanoseconds, made strictly increasing: a later record is
// later by at least a nanosecond. Porcupine orders events only by their time.
type moments struct {
	records  []uint64 // in ascending order
	instants []int64  // of these records
}

func momentsOf(requests []record.Operation) (m moments) {
	type moment struct {
		record uint64
		at     int64
	}
	var all []moment
	for i := range requests {
		o := &requests[i]
		all = append(all, moment{o.Invoked, int64(o.InvokedAt)})
		if o.Returned != 0 {
			all = append(all, moment{o.Returned, int64(o.ReturnedAt)})
		}
	}
	slices.SortFunc(all, func(a, b moment) int { return cmp.Compare(a.record, b.record) })
	next := int64(0)
	for _, one := range all {
		next = max(next, one.at)
		m.records, m.instants = append(m.records, one.record), append(m.instants, next)
		next++
	}
	return m
}

// of returns the instant of a record. For 0, where open requests end, it returns one after all
// others.
func (m *moments) of(record uint64) int64 {
	if record == 0 {
		return m.instants[len(m.instants)-1] + 1
	}
	at, _ := slices.BinarySearch(m.records, record)
	return m.instants[at]
}

// call returns a request as Porcupine takes it. A request without an answer may be done at any
// later time.
func (p *picture) call(o *record.Operation) porcupine.Operation {
	call := porcupine.Operation{
		ClientId: p.row(o), Input: o, Output: unsure,
		Call: p.moments.of(o.Invoked), Return: p.moments.of(0),
	}
	if returned(o) {
		call.Output, call.Return = answered, p.moments.of(o.Returned)
	}
	if p.given[o] {
		call.Output = given
	}
	return call
}

// note adds a bar for a request that has no place in any order.
func (p *picture) note(o *record.Operation) {
	p.notes = append(p.notes, porcupine.Annotation{
		ClientId: p.row(o), Start: p.moments.of(o.Invoked), End: p.moments.of(o.Returned),
		Description: p.described(o), Details: "not part of any linearization shown here",
	})
}

// remarks say what the page does not show.
func (p *picture) remarks(omitted int) (remarks []porcupine.Annotation) {
	remark := func(words string) {
		remarks = append(remarks, porcupine.Annotation{
			Tag: "remarks", Start: p.moments.of(0), Description: words,
		})
	}
	for _, key := range p.keys() {
		if s := p.searches[key]; s.steps > s.budget {
			remark(fmt.Sprintf("key %q: the search exceeded its budget", key))
		}
	}
	if omitted > 0 {
		remark(fmt.Sprintf("%d other requests are omitted", omitted))
	}
	return remarks
}

func (p *picture) keys() []string { return slices.Sorted(maps.Keys(p.searches)) }

// model is the checker's model of a key, with descriptions. The page takes the description of a
// request as text, and the description of a state as HTML.
func (p *picture) model(step func(state, input, output any) (bool, any)) porcupine.Model {
	return porcupine.Model{
		Partition: p.byKey,
		Init:      func() any { return lock{cell: p.start} },
		Step:      step,
		DescribeOperation: func(input, _ any) string {
			return p.described(input.(*record.Operation))
		},
		DescribeState: func(state any) string {
			return html.EscapeString(states([]cell{state.(lock).cell}))
		},
	}
}

// described describes a request, and what its client knows of the outcome in the end.
func (p *picture) described(o *record.Operation) string {
	described := text.Line(vocabulary.Operation(o)) + ": " + outcomeOf(o)
	if p.words != nil {
		client, place := p.words(o)
		described += ", " + text.Line(client) + ", " + place
	}
	return described
}

// byKey groups calls by key, in the order of the keys' bytes.
func (p *picture) byKey(calls []porcupine.Operation) [][]porcupine.Operation {
	keys := p.keys()
	parts := make([][]porcupine.Operation, len(keys))
	for _, c := range calls {
		at, _ := slices.BinarySearch(keys, c.Input.(*record.Operation).Key)
		parts[at] = append(parts[at], c)
	}
	return parts
}

// step takes a step of the search for the order of a key's requests. Porcupine searches for several
// keys at once. Each has its own budget, so nothing depends on which is first.
func (p *picture) step(state, input, output any) (bool, any) {
	return p.searches[input.(*record.Operation).Key].lockStep(state, input, output)
}

// stepOf is a step without a budget, for orders that are already found.
func stepOf(state, input, output any) (bool, any) {
	s := search{budget: 1}
	return s.lockStep(state, input, output)
}

// outcomeOf returns what the client knows of a request in the end.
func outcomeOf(o *record.Operation) string {
	if o.Action == record.Get && o.Outcome == record.OK {
		return fmt.Sprintf("%.*q", valueMax, o.Read)
	}
	return vocabulary.Outcome(o.Outcome)
}
