package inspect

import "strings"

// LogsLines returns the lines of the log table at the given width.
func LogsLines(s *State, width int) []string { return sectionLines(s.writeLogs, width) }

// EntriesLines returns the lines that list the [Uncertain] entries at the given width.
func EntriesLines(s *State, width int) []string { return sectionLines(s.writeEntries, width) }

// sectionLines returns the lines of one section, starting with its heading, or nil if it is empty.
func sectionLines(write func(*printer), width int) []string {
	p := newPrinter(width)
	write(&p)
	text := strings.Trim(p.text.String(), "\n")
	if text == "" {
		return nil
	}
	return strings.Split(text, "\n")
}
