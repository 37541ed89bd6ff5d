package page

import (
	"embed"
	"html/template"
	"io"
	"io/fs"
	"strings"
)

//go:embed browser
var browser embed.FS

// Parts lists the files that are specific to one kind of page.
type Parts struct {
	Files   fs.FS
	Page    string   // template; {{style}}, {{views}}, and {{script}} insert the other files
	Styles  []string // included after page.css
	Scripts []string // included in order after the shared scripts
}

// shared lists the files that all pages include: the style sheet, the markup of the views, and the
// scripts in load order.
var shared = Parts{
	Files: browserDir{}, Page: "views.html", Styles: []string{"page.css"},
	Scripts: []string{
		"servers.js", "disks.js", "run.js", "timers.js", "timeline.js", "attempts.js", "links.js",
		"columns.js", "cluster.js", "progress.js", "search.js", "events.js", "history.js",
		"blackbox.js", "whole.js", "controls.js", "cursor.js",
	},
}

// runParts lists the files of the HTML report of a run.
var runParts = Parts{Files: browserDir{}, Page: "page.html", Scripts: []string{"main.js"}}

// browserDir is the embedded directory named browser. Unlike [fs.Sub], it needs no initialization,
// so the linker omits the files from a binary that writes no pages, such as that of sim play.
type browserDir struct{}

// Open implements [fs.FS].
func (browserDir) Open(name string) (fs.File, error) { return browser.Open("browser/" + name) }

// Write writes a page to w. It combines the files that all pages share with the files in p, and
// executes p's template with content as the data.
func Write(w io.Writer, p Parts, content any) error {
	parts := template.FuncMap{
		"views": func() template.HTML { return template.HTML(join(shared.Files, shared.Page)) },
		"style": func() template.CSS {
			return template.CSS(join(shared.Files, shared.Styles...) + join(p.Files, p.Styles...))
		},
		"script": func() template.JS {
			const strict = "\"use strict\";\n"
			return template.JS(strict + join(shared.Files, shared.Scripts...) +
				join(p.Files, p.Scripts...))
		},
	}
	page, err := template.New("page").Funcs(parts).Parse(join(p.Files, p.Page))
	if err != nil {
		return err
	}
	return page.Execute(w, content)
}

// join returns the concatenated contents of the named embedded files.
func join(from fs.FS, names ...string) string {
	var all strings.Builder
	for _, name := range names {
		text, err := fs.ReadFile(from, name)
		if err != nil {
			panic("page: " + err.Error())
		}
		all.Write(text)
	}
	return all.String()
}
