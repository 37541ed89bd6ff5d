package scenario

import (
	"encoding/json"

	"raftkv/sim/internal/encoding/toml"
)

// JSONSchema returns what editors need to know of scenario files: every key with its type, its
// default and what it says. What a file says of keys together, it does not tell.
func JSONSchema() []byte {
	top := toml.FormOf(schema).JSONSchema()
	top["$schema"] = "https://json-schema.org/draft/2020-12/schema"
	top["title"] = "raftkv scenario"
	top["$defs"] = toml.JSONSchema{"distribution": distributionSchema()}
	text, err := json.MarshalIndent(top, "", "  ")
	if err != nil {
		panic("scenario: " + err.Error())
	}
	return append(text, '\n')
}

// distributionSchema is a duration, a range, or any shape of distribution.
func distributionSchema() toml.JSONSchema {
	shapes := []toml.JSONSchema{anySpan.Schema, uniform.JSONSchema()}
	for _, d := range distributions {
		s := d.JSONSchema()
		s["description"] = d.about
		shapes = append(shapes, s)
	}
	return toml.JSONSchema{"anyOf": shapes}
}
