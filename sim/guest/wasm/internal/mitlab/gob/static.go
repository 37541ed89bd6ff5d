package gob

import "reflect"

// depthMax limits the search of a value, which may be cyclic.
const depthMax = 32

// isStatic reports whether every interface in a value is nil or holds a basic type. Only then does
// the value's static type determine which descriptions it needs. For any other concrete type, gob
// may write a description in the middle of the value, and omits it the next time.
func isStatic(v reflect.Value, depth int) bool {
	if isBasic(v.Type()) {
		return true
	}
	if depth == depthMax {
		return false
	}

	switch v.Kind() {
	case reflect.Interface:
		return v.IsNil() || isBasic(v.Elem().Type())
	case reflect.Pointer:
		return v.IsNil() || isStatic(v.Elem(), depth+1)
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Field(i); f.CanInterface() && !isStatic(f, depth+1) {
				return false
			}
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			if !isStatic(v.Index(i), depth+1) {
				return false
			}
		}
	case reflect.Map:
		for key, element := range v.Seq2() {
			if !isStatic(key, depth+1) || !isStatic(element, depth+1) {
				return false
			}
		}
	}
	return true
}

func isBasic(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Interface, reflect.Pointer, reflect.Struct, reflect.Array, reflect.Map:
		return false
	case reflect.Slice:
		return t.Elem().Kind() == reflect.Uint8
	}
	return true
}
