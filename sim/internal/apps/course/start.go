package course

import (
	"fmt"
	"go/format"
	"regexp"
	"strconv"
	"strings"

	files "raftkv/sim/course"
)

// Solution returns the finished Raft in the language of an extension, with its marks; nil if there
// is none.
func Solution(extension string) []byte {
	path := map[string]string{".go": "solution/raft.go", ".c": "solution/c/raft.c"}[extension]
	source, _ := files.Files.ReadFile(path)
	return source
}

// mark is a line of a finished Raft that says to which step something belongs: see teaching.md.
var mark = regexp.MustCompile(`^(\s*)// \[(step|before|end|solution) ?(\d*)\] ?(.*)$`)

// Start returns the program with which a step begins: it has all that earlier steps ask for, and a
// TODO wherever this one does. After the last step it is the finished Raft.
func Start(extension string, step int) ([]byte, error) {
	var b strings.Builder
	depth, hidden := 0, 0 // hidden is the depth from which on lines are left out; 0 if none are
	for line := range strings.Lines(string(Solution(extension))) {
		m := mark.FindStringSubmatch(strings.TrimRight(line, "\r\n"))
		if m == nil {
			if hidden == 0 {
				b.WriteString(line)
			}
			continue
		}
		indent, kind, words := m[1], m[2], m[4]
		number, _ := strconv.Atoi(m[3])
		switch {
		case kind == "end":
			if depth--; depth < hidden {
				hidden = 0
			}
		case kind == "step":
			if depth++; hidden == 0 && number == step && words != "" {
				fmt.Fprintf(&b, "%s// TODO step %d: %s\n", indent, step, words)
			}
			if hidden == 0 && number >= step {
				hidden = depth
			}
		case kind == "before" && hidden == 0 && step <= number:
			b.WriteString(indent + words + "\n")
		}
	}
	if extension == ".go" {
		return format.Source([]byte(b.String()))
	}
	return regexp.MustCompile(`\n{3,}`).ReplaceAll([]byte(b.String()), []byte("\n\n")), nil
}

// function matches the first line of a function in Go or C, and its name.
var function = regexp.MustCompile(`^\w.*?(\w+)\(.*\{\n`)

// hints returns the words of each TODO of a step, for a student who goes on in the same file.
func hints(submission string, step int) (words []string) {
	extension := ".go"
	if submission != Protocol && len(filesOf(submission, ".go")) == 0 {
		extension = ".c" // its names are those of all modules
	}
	program, _ := Start(extension, step)
	within := ""
	for line := range strings.Lines(string(program)) {
		if m := function.FindStringSubmatch(line); m != nil {
			within = "in " + m[1] + ": "
		} else if strings.HasPrefix(line, "}") {
			within = ""
		}
		if _, hint, found := strings.Cut(line, fmt.Sprintf("// TODO step %d: ", step)); found {
			words = append(words, within+strings.TrimSpace(hint))
		}
	}
	return words
}
