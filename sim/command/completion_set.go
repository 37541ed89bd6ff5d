package command

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftkv/sim/scenario"
)

// A keySchema is the subset of a scenario key's JSON Schema that is needed to complete -set.
type keySchema struct {
	Type          any // a string or a list of strings
	Description   string
	Properties    map[string]*keySchema
	PropertyNames *keySchema // allowed keys of a table whose values share one schema
	Items         *keySchema
	Enum          []any
	Const         any
	AnyOf         []*keySchema
}

// completeAssignment returns the candidates for a partially typed argument of -set: the next
// component of the key or, after "=", the values that the schema lists.
func completeAssignment(typed string) (found []suggestion) {
	at := new(keySchema)
	if err := json.Unmarshal(scenario.JSONSchema(), at); err != nil {
		panic("sim: invalid scenario schema: " + err.Error())
	}
	key, _, valued := strings.Cut(typed, "=")
	path := strings.Split(key, ".")
	if !valued {
		path = path[:len(path)-1] // the last component is incomplete
	}
	for _, part := range path {
		at = at.member(part)
		if at == nil {
			return nil
		}
	}
	if valued {
		return withPrefix(key+"=", suggestions(at.values()...))
	}
	before := typed[:strings.LastIndex(typed, ".")+1]
	for _, name := range at.keys() {
		key := at.member(name)
		found = append(found, suggestion{before + name + key.separator(), brief(key.Description)})
	}
	return found
}

// keys returns the keys that a table may contain.
func (k *keySchema) keys() []string {
	if k.PropertyNames != nil {
		return formatAll(k.PropertyNames.Enum)
	}
	return slices.Sorted(maps.Keys(k.Properties))
}

// member returns the schema of one path component, such as fault[0], or nil if there is no such
// key.
func (k *keySchema) member(part string) *keySchema {
	name, _, element := strings.Cut(part, "[")
	m := k.Properties[name]
	switch {
	case m == nil && k.PropertyNames != nil:
		return new(keySchema)
	case m != nil && element:
		return m.Items
	}
	return m
}

// separator returns the text that follows the key in an assignment: ".", "[0].", or "=".
func (k *keySchema) separator() string {
	switch {
	case len(k.keys()) > 0:
		return "."
	case k.Items != nil && len(k.Items.Properties) > 0:
		return "[0]."
	}
	return "="
}

// values returns the values that the schema lists.
func (k *keySchema) values() []string {
	all := formatAll(k.Enum)
	if k.Const != nil {
		all = append(all, fmt.Sprint(k.Const))
	}
	if k.Type == "boolean" {
		all = append(all, "false", "true")
	}
	for _, one := range k.AnyOf {
		all = append(all, one.values()...)
	}
	if k.Items != nil {
		for _, one := range k.Items.values() {
			all = append(all, `["`+one+`"]`)
		}
	}
	return all
}

func formatAll(values []any) (all []string) {
	for _, v := range values {
		all = append(all, fmt.Sprint(v))
	}
	return all
}
