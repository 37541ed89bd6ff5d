//go:build js

// Command program is the simulator in a page, as WebAssembly. It gives the thread that loads it
// functions, which take texts and return lists. Lines that belong to an answer come before it.
package main

import (
	"encoding/json"
	"runtime/debug"
	"strconv"
	"syscall/js"

	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/internal/apps/play/engine"
)

func main() {
	debug.SetGCPercent(400) // a page has memory, and waits for each collection
	var e engine.Engine
	var told lines
	serve("run", 3, func(a []string) []any {
		if values := e.Values(a[0], a[1], a[2]); values != "" {
			js.Global().Call("tell", values)
		}
		answer := e.Run(a[0], a[1], a[2], &told)
		told.hand()
		return written(&answer)
	})
	serve("story", 3, func(a []string) []any {
		e.Story(a[0], a[1], a[2], &told)
		told.hand()
		return []any{}
	})
	serve("picture", 4, func(a []string) []any {
		event, _ := strconv.ParseUint(a[3], 10, 64) // 0 is the beginning
		return []any{e.Picture(a[0], a[1], a[2], event)}
	})
	serve("seek", 5, func(a []string) []any {
		count, _ := strconv.Atoi(a[4])
		sought := e.Seek(a[0], a[1], a[2], a[3], count)
		return []any{sought.Seed, sought.Last, float64(sought.Event)}
	})
	serve("shrink", 3, func(a []string) []any {
		return []any{e.Shrink(a[0], a[1], a[2], func(runs int, smallest string) {
			js.Global().Call("tell", runs, smallest)
		})}
	})
	js.Global().Set("read", js.FuncOf(func(_ js.Value, given []js.Value) any {
		answer := e.Read(logsIn(given[0]), &told)
		told.hand()
		return written(&answer)
	}))
	serve("case", 0, func([]string) []any { return written(e.Case()) })
	select {}
}

// written returns an answer as the page reads it.
func written(answer any) []any {
	text, err := json.Marshal(answer)
	if err != nil {
		panic("program: " + err.Error())
	}
	return []any{string(text)}
}

// serve makes a function that takes so many texts one of the thread.
func serve(name string, takes int, answer func([]string) []any) {
	js.Global().Set(name, js.FuncOf(func(_ js.Value, given []js.Value) any {
		texts := make([]string, takes)
		for i := range texts {
			texts[i] = given[i].String()
		}
		return answer(texts)
	}))
}

// lines are handed to the page while a run goes on: it reads them meanwhile, on another thread.
type lines struct{ kept []byte }

// enough is how many bytes are handed over at a time, or few more.
const enough = 1 << 16

func (l *lines) Write(data []byte) (int, error) {
	if l.kept = append(l.kept, data...); len(l.kept) >= enough {
		l.hand()
	}
	return len(data), nil
}

// Reset has the page forget what it was handed for this answer.
func (l *lines) Reset() {
	l.kept = l.kept[:0]
	js.Global().Call("hand", nil)
}

func (l *lines) hand() {
	copied := js.Global().Get("Uint8Array").New(len(l.kept))
	js.CopyBytesToJS(copied, l.kept)
	js.Global().Call("hand", copied)
	l.kept = l.kept[:0]
}
