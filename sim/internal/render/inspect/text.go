package inspect

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// WriteText writes the state as ASCII text: a table of the servers, a table of the ends of their
// logs, notes on individual servers, the messages in flight, the clients, and the active faults.
//
// Lines are at most width columns wide. A width of 0 means 100, and the minimum is 48. Longer lines
// wrap, so a narrow width loses no information.
func (s *State) WriteText(w io.Writer, width int) error {
	p := newPrinter(width)
	s.writeHeader(&p)
	if s.Level != "" {
		s.writeBlackBoxes(&p)
	} else {
		s.writeServers(&p)
		s.writeConfigurations(&p)
		s.writeLogs(&p)
		s.writeEntries(&p)
		s.writeLeaders(&p)
	}
	sections := map[string]func(*printer){
		"notes": s.writeNotes, "timers": s.writeTimers, "stores": s.writeStores,
		"messages": s.writeMessages, "clients": s.writeClients, "faults": s.writeFaults,
	}
	for _, name := range s.vocab().Layout.Sections {
		sections[name](&p)
	}
	s.writeGoroutines(&p)
	_, err := io.WriteString(w, p.text.String())
	return err
}

func (s *State) writeGoroutines(p *printer) {
	if s.Goroutines == "" {
		return
	}
	const indent = 8 // deeper than any line of a stack
	for line := range strings.Lines("\ngoroutines\n\n" + s.Goroutines) {
		p.line(p.fill(strings.TrimSuffix(line, "\n"), indent))
	}
}

func (s *State) writeHeader(p *printer) {
	p.wrap("", fmt.Sprintf("%s, seed %s: after event %d, at %s",
		vocabulary.Clip(s.Scenario), s.Seed, s.Event, formatTime(s.TimeNS)))
	if s.Healed != 0 {
		p.wrap("", "healed for the rest of the run: "+s.Healed.String())
	}
	if s.Ending != "" {
		p.wrap("", "the run has ended: "+endingText(s.Ending))
	}
	if v := s.Violation; v != nil {
		category := vocabulary.CategoryOf(v.Check, cmp.Or(v.Category, v.Kind), v.Section)
		category = strings.ReplaceAll(category, "§", "section ") // the text is ASCII
		p.wrap("violation: ", fmt.Sprintf("%s (%s) at %s, event %d: %s",
			v.Check, category, formatTime(v.TimeNS), v.Event, v.Message))
	}
}

// endingText returns the display text for the stored name of an ending. An unknown name is returned
// unchanged.
func endingText(name string) string {
	for e := record.Ending(1); e != 0; e++ {
		if e.String() == name {
			return vocabulary.Ending(e)
		}
	}
	return name
}

// formatTime formats a time in nanoseconds the way timelines do.
func formatTime(ns int64) string { return vtime.Time(ns).String() }

func (s *State) writeServers(p *printer) {
	vocab := s.vocab()
	rows := [][]string{{"servers", "state", "role", vocab.Term, vocab.Vote, "leader", "last",
		vocab.Commit, "applied", "durable"}}
	for _, v := range s.present() {
		commit := decimal(v.Commit)
		applied := decimal(v.Applied)
		if v.Role == "" {
			commit, applied = "-", "-"
		}
		rows = append(rows, []string{
			"  " + v.Name.String(), v.State, cmp.Or(vocab.DisplayName(v.Role), "-"),
			decimal(v.Term),
			cmp.Or(v.Vote, "-"),
			cmp.Or(v.Leader, "-"), v.Last.String(), commit, applied, v.durableText(vocab),
		})
	}
	p.line("")
	p.records("lllrllrrrr", rows)
	if removed := s.removed(); removed != 0 {
		p.wrap("  ", "removed: "+joined(removed))
	}
}

// present returns the servers that have not been removed from the cluster.
func (s *State) present() (servers []*Server) {
	for i := range s.Servers {
		if v := &s.Servers[i]; v.State != stateGone {
			servers = append(servers, v)
		}
	}
	return servers
}

// removed returns the servers that have been removed from the cluster.
func (s *State) removed() (servers names) {
	for i := range s.Servers {
		if v := &s.Servers[i]; v.State == stateGone {
			servers = servers.with(v.Name)
		}
	}
	return servers
}

// durableText formats the last durable entry. It adds a note if the current term or vote is not
// durable yet.
func (v *Server) durableText(vocab *vocabulary.Vocabulary) string {
	text := v.Disk.Last.String()
	switch {
	case v.Disk.Term != v.Term:
		return text + vocab.Sprintf(", %v", raft.Term(v.Disk.Term))
	case v.Disk.Vote != v.Vote:
		return text + ", no " + vocab.Vote
	default:
		return text
	}
}

// writeLeaders writes the replication progress of each leader, including leaders that do not know
// yet that they were deposed.
func (s *State) writeLeaders(p *printer) {
	for i := range s.Servers {
		v := &s.Servers[i]
		if len(v.Peers) == 0 {
			continue
		}
		p.line("")
		lease := ""
		if v.Lease {
			lease = ", and holds a lease"
		}
		p.wrap("", s.vocab().Sprintf(
			"%s is the leader of %v, elected by %s%s; replication progress:",
			v.Name, raft.Term(v.Term), joined(v.Votes), lease))
		for peers := range slices.Chunk(v.Peers, v.peersPerRow(p.width)) {
			writePeers(p, peers)
		}
		p.wrap("  ", "(in flight: unacknowledged requests that carry entries; - means probing)")
	}
}

