//go:build wasip1

package mitlab

import (
	"fmt"
	"reflect"
	"strings"

	"raftkv/sim/guest/wasm/internal/mitlab/gob"
)

// Limits on the description of a message.
const (
	elementsMax = 4
	depthMax    = 6
)

// describeMessage returns the fields of a request or a reply, or "" if its type is unknown.
func describeMessage(name string, data []byte) string {
	method := string(data[headerSize:][:data[idSize]])
	value := data[headerSize+int(data[idSize]):]
	parameter := 1
	if method == "" {
		method = strings.TrimSuffix(name, replySuffix)
		parameter = 2
	}
	if lab.Raft == nil || len(value) == 0 {
		return ""
	}
	m, ok := reflect.TypeOf(lab.Raft).MethodByName(method)
	if !ok || !isHandler(m.Type) {
		return ""
	}
	decoded := reflect.New(indirect(m.Type.In(parameter)))
	if gob.DecodeMessage(value, decoded) != nil {
		return ""
	}
	return format(decoded.Elem(), 0)
}

// format is like the verb %+v, but shortens data, commands, and long lists. It omits the names of
// the fields of list elements.
func format(v reflect.Value, depth int) string {
	switch kind := v.Kind(); {
	case depth > depthMax:
		return "..."
	case !v.IsValid():
		return "nil"
	case kind == reflect.Pointer || kind == reflect.Interface:
		return format(v.Elem(), depth+1)
	case kind == reflect.Struct:
		var fields []string
		for i := range v.NumField() {
			name := v.Type().Field(i).Name + ":"
			if depth > 1 {
				name = ""
			}
			fields = append(fields, name+format(v.Field(i), depth+1))
		}
		return "{" + strings.Join(fields, " ") + "}"
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		return fmt.Sprintf("(%d bytes)", v.Len())
	case kind == reflect.Slice:
		return formatList(v, depth)
	case kind == reflect.String && strings.HasPrefix(v.String(), "#"):
		number, _, _ := strings.Cut(v.String(), " ")
		return number
	}
	return fmt.Sprint(v)
}

func formatList(v reflect.Value, depth int) string {
	element := func(i int) string { return format(v.Index(i), depth+1) }
	if n := v.Len(); n > elementsMax {
		return fmt.Sprintf("[%s (%d more) %s]", element(0), n-2, element(n-1))
	}
	var elements []string
	for i := range v.Len() {
		elements = append(elements, element(i))
	}
	return "[" + strings.Join(elements, " ") + "]"
}
