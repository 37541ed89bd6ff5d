package command

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftkv/sim/scenario"
)

// keySchema is the schema of a key of scenarios, as far as it helps to type -set.
type keySchema struct {
	Type          any // a string, or a list of them
	Description   string
	Properties    map[string]*keySchema
	PropertyNames *keySchema // which keys a table can have that all mean the same
	Items         *keySchema
	Enum          []any
	Const         any
	AnyOf         []*keySchema
}

// assignments returns how a typed -set can go on: with the next part of the key, or with a value if
// the schema lists them.
func assignments(typed string) (found []suggestion) {
	at := new(keySchema)
	if err := json.Unmarshal(scenario.JSONSchema(), at); err != nil {
		panic("sim: invalid scenario schema: " + err.Error())
	}
	key, _, valued := strings.Cut(typed, "=")
	path := strings.Split(key, ".")
	if !valued {
		path = path[:len(path)-1] // the last part is being typed
	}
	for _, part := range path {
		if at = at.member(part); at == nil {
			return nil
		}
	}
	if valued {
		return after(key+"=", words(at.values()...))
	}
	before := typed[:strings.LastIndex(typed, ".")+1]
	for _, name := range at.keys() {
		key := at.member(name)
		found = append(found, suggestion{before + name + key.ending(), brief(key.Description)})
	}
	return found
}

// keys returns the names of what a table can have.
func (k *keySchema) keys() []string {
	if k.PropertyNames != nil {
		return texts(k.PropertyNames.Enum)
	}
	return slices.Sorted(maps.Keys(k.Properties))
}

// member returns the schema that a part of a path, such as fault[0], leads to; nil if there is no
// such key.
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

// ending returns the sign that follows the key.
func (k *keySchema) ending() string {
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
	all := texts(k.Enum)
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

func texts(values []any) (all []string) {
	for _, v := range values {
		all = append(all, fmt.Sprint(v))
	}
	return all
}
