//go:build js

package main

import (
	"bufio"
	"errors"
	"io"
	"syscall/js"

	"raftkv/sim/internal/apps/play/engine"
)

// piece is how much of a file is read at a time: each asks another process of the browser.
const piece = 1 << 20

// file is one that the browser has, and that may be larger than the memory.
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
	if f.at += n; n == 0 {
		return 0, io.EOF
	}
	return n, nil
}

// logsIn returns the logs of a page, each with a text that may be a file.
func logsIn(logs js.Value) (all []engine.Log) {
	for i := range logs.Length() {
		one := logs.Index(i)
		blob := js.Global().Get("Blob").New([]any{one.Get("text")})
		text := bufio.NewReaderSize(&file{Value: blob}, piece)
		all = append(all, engine.Log{Name: one.Get("name").String(), Text: text})
	}
	return all
}
