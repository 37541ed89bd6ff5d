package inspect

import (
	"cmp"
	"fmt"

	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/world/server"
)

// File is a file of a black box.
type File struct {
	Name    string `json:"name"`
	Bytes   int    `json:"bytes"`         // its size as the server reads it
	Durable int    `json:"durable_bytes"` // its size as of the last sync
	// the number of writes to the file that a crash may lose
	Unsynced int `json:"unsynced_writes"`
}

// addBlackBox adds the little that is known of a black box.
func (v *Server) addBlackBox(s *server.Server, vocab *vocabulary.Vocabulary) {
	for _, f := range s.Files() {
		v.Files = append(v.Files, File{f.Name, f.Size, f.Durable, f.Unsynced})
	}
	if s.State() == server.Down {
		return
	}
	if vocab.Level.HasRoles() {
		v.Role = s.Role().String()
		v.Term = uint64(s.Term())
	}
	v.Applied = uint64(s.Applied())
	if calls, syncing := s.DelayedCalls(); syncing {
		v.Disk.Blocks = true
		v.Delayed = calls
	}
	v.addStore(s.Store())
}

// isUp reports whether the server has volatile state.
func (v *Server) isUp() bool {
	return v.State != "down" && v.State != stateGone && v.State != stateRuined
}

// filesMax is the maximum number of files printed per server.
const filesMax = 8

// writeBlackBoxes writes a table of the servers and a list of their files.
func (s *State) writeBlackBoxes(p *printer) {
	vocab := s.vocab()
	row := func(first string, cells map[string]string) []string {
		all := []string{first}
		for _, column := range vocab.Layout.Columns {
			all = append(all, cmp.Or(cells[column], "-"))
		}
		return all
	}

	rows := [][]string{row("servers", map[string]string{
		"state": "state", "role": "role", "term": vocab.Term, "applied": "applied",
	})}
	for _, v := range s.present() {
		cells := map[string]string{"state": v.State, "role": vocab.DisplayName(v.Role)}
		if v.isUp() {
			cells["term"] = decimal(v.Term)
			cells["applied"] = decimal(v.Applied)
		}
		rows = append(rows, row("  "+v.Name.String(), cells))
	}

	p.line("")
	p.records(vocab.Layout.Align, rows)
	p.wrap("  ", "("+vocab.Layout.Caption+")")

	p.line("")
	p.line("files")
	for _, v := range s.present() {
		p.list("  "+v.Name.String()+"  ", v.fileTexts(), ", ")
	}
}

func (v *Server) fileTexts() (all []string) {
	if len(v.Files) == 0 {
		return []string{"none"}
	}
	for _, f := range v.Files[:min(len(v.Files), filesMax)] {
		what := vocabulary.FileName(f.Name) + " " + vocabulary.Bytes(f.Bytes)
		if f.Unsynced > 0 {
			what += " (" + text.Count(f.Unsynced, "unsynced write") + ")"
		}
		all = append(all, what)
	}
	if more := len(v.Files) - filesMax; more > 0 {
		all = append(all, fmt.Sprintf("and %d more", more))
	}
	return all
}

// blackBoxSyncText describes the sync that a black box has requested.
func (v *Server) blackBoxSyncText() string {
	what := "has requested a sync" + v.Disk.syncText()
	if v.Delayed > 0 {
		what += ", which delays " + text.Count(v.Delayed, "call")
	}
	return what
}
