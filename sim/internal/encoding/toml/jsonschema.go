package toml

import "maps"

// JSONSchema is a schema as JSON Schema 2020-12 writes it.
type JSONSchema map[string]any

// JSONSchema returns the schema of the form's values.
func (f Form) JSONSchema() JSONSchema {
	if f.Members == nil {
		return f.Schema
	}
	properties := JSONSchema{}
	var required []string
	for _, m := range f.Members {
		properties[m.Name] = m.jsonSchema()
		if m.needed {
			required = append(required, m.Name)
		}
	}
	object := ObjectSchema(properties, required...)
	maps.Copy(object, f.Schema)
	if f.Range {
		object["type"], object["pattern"] = []string{"object", "string"}, `.\.\..`
	}
	if f.many {
		return JSONSchema{"type": "array", "items": object}
	}
	return object
}

// WithSchema is a kind of tables of which editors know more than their members.
func WithSchema[V any](more JSONSchema, k Kind[V]) Kind[V] {
	k.Schema = more
	return k
}

// ObjectSchema returns the schema of a table with those members and no others.
func ObjectSchema(properties JSONSchema, required ...string) JSONSchema {
	object := JSONSchema{
		"type": "object", "additionalProperties": false, "properties": properties,
	}
	if len(required) > 0 {
		object["required"] = required
	}
	return object
}

// jsonSchema returns the schema of the member's values, with its description and default.
func (m Member) jsonSchema() JSONSchema {
	s := maps.Clone(m.Form.JSONSchema())
	if m.About != "" {
		s["description"] = m.About
	}
	if m.Preset != "" {
		s["default"] = m.presetNode().plain()
	}
	return s
}

// plain returns the value of a node in the types of JSON.
func (n *Node) plain() any {
	switch n.Shape {
	case Array:
		list := []any{}
		for _, c := range n.Children {
			list = append(list, c.plain())
		}
		return list
	case Table:
		object := map[string]any{}
		for _, c := range n.Children {
			object[c.Key] = c.plain()
		}
		return object
	}
	return n.Value
}
