// Package toml decodes and encodes TOML files according to a schema. Its errors give the line and
// column, the problem, the allowed values, and a suggested correction.
//
// A schema is built from [Field] and [ValueKind] values, and a [Reader] applies it. The files are:
//
//	field.go       keys and tables, and their mapping to Go values
//	kind.go        value types: numbers, strings, and enumerations
//	reader.go      decoding and error collection
//	range.go       "A..B" as shorthand for {min = A, max = B}
//	assignment.go  overrides from flags and environment variables
//	merge.go       edits that keep a file's comments and layout
//	writer.go      encoding, with the origin of each value
//	document.go    the syntax tree, with positions
//	syntax.go      syntax errors and recovery
//	errors.go      error types and formatting
//	jsonschema.go  JSON Schema for editors
//	reference.go   plain-text documentation of a schema
package toml
