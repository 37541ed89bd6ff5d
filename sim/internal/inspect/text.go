package inspect

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// WriteText writes the state for people: a table of the servers and one of the ends of their logs,
// then what there is to say of some, what is under way, what the clients wait for, and what is
// wrong on purpose. It is ASCII, and so many columns wide at most: 100 if that is 0, and never less
// than 48. What does not fit goes on in the next line; nothing is told or left out because of it.
func (s *State) WriteText(w io.Writer, width int) error {
	p := sheetOf(width)
	s.tellMoment(&p)
	s.tellServers(&p)
	s.tellConfigurations(&p)
	s.tellLogs(&p)
	s.tellEntries(&p)
	s.tellLeaders(&p)
	s.tellNotes(&p)
	s.tellTimers(&p)
	s.tellStores(&p)
	s.tellMessages(&p)
	s.tellClients(&p)
	s.tellFaults(&p)
	_, err := io.WriteString(w, p.text.String())
	return err
}

func (s *State) tellMoment(p *sheet) {
	p.words("", fmt.Sprintf("%s, seed %s: after event %d, at %s",
		vocabulary.Plain(s.Scenario), s.Seed, s.Event, clock(s.TimeNS)))
	if s.Healed != 0 {
		p.words("", "healed for the rest of the run: "+s.Healed.String())
	}
	if s.Ending != "" {
		p.words("", "the run has ended: "+endingText(s.Ending))
	}
	if v := s.Violation; v != nil {
		p.words("violation: ", fmt.Sprintf("%s (%s) at %s, event %d: %s",
			v.Check, vocabulary.CheckKind(v.Kind), clock(v.TimeNS), v.Event, v.Message))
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

// clock returns an instant as stories tell it.
func clock(ns int64) string { return vtime.Time(ns).String() }

func (s *State) tellServers(p *sheet) {
	own := s.words()
	rows := [][]string{{"servers", "state", "role", own.Term, own.Vote, "leader", "last",
		own.Commit, "applied", "durable"}}
	for _, v := range s.present() {
		commit, applied := decimal(v.Commit), decimal(v.Applied)
		if v.Role == "" {
			commit, applied = "-", "-"
		}
		rows = append(rows, []string{
			"  " + v.Name.String(), v.State, cmp.Or(own.Own(v.Role), "-"), decimal(v.Term),
			cmp.Or(v.Vote, "-"),
			cmp.Or(v.Leader, "-"), v.Last.String(), commit, applied, v.durable(own),
		})
	}
	p.line("")
	p.records("lllrllrrrr", rows)
	if absent := s.absent(); absent != 0 {
		p.words("  ", "removed: "+joined(absent))
	}
}

// present returns the servers that are not gone for good.
func (s *State) present() (servers []*Server) {
	for i := range s.Servers {
		if v := &s.Servers[i]; v.State != gone {
			servers = append(servers, v)
		}
	}
	return servers
}

// absent returns the names of the others.
func (s *State) absent() (absent names) {
	for i := range s.Servers {
		if v := &s.Servers[i]; v.State == gone {
			absent = absent.with(v.Name)
		}
	}
	return absent
}

// durable tells how much of a server's state its disk holds.
func (v *Server) durable(own *vocabulary.Vocabulary) string {
	switch text := v.Disk.Last.String(); {
	case v.Disk.Term != v.Term:
		return text + own.Say(", %v", raft.Term(v.Disk.Term))
	case v.Disk.Vote != v.Vote:
		return text + ", no " + own.Vote
	default:
		return text
	}
}

// tellLeaders shows how each leader sees the other servers. Leaders that are deposed and do not
// know it are among them.
func (s *State) tellLeaders(p *sheet) {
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
		p.words("", s.words().Say("%s is the leader of %v, elected by %s%s; replication progress:",
			v.Name, raft.Term(v.Term), joined(v.Votes), lease))
		for peers := range slices.Chunk(v.Peers, v.peersPerRow(p.width)) {
			tellPeers(p, peers)
		}
		p.words("  ", "(in flight: unacknowledged requests that carry entries; - means probing)")
	}
}

// peersPerRow returns how many peers have room side by side, beside what the rows are called.
func (v *Server) peersPerRow(width int) int {
	const most = 12
	widest := 0
	for _, peer := range v.Peers {
		number := max(peer.Next, peer.Match, uint64(peer.InFlight))
		widest = max(widest, len(peer.Name), len(decimal(number)))
	}
	return max(1, min(most, (width-len("  match"))/(2+widest)))
}

// inFlight returns how many requests are not acknowledged, or that the leader probes.
func (p *Peer) inFlight() string {
	if !p.Replicating {
		return "-"
	}
	return decimal(uint64(p.InFlight))
}

func tellPeers(p *sheet, peers []Peer) {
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

// notesMax is how many notes are told at most.
const notesMax = 30

// tellNotes lists unusual facts about single servers.
func (s *State) tellNotes(p *sheet) {
	var notes []note
	for i := range s.Servers {
		notes = append(notes, s.Servers[i].notes(s.words())...)
	}
	if len(notes) == 0 {
		return
	}
	p.line("")
	p.line("notes")
	for _, n := range notes[:min(len(notes), notesMax)] {
		p.words("  "+n.of+"  ", n.text)
	}
	p.more(len(notes) - notesMax)
}

// timersMax is how many timers are told: those that fire first.
const timersMax = 12

func (s *State) tellTimers(p *sheet) {
	type timer struct {
		due  int64
		text string
	}
	var timers []timer
	for i := range s.Servers {
		v := &s.Servers[i]
		for _, t := range v.Timers {
			if t.DueNS >= 0 && t.Heeded {
				text := s.asked(v.Name.String()) + " " + t.Name + " " + clock(t.DueNS)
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

// pairsMax is how many keys of a store are told.
const pairsMax = 12

// tellStores shows the contents of the stores. Servers share a line if the state lists the same for
// them, also beyond the keys that are shown.
func (s *State) tellStores(p *sheet) {
	stores := s.groups(func(a, b *Server) bool {
		return slices.Equal(a.Store, b.Store) && a.StoreOmitted == b.StoreOmitted
	})
	if len(stores) > 0 {
		tellGroups(p, "state machines", stores, (*Server).storeText)
	}
}

// group is servers that run and are alike in something.
type group struct {
	first *Server
	names names
}

func (s *State) groups(alike func(a, b *Server) bool) (all []group) {
	for i := range s.Servers {
		v := &s.Servers[i]
		if v.Role == "" {
			continue
		}
		g := among(&all, group{first: v}, func(g group) bool { return alike(g.first, v) })
		g.names = g.names.with(v.Name)
	}
	return all
}

// among returns the item of a list that fits or, where none does, a new one at its end.
func among[T any](list *[]T, fresh T, fits func(T) bool) *T {
	at := slices.IndexFunc(*list, fits)
	if at < 0 {
		at = len(*list)
		*list = append(*list, fresh)
	}
	return &(*list)[at]
}

// tellGroups has a line for each group, with what its servers have in common.
func tellGroups(p *sheet, title string, groups []group, common func(*Server) string) {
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
		parts = append(parts, vocabulary.Plain(pair.Key)+"="+vocabulary.Plain(pair.Value))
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
