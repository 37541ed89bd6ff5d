// Package formats holds the text of "sim help formats", which describes every field in sim's files
// and JSON output.
//
// A field is described once, by the comment next to its declaration. The tests of this package
// generate reference.txt from those comments and from the template formats.txt. In the template, a
// line such as {lab.jsonResult} is replaced by the table for that type. After changing a comment or
// the template, run:
//
//	go test ./sim/internal/encoding/formats -update
package formats

import "embed"

//go:embed reference.txt
var files embed.FS

// Reference returns the description of all formats.
func Reference() string {
	text, _ := files.ReadFile("reference.txt") // cannot fail: the file is embedded
	return string(text)
}
