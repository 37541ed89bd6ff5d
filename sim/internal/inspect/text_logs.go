package inspect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/vocabulary"
)

// span is the part of the logs that is worth looking at: from a little before where some server is
// not sure, to the end of the longest.
type span struct{ first, last uint64 }

// before is how many entries are shown that everybody knows to be committed.
const before = 2

func (s *State) span(limit int) span {
	all := span{first: 1}
	sure := s.sure()
	for _, v := range s.present() {
		all.last = max(all.last, v.Last.Index, v.lastAccepted())
		sure = min(sure, v.Last.Index)
	}
	if sure > before {
		all.first = sure - before + 1
	}
	if all.last >= uint64(limit) {
		all.first = max(all.first, all.last-uint64(limit)+1)
	}
	return all
}

// tellLogs shows the ends of the logs side by side, as Figures 6 to 8 do: the term of each entry.
// It shows no more than the listed end of the longest log reaches back, and so of every other log
// too, whose end is no later. Columns for which there is no room go on below.
func (s *State) tellLogs(p *sheet) {
	width := s.cellWidth()
	perLine := func(columns int) int { return max(1, (columns-labelWidth)/(width+1)) }
	all := s.span(min(entriesMax, perLine(max(p.width, sheetWidth))))
	if all.last == 0 {
		return
	}
	p.line("")
	head := ""
	for i := range all.last - all.first + 1 {
		head += fmt.Sprintf("%*s  ", width-1, decimal(all.first+i))
	}
	rows := s.logRows(all, width)
	step := perLine(p.width) * (width + 1)
	for at := 0; at < len(head); at += step {
		title := "logs"
		if at > 0 {
			title = ""
		}
		p.line(fmt.Sprintf("%-*s%s", labelWidth, title, part(head, at, step)))
		for _, row := range rows {
			label := row.label()
			p.line(fmt.Sprintf("  %-*s%s", labelWidth-2, label, part(row.cells, at, step)))
		}
	}
	own := s.words()
	legend := fmt.Sprintf(own.TermOf, own.Term, own.Entry) +
		"; | follows the last one known to be " + own.Committed + "; (n) not on disk"
	if slices.ContainsFunc(rows, func(r logRow) bool { return strings.Contains(r.cells, "s") }) {
		legend += "; s in a snapshot"
	}
	if slices.ContainsFunc(rows, func(r logRow) bool { return strings.Contains(r.cells, "?") }) {
		legend += "; n? accepted in ballot n, and not known to be chosen"
	}
	p.words("  ", "("+legend+")")
}

// part returns so much of a text, or what there is of it.
func part(text string, at, length int) string {
	at = min(at, len(text))
	return text[at:min(at+length, len(text))]
}

// labelWidth is the width of the first column of the logs.
const labelWidth = 8

func (s *State) cellWidth() int {
	widest := 1
	for i := range s.Servers {
		v := &s.Servers[i]
		last := max(v.Last.Index, v.lastAccepted())
		widest = max(widest, len(decimal(last))-1, len(decimal(v.Term)))
	}
	return widest + 2
}

// logRow is the end of a log, and the servers that have it.
type logRow struct {
	servers names
	cells   string
}

func (r *logRow) label() string {
	text := joined(r.servers)
	if len(text) > labelWidth-3 {
		return fmt.Sprintf("%s +%d", r.servers.list()[0], r.servers.len()-1)
	}
	return text
}

// crowdMin is how many servers there must be for servers with the same log to share a row.
const crowdMin = 10

func (s *State) logRows(all span, width int) (rows []logRow) {
	present := s.present()
	for _, v := range present {
		cells := v.cells(all, width)
		row := among(&rows, logRow{cells: cells}, func(r logRow) bool {
			return len(present) >= crowdMin && r.cells == cells
		})
		row.servers = row.servers.with(v.Name)
	}
	return rows
}

func (v *Server) cells(all span, width int) string {
	if end := max(v.Last.Index, v.lastAccepted()); 0 < end && end < all.first {
		return "..." // it ends before
	}
	var b strings.Builder
	replaced := v.Last.Index - min(v.Last.Index, uint64(len(v.Log)))
	for i := all.first; all.first <= i && i <= replaced; i++ { // none follows the highest
		fmt.Fprintf(&b, "%*s%s", width, " s ", v.after(i))
	}
	for _, e := range v.Log {
		if e.Index < all.first {
			continue
		}
		cell := " " + decimal(e.Term) + " "
		if !v.keeps(e.Index) {
			cell = "(" + decimal(e.Term) + ")"
		}
		fmt.Fprintf(&b, "%*s%s", width, cell, v.after(e.Index))
	}
	b.WriteString(v.acceptedCells(max(all.first, v.Last.Index+1), width))
	return b.String()
}

// after returns the sign after the cell of an entry: a line after the last committed one.
func (v *Server) after(index uint64) string {
	if index == v.Commit {
		return "|"
	}
	return " "
}

func (v *Server) keeps(index uint64) bool { return index <= v.Disk.Kept }

// tellEntries lists the entries that some server does not know to be committed, and the disks that
// have each.
func (s *State) tellEntries(p *sheet) {
	const most = 10
	if len(s.Uncertain) == 0 {
		return
	}
	p.line("")
	p.line(fmt.Sprintf("%s that some servers do not know to be %s",
		s.words().Entries, s.words().Committed))
	rows := [][]string{}
	told := min(len(s.Uncertain), most) // the first: a server that is behind needs them first
	for _, e := range s.Uncertain[:told] {
		where := "on " + cmp.Or(joined(e.Durable), "no disk")
		if e.Volatile != 0 {
			where += ", not yet synced on " + joined(e.Volatile)
		}
		if s.acceptors {
			where = e.whereText()
		}
		what := vocabulary.Plain(cmp.Or(e.Command, e.Kind))
		if e.Kind == raft.Configuration.String() {
			what = e.Command // in the words of tellConfigurations, and no user's
		}
		rows = append(rows, []string{fmt.Sprintf("  %d/%d", e.Index, e.Term), what, where})
	}
	p.table("l", rows)
	if more := len(s.Uncertain) - told + s.UncertainOmitted; more > 0 {
		p.line(fmt.Sprintf("  and %d more", more))
	}
}
