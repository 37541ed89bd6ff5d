// Package play generates an interactive HTML page for editing and running a scenario. The page
// embeds the simulator as WebAssembly and reruns the scenario whenever its text changes. It is a
// single self-contained file that works offline.
//
// Package engine implements the operations that the page calls, and package program is the
// WebAssembly entry point. The browser directory contains the scripts that this page adds to those
// of package page; start reading at main.js.
package play

import (
	"embed"
	"html/template"
	"io"
	"io/fs"
	"regexp"
	"strings"

	"raftkv/scenarios"
	"raftkv/sim/internal/apps/viewer/page"
)

//go:embed browser
var browser embed.FS

// A Scenario is the initial state of a page.
type Scenario struct {
	Name string // file name without .toml
	Text string
	Seed uint64
	Bug  string // name of one of the Program's bugs to inject, or ""

	Lesson int // lesson to open instead of the scenario, from 1 to Lessons; 0 for none
}

// Lessons is the number of lessons in lessons.js; see sim/docs/learning/lessons.md.
const Lessons = 6

// lessonTexts returns the built-in scenarios that lessons start from, by name. It removes
// expectations, because a student's edits would break them, and comments, because they reveal the
// solution.
func lessonTexts() map[string]string {
	texts := map[string]string{}
	for _, name := range []string{"split-vote", "lease-drift"} {
		data, _ := scenarios.Read(name)
		text, _, _ := strings.Cut(string(data), "\n[expect]")
		texts[name] = strings.TrimLeft(comments.ReplaceAllString(text, ""), "\n")
	}
	// Like the other lessons about elections, this one runs for 2s without clients.
	texts["split-vote"] = strings.Replace(texts["split-vote"],
		"num_clients = 2", "num_clients = 0\nduration = \"2s\"", 1)
	return texts
}

var comments = regexp.MustCompile(`(?m)^#.*\n`)

// Write writes a page that embeds p and opens with s.
func Write(w io.Writer, s Scenario, p Program) error {
	files, err := fs.Sub(browser, "browser")
	if err != nil {
		return err
	}
	worker, err := fs.ReadFile(files, "worker.js")
	if err != nil {
		return err
	}
	return page.Write(w, page.Parts{
		Files: files, Page: "play.html", Styles: []string{"play.css"},
		Scripts: []string{
			"simulator.js", "verdict.js", "editor.js", "past.js", "values.js", "settings.js",
			"seek.js", "small.js", "bugs.js", "lessons.js", "teacher.js", "acts.js", "menu.js",
			"here.js", "shadow.js", "knife.js", "share.js", "file.js", "seed.js",
			"serverlogs.js", "hands.js", "main.js",
		},
	}, map[string]any{
		"Scenario": s,
		"Worker":   template.HTML(p.Support + string(worker)),
		"Bugs":     p.Bugs,
		"Texts":    lessonTexts(),
		"Program":  template.HTML(encode7Bit(p.Packed)),
	})
}

// encode7Bit encodes data with seven bits per character, which is more compact than base64. It adds
// 128 to characters that an HTML parser would alter, and to the second character of "</" and "<!",
// which are the only markup within a script element.
func encode7Bit(data []byte) string {
	var text strings.Builder
	var previous rune
	write := func(bits int) {
		char := rune(bits & 127)
		isMarkup := previous == '<' && (char == '/' || char == '!')
		if isMarkup || strings.ContainsRune("\x00\n\r", char) {
			char += 128
		}
		text.WriteRune(char)
		previous = char
	}
	bits, nbits := 0, 0 // bits not yet written, and their count
	for _, b := range data {
		bits = bits<<8 | int(b)
		nbits += 8
		for ; nbits >= 7; nbits -= 7 {
			write(bits >> (nbits - 7))
		}
		bits &= 127
	}
	if nbits > 0 {
		write(bits << (7 - nbits))
	}
	return text.String()
}
