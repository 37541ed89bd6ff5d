package course

import (
	"bytes"
	"os"
)

// paged is set for a program that judges itself. It then prints a mark before each exercise and
// each run, so that of all that it prints, the student sees what belongs to the mistake.
const paged = "RAFTKV_COURSE_PAGES"

const (
	newPage  = "\x00\f"
	keptPage = "\x00\v" // what follows is of no interest
)

func markPage(mark string) {
	if os.Getenv(paged) != "" {
		os.Stdout.WriteString(mark)
	}
}

// lastPage returns what a program has printed on the way to its mistake.
func lastPage(printed []byte) []byte {
	printed, _, _ = bytes.Cut(printed, []byte(keptPage))
	if at := bytes.LastIndex(printed, []byte(newPage)); at >= 0 {
		return printed[at+len(newPage):]
	}
	return printed
}
