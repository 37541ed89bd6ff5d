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

// Parts are the files of a page that other pages do not have.
type Parts struct {
	Files   fs.FS
	Page    string   // the template: {{style}}, {{views}} and {{script}} are where they belong
	Styles  []string // after page.css
	Scripts []string // after the shared ones, in their order
}

// shared are the files of all pages: their style, the places for the views, and the program that
// draws them, in the order in which its parts stand there.
var shared = Parts{
	Files: files(), Page: "views.html", Styles: []string{"page.css"},
	Scripts: []string{
		"servers.js", "run.js", "timers.js", "timeline.js", "links.js", "cluster.js", "events.js",
		"controls.js", "cursor.js",
	},
}

// own are the parts of the page of a kept run.
var own = Parts{Files: files(), Page: "page.html", Scripts: []string{"main.js"}}

func files() fs.FS {
	folder, err := fs.Sub(browser, "browser")
	if err != nil {
		panic("page: " + err.Error())
	}
	return folder
}

// Write writes a page that draws a run as all do: the same style, views and program, with parts of
// its own. The content fills the gaps of its template.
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

// join returns the text of files that are part of the program, one after the other.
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
