package gob

import (
	"bytes"
	"encoding/gob"
	"io"
	"reflect"
)

// prepared lists the codecs that all servers share, starting at 1. A message starts with one byte:
// the number of its codec, or 0 if it describes its own types.
var prepared = []*codec{nil}

// Prepare makes messages of type t omit their type descriptions. All servers must prepare the same
// types in the same order. Prepare ignores a type that gob cannot encode.
func Prepare(t reflect.Type) {
	defer func() { recover() }() // a GobEncode method may reject the zero value
	zero := reflect.Zero(t)
	if t.Kind() == reflect.Pointer {
		zero = reflect.New(t.Elem())
	}
	c := codecOf(t)
	data, ok := c.encode(nil, zero)
	if !ok || c.number != 0 || len(prepared) > 255 {
		return
	}
	var stream []byte
	for _, t := range c.types {
		stream = append(stream, t.data...)
	}
	c.in.Reset(append(stream, data...))
	c.decoder = gob.NewDecoder(&c.in)
	if c.decoder.DecodeValue(reflect.New(t)) == nil {
		c.number = len(prepared)
		prepared = append(prepared, c)
	}
}

// AppendMessage appends the encoding of a value to data.
func AppendMessage(data []byte, value reflect.Value) ([]byte, error) {
	if value.IsValid() {
		if c := codecs[value.Type()]; c != nil && c.number != 0 {
			if longer, ok := c.encode(append(data, byte(c.number)), value); ok {
				return longer, nil
			}
		}
	}
	out := bytes.NewBuffer(append(data, 0))
	err := gob.NewEncoder(out).EncodeValue(value)
	return out.Bytes(), err
}

// DecodeMessage decodes a result of [AppendMessage] into the value that a pointer refers to. As
// always with gob, it does not overwrite fields that were zero in the encoded value.
func DecodeMessage(data []byte, pointer reflect.Value) error {
	c := prepared[data[0]]
	if c == nil {
		return gob.NewDecoder(bytes.NewReader(data[1:])).DecodeValue(pointer)
	}
	if c.in.Len() > 0 { // another goroutine has yet to read its message
		var stream []io.Reader
		for _, t := range c.types {
			stream = append(stream, bytes.NewReader(t.data))
		}
		stream = append(stream, bytes.NewReader(data[1:]))
		return gob.NewDecoder(io.MultiReader(stream...)).DecodeValue(pointer)
	}
	c.in.Reset(data[1:])
	return c.decoder.DecodeValue(pointer)
}