// peersPerRow returns the number of peer columns that fit in width next to the row labels.
func (v *Server) peersPerRow(width int) int {
	const peersMax = 12
	widest := 0
	for _, peer := range v.Peers {
		number := max(peer.Next, peer.Match, uint64(peer.InFlight))
		widest = max(widest, len(peer.Name), len(decimal(number)))
	}
	return max(1, min(peersMax, (width-len("  match"))/(2+widest)))
}

// inFlight formats the number of unacknowledged requests, or returns "-" if the leader is probing.
func (p *Peer) inFlight() string {
	if !p.Replicating {
		return "-"
	}
	return decimal(uint64(p.InFlight))
}

func writePeers(p *printer, peers []Peer) {
	rows := [][]string{{"  peer"}, {"  next"}, {"  match"}, {"  in flight"}}
	for _, peer := range peers {
		for i, cell := range []string{
			peer.Name, decimal(peer.Next), decimal(peer.Match), peer.inFlight(),
		} {
			rows[i] = append(rows[i], cell)
		}
	}
	p.table("lr", rows)
}

// notesMax is the maximum number of notes printed.
const notesMax = 30

// writeNotes lists unusual conditions of individual servers.
func (s *State) writeNotes(p *printer) {
	var notes []note
	for i := range s.Servers {
		notes = append(notes, s.Servers[i].notes(s.vocab())...)
	}
	if len(notes) == 0 {
		return
	}
	p.line("")
	p.line("notes")
	for _, n := range notes[:min(len(notes), notesMax)] {
		p.wrap("  "+n.server+"  ", n.text)
	}
	p.more(len(notes) - notesMax)
}

// timersMax is the maximum number of timers printed. The earliest timers come first.
const timersMax = 12

func (s *State) writeTimers(p *printer) {
	type timer struct {
		due  int64
		text string
	}
	var timers []timer
	for i := range s.Servers {
		v := &s.Servers[i]
		for _, t := range v.Timers {
			if t.DueNS >= 0 && t.Heeded {
				text := s.nameWithState(v.Name.String()) + " " + t.Name + " " + formatTime(t.DueNS)
				timers = append(timers, timer{t.DueNS, text})
			}
		}
	}
	if len(timers) == 0 {
		return
	}

	slices.SortStableFunc(timers, func(a, b timer) int { return cmp.Compare(a.due, b.due) })
	var parts []string
	for i, t := range timers {
		if i == timersMax {
			parts = append(parts, fmt.Sprintf("%d more", len(timers)-i))
			break
		}
		parts = append(parts, t.text)
	}

	p.line("")
	p.list("timers  ", parts, ", ")
}

// pairsMax is the maximum number of keys printed per store.
const pairsMax = 12

// writeStores writes the contents of the stores. Servers share a line only if their stores are
// equal as recorded in the State, including keys that are not printed.
func (s *State) writeStores(p *printer) {
	stores := s.groups(func(a, b *Server) bool {
		return slices.Equal(a.Store, b.Store) && a.StoreOmitted == b.StoreOmitted
	})
	if len(stores) > 0 {
		writeGroups(p, "state machines", stores, (*Server).storeText)
	}
}

// A serverGroup is a set of running servers that are equal in some respect.
type serverGroup struct {
	first *Server
	names names
}

func (s *State) groups(equal func(a, b *Server) bool) (all []serverGroup) {
	for i := range s.Servers {
		v := &s.Servers[i]
		if v.Role == "" && (s.Level == "" || !v.isUp()) {
			continue
		}
		g := findOrAppend(&all, serverGroup{first: v},
			func(g serverGroup) bool { return equal(g.first, v) })
		g.names = g.names.with(v.Name)
	}
	return all
}

// findOrAppend returns a pointer to the first item of *list that matches. If no item matches, it
// appends fresh and returns a pointer to the new item.
func findOrAppend[T any](list *[]T, fresh T, matches func(T) bool) *T {
	at := slices.IndexFunc(*list, matches)
	if at < 0 {
		at = len(*list)
		*list = append(*list, fresh)
	}
	return &(*list)[at]
}

// writeGroups writes a line for each group. It gets the text by calling common with the group's
// first server.
func writeGroups(p *printer, title string, groups []serverGroup, common func(*Server) string) {
	p.line("")
	p.line(title)
	var rows [][]string
	for _, g := range groups {
		rows = append(rows, []string{"  " + joined(g.names), common(g.first)})
	}
	p.table("l", rows)
}

func (v *Server) storeText() string {
	var parts []string
	for i, pair := range v.Store {
		if i == pairsMax {
			break
		}
		parts = append(parts, vocabulary.Clip(pair.Key)+"="+vocabulary.Clip(pair.Value))
	}
	if more := len(v.Store) + v.StoreOmitted - len(parts); more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	}
	return cmp.Or(strings.Join(parts, " "), "(empty)")
}

// names returns the names of all servers.
func (s *State) names() (all names) {
	for i := range s.Servers {
		all = all.with(s.Servers[i].Name)
	}
	return all
}
