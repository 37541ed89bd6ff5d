package course

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	files "raftkv/sim/course"
)

// Solution returns the reference solution for a file extension, including its step markers, or nil
// if there is none.
func Solution(extension string) []byte {
	path := map[string]string{".go": "solution/raft.go", ".c": "solution/c/raft.c"}[extension]
	source, _ := files.Files.ReadFile(path)
	return source
}

// stepMarker matches a comment in the solution that assigns code to a step; see
// sim/docs/learning/course.md.
var stepMarker = regexp.MustCompile(`^(\s*)// \[(step|before|end|solution) ?(\d*)\] ?(.*)$`)

// Start returns the starter code for a step. The code contains the solution of the earlier steps
// and a TODO for each part of this step. For a step beyond the last, Start returns the complete
// solution.
//
// Go code is in gofmt's format, which a test verifies. Start does not call go/format, because that
// package and its dependencies take more than two CPU seconds to compile.
func Start(extension string, step int) []byte {
	program, _ := expand(Solution(extension), step)
	if extension == ".go" {
		program = todoAfterLastCase.ReplaceAllString(program, "$1\t$2")
	}
	return regexp.MustCompile(`\n{3,}`).ReplaceAll([]byte(program), []byte("\n\n"))
}

// todoAfterLastCase matches a TODO that replaces the last cases of a switch statement, and the
// statement before it. Gofmt indents such a comment like the statement.
var todoAfterLastCase = regexp.MustCompile(`(?m)^(\t\t.*\n)(\t// TODO.*\n\t})`)

// A todo is a part of a step that the student has to write.
type todo struct {
	function string // the enclosing function, or "" at the top level
	hint     string
}

// funcHeader matches the first line of a Go or C function and captures its name.
var funcHeader = regexp.MustCompile(`^\w.*?(\w+)\(.*\{\r?\n`)

// expand returns the unformatted starter code for a step of a solution, and the TODOs in it.
func expand(solution []byte, step int) (program string, todos []todo) {
	var b strings.Builder
	within := ""
	emit := func(line string) {
		if m := funcHeader.FindStringSubmatch(line); m != nil {
			within = m[1]
		} else if strings.HasPrefix(line, "}") {
			within = ""
		}
		b.WriteString(line)
	}

	depth, hidden := 0, 0 // hidden is the depth at which lines start being omitted, or 0
	for line := range strings.Lines(string(solution)) {
		m := stepMarker.FindStringSubmatch(strings.TrimRight(line, "\r\n"))
		if m == nil {
			if hidden == 0 {
				emit(line)
			}
			continue
		}

		indent := m[1]
		kind := m[2]
		rest := m[4]
		number, _ := strconv.Atoi(m[3])
		switch {
		case kind == "end":
			depth--
			if depth < hidden {
				hidden = 0
			}
		case kind == "step":
			depth++
			if hidden == 0 && number == step && rest != "" {
				fmt.Fprintf(&b, "%s// TODO step %d: %s\n", indent, step, rest)
				todos = append(todos, todo{within, strings.TrimSpace(rest)})
			}
			if hidden == 0 && number >= step {
				hidden = depth
			}
		case kind == "before" && hidden == 0 && step <= number:
			emit(indent + rest + "\n")
		}
	}
	return b.String(), todos
}

// hints describes the TODOs of a step. A student who keeps working in the same file needs them,
// because that file has only the TODOs of an earlier step. A hint names its function only if the
// starter code of step 1 has it, because the student writes and names the others.
func hints(submission string, step int) (lines []string) {
	extension := ".go"
	if submission != Protocol && len(filesOf(submission, ".go")) == 0 {
		extension = ".c" // all modules use the function names of the C solution
	}
	_, todos := expand(Solution(extension), step)
	starter, _ := expand(Solution(extension), 1)
	isGiven := map[string]bool{}
	for line := range strings.Lines(starter) {
		if m := funcHeader.FindStringSubmatch(line); m != nil {
			isGiven[m[1]] = true
		}
	}
	for _, t := range todos {
		if !isGiven[t.function] {
			lines = append(lines, t.hint)
		} else {
			lines = append(lines, fmt.Sprintf("in %s: %s", t.function, t.hint))
		}
	}
	return lines
}
