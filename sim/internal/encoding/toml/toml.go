// Package toml reads TOML files by a schema, and writes them again. A mistake names the line and
// the column, what is wrong there, what would be right, and what was perhaps meant.
//
// Start reading at [Field] and [Kind], of which a schema consists, and at [Reader]:
//
//	field.go       keys and tables, and where their values go
//	kind.go        kinds of values: numbers, strings, one of a few words
//	reader.go      a file that is read by a schema, and what is wrong in it
//	span.go        "A..B", which is short for {min = A, max = B}
//	assignment.go  values that are set besides the file
//	writer.go      a file that says everything, and where each value came from
//	document.go    the values of a file, with their places
//	syntax.go      where a file is no TOML, and what was meant there
//	mistake.go     mistakes in words
//	jsonschema.go  the schema for editors; reference.go for people
package toml
