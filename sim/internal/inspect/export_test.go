package inspect

import "strings"

// LogsLines returns the lines of the table of logs at the given width.
func LogsLines(s *State, width int) []string { return sectionLines(s.tellLogs, width) }

// EntriesLines returns the lines of the list of uncertain entries at the given width.
func EntriesLines(s *State, width int) []string { return sectionLines(s.tellEntries, width) }

// sectionLines returns the lines of one section, starting with its heading, or nil if it is empty.
func sectionLines(write func(*sheet), width int) []string {
	p := sheetOf(width)
	write(&p)
	text := strings.Trim(p.text.String(), "\n")
	if text == "" {
		return nil
	}
	return strings.Split(text, "\n")
}
