//go:build js

package main

import (
	"bufio"
	"errors"
	"io"
	"syscall/js"

	"raftkv/sim/internal/learning/play/engine"
)

// chunkSize is the number of bytes read from a file at a time. It is large because each read is a
// call to another browser process.
const chunkSize = 1 << 20

// A file reads a JavaScript Blob, which may be too large to fit in memory.
type file struct {
	js.Value
	at int
}

// Read implements [io.Reader].
func (f *file) Read(p []byte) (int, error) {
	part := js.Global().Call("piece", f.Value, f.at, f.at+len(p))
	if part.IsNull() {
		return 0, errors.New("the file is unreadable or has changed since it was opened")
	}
	n := js.CopyBytesToGo(p, part)
	f.at += n
	if n == 0 {
		return 0, io.EOF
	}
	return n, nil
}

// logsIn converts a JavaScript array of logs. The text of each log is a string or a File.
func logsIn(logs js.Value) (all []engine.Log) {
	for i := range logs.Length() {
		one := logs.Index(i)
		blob := js.Global().Get("Blob").New([]any{one.Get("text")})
		text := bufio.NewReaderSize(&file{Value: blob}, chunkSize)
		all = append(all, engine.Log{Name: one.Get("name").String(), Text: text})
	}
	return all
}
