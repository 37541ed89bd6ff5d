// Package gob replaces encoding/gob in the labgob package of a lab solution. It writes the same
// bytes, but describes each type only once per process instead of once per Encoder. A solution
// creates an Encoder for every message and every save, so the descriptions would dominate its cost.
//
// The package is not safe for parallel use. A module has only one thread.
package gob

import (
	"bytes"
	"encoding/gob"
	"io"
	"reflect"
	"slices"
)

// These types are unchanged.
type (
	Decoder    = gob.Decoder
	GobEncoder = gob.GobEncoder
	GobDecoder = gob.GobDecoder
)

// NewDecoder calls [gob.NewDecoder].
func NewDecoder(r io.Reader) *Decoder { return gob.NewDecoder(r) }

// Register calls [gob.Register].
func Register(value any) { gob.Register(value) }

// RegisterName calls [gob.RegisterName].
func RegisterName(name string, value any) { gob.RegisterName(name, value) }

// An Encoder is like a [gob.Encoder].
type Encoder struct {
	w       io.Writer
	sent    []int           // IDs of the types that the stream has described
	earlier []reflect.Value // the values that were encoded without plain
	plain   *gob.Encoder    // takes over at the first value that a codec cannot encode
}

// NewEncoder returns an encoder that writes to w.
func NewEncoder(w io.Writer) *Encoder { return &Encoder{w: w} }

// Encode is like [gob.Encoder.Encode].
func (e *Encoder) Encode(value any) error { return e.EncodeValue(reflect.ValueOf(value)) }

// EncodeValue is like [gob.Encoder.EncodeValue].
func (e *Encoder) EncodeValue(value reflect.Value) error {
	if e.plain == nil && value.IsValid() {
		c := codecOf(value.Type())
		if data, ok := c.encode(nil, value); ok {
			e.earlier = append(e.earlier, value)
			return e.write(c, data)
		}
	}
	if e.plain == nil {
		// Encode the earlier values again, so that the encoder does not repeat their types.
		out := &struct{ io.Writer }{io.Discard}
		e.plain = gob.NewEncoder(out)
		for _, v := range e.earlier {
			e.plain.EncodeValue(v)
		}
		out.Writer = e.w
	}
	return e.plain.EncodeValue(value)
}

// write writes the descriptions of c's types that the stream lacks, and then the value in data.
func (e *Encoder) write(c *codec, data []byte) error {
	for _, t := range c.types {
		if !slices.Contains(e.sent, t.id) {
			e.sent = append(e.sent, t.id)
			if _, err := e.w.Write(t.data); err != nil {
				return err
			}
		}
	}
	_, err := e.w.Write(data)
	return err
}

// A codec is a gob stream that carries all values of one type.
type codec struct {
	types   []description
	encoder *gob.Encoder // nil once a value has needed more than types
	out     bytes.Buffer
	used    bool // types is complete
	busy    bool // encoder is running

	number  int // position in prepared, or 0
	decoder *gob.Decoder
	in      bytes.Reader
}

// A description is the gob message that defines a type.
type description struct {
	id   int
	data []byte
}

var codecs = map[reflect.Type]*codec{}

func codecOf(t reflect.Type) *codec {
	c := codecs[t]
	if c == nil {
		c = new(codec)
		c.encoder = gob.NewEncoder(&c.out)
		codecs[t] = c
	}
	return c
}

// encode appends the message for a value to data. It reports false if gob rejects the value, or if
// the value needs descriptions beyond those of its static type. That happens if an interface holds
// a composite type.
func (c *codec) encode(data []byte, value reflect.Value) (_ []byte, ok bool) {
	if c.encoder == nil || c.busy || !isStatic(value, 0) {
		return data, false
	}
	c.out.Reset()
	c.busy = true
	err := c.encoder.EncodeValue(value)
	c.busy = false
	for rest := c.out.Bytes(); err == nil && len(rest) > 0; {
		size, n := readUint(rest)
		id, _ := readUint(rest[n:])
		message := rest[:n+size]
		rest = rest[n+size:]
		if isType := id&1 == 1; isType && !c.used {
			c.types = append(c.types, description{id, bytes.Clone(message)})
		} else if !isType && len(rest) == 0 {
			c.used = true
			return append(data, message...), true
		} else {
			break
		}
	}
	c.encoder = nil
	return data, false
}

// readUint reads an unsigned integer in gob's format, and returns it with its length.
func readUint(data []byte) (value, length int) {
	if data[0] < 0x80 {
		return int(data[0]), 1
	}
	length = 1 + 256 - int(data[0])
	for _, b := range data[1:length] {
		value = value<<8 | int(b)
	}
	return value, length
}
