package vocabulary

// This file translates the simulator's own panic messages for display. The simulator raises them to
// stop a server whose implementation misuses the simulator's interface. The messages become the
// text of Panicked records, so they are part of the file format. The stored strings below are
// copies of the messages in packages guest, wasm, and world.

import "strings"

// PanicText returns the display text for a panic message.
// A message that the simulator did not write is returned unchanged.
//
// Package wasm surrounds a message with the module's last output, its memory use, and its call
// stack: "OUTPUT; MESSAGE, with ... in use, in CALLS". PanicText translates the message and keeps
// the surrounding parts.
func PanicText(text string) string {
	if display := translate(text, panics); display != text {
		return display
	}

	output, message := "", text
	if i := strings.LastIndex(text, "; "); i >= 0 {
		output = text[:i+2]
		message = text[i+2:]
	}
	message, calls, hasCalls := strings.Cut(message, ", in ")
	var details []string
	if hasCalls {
		details = append(details, "in "+calls)
	}
	if args, ok := scan(message, "%v, with %d of at most %d MB of memory in use"); ok {
		message = args[0]
		details = append(details, "using "+args[1]+" of at most "+args[2]+" MB of memory")
	}

	display := translate(translate(message, misuses), formerMisuses)
	if display == message {
		return text
	}
	if len(details) > 0 {
		display += " (" + strings.Join(details, "; ") + ")"
	}
	return output + display
}

var misuses = []translation{
	// Package wasm.
	{"it does not return: it has sent %d messages",
		"probable infinite loop: the server sent %s messages in one step"},
	{"it does not return: its loops have made a billion turns",
		"probable infinite loop or recursion: the server did a billion units of work in one step"},
	{"it traps: %v", "WebAssembly trap: %s"},
	{"it has ended itself, with exit code %d", "the module exited with code %s"},
	{"it waits in a step, which must return",
		"the server slept or blocked during a step, which must return without waiting"},
	{"its State waits, perhaps for a lock, and must return at once",
		"the server's State method blocked, perhaps on a lock, but must return immediately"},
	{"it cannot be loaded: %v", "cannot instantiate the module: %s"},
	{"the module points to %d bytes at %d, outside its memory of %d",
		"the module passed an out-of-bounds pointer: %s bytes at address %s, in a memory of " +
			"%s bytes"},
	{"the module says %d where at most 255 makes sense",
		"the module passed %s in a field whose maximum value is 255"},
	{"the module points to %d things, more than its memory can have",
		"the module passed an array of %s elements, more than fit in its memory"},

	// Package world.
	{"server: a step before all was carried out that the last one owed",
		"the simulator began a server's step before finishing the actions of its previous step"},
	{"server: %v waits to send a %v, and nothing is written",
		"%s delayed its %s until a disk write completes, but has not written anything"},
	{"disk: an output has the log go on after entry %d, but it ends with %d",
		"the server wrote entries after index %s, but that index is not in its on-disk log " +
			"(last index %s)"},
	{"disk: a sync of nothing, or two at a time",
		"the simulator started an fsync with no pending writes, or during another fsync"},
}
