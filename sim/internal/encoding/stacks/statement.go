package stacks

import (
	"regexp"
	"strings"
)

// helper matches the name of a function that fails on behalf of its callers, such as assert.
var helper = regexp.MustCompile(`(^|\.)((?i:\w*assert|must|panic|fatal)(f|[A-Z_]\w*)?|` +
	`(?i:check|ensure|invariant|require|unreachable)f?)(\[\.\.\.\])?$`)

// PanicPlace names the function of a panic, given its calls from the innermost on. It adds the
// caller of a helper such as assert, which many bugs share.
func PanicPlace(functions []string) string {
	var names []string
	for _, function := range functions {
		name := StableName(function)
		names = append(names, name)
		if !helper.MatchString(name) {
			break
		}
	}
	return strings.Join(names, ", called by ")
}

// The message of a module's panic is one line. It joins the lines that the module printed in its
// last step with "; ", and ends with how the module stopped and in which calls.
var (
	moduleEnding = regexp.MustCompile(`^\S+ panicked: (.*); ` +
		`((?:WebAssembly trap:|the module exited|probable infinite loop).*)`)
	deliberateEnding = regexp.MustCompile(`^(WebAssembly trap: unreachable|the module exited)`)

	// These match the end of the output if the runtime of Rust, Go, or C has stopped the module.
	rustPanic  = regexp.MustCompile(`^.*\bpanicked at (?:\S*/)?(\S+):\d+:(\d+):; (.*)`)
	goPanic    = regexp.MustCompile(`^.*\bpanic: (.*?); ; goroutine [^;]*(.*)`)
	cAssertion = regexp.MustCompile(`^(.*?)(?:; )?(Assertion failed: (.*) \(.*: (.*): \d+\))$`)

	goFrame = regexp.MustCompile(`; (\S+)\([^;]*\); \\t([^;]*):\d+`)
)

// FailingStatement returns the part of the message of a module's panic that comes from the failing
// statement, without what the module printed earlier. If the output locates the statement, place
// does so in a form that survives an unrelated edit. Other messages are returned unchanged.
func FailingStatement(message string) (text, place string) {
	m := moduleEnding.FindStringSubmatch(message)
	if m == nil {
		return message, ""
	}
	text = m[1]
	ending := m[2]
	if deliberateEnding.MatchString(ending) {
		text, place = lastWords(text, ending)
	} else {
		text = ending
	}
	return "panicked: " + text, place
}

// lastWords implements FailingStatement for a module that has stopped itself.
func lastWords(output, ending string) (text, place string) {
	if m := rustPanic.FindStringSubmatch(output); m != nil {
		return m[3], m[1] + " at column " + m[2] // Rust names no function, and lines move
	}
	if m := goPanic.FindStringSubmatch(output); m != nil {
		return m[1], PanicPlace(goFunctions(m[2]))
	}
	if strings.Contains(output, "goroutine ") { // the last line is part of a traceback
		return output + "; " + ending, ""
	}
	if m := cAssertion.FindStringSubmatch(output); m != nil {
		earlier := m[1]
		assertion := m[2]
		condition := m[3]
		function := m[4]
		if condition != "0" && condition != "false" && !helper.MatchString(function) {
			return assertion, ""
		}
		output = earlier
		ending = assertion + "; " + ending
	}
	// Several bugs may end in one abort() or assert(0). Only the last line and the calls differ.
	lines := strings.Split(output, "; ")
	return strings.TrimPrefix(lines[len(lines)-1]+"; "+ending, "; "), ""
}

// goFunctions returns the calls of a traceback that are not in the standard library.
func goFunctions(traceback string) (functions []string) {
	for _, m := range goFrame.FindAllStringSubmatch(traceback, -1) {
		function := m[1]
		file := m[2]
		if !IsStandard(function, file) {
			functions = append(functions, function)
		}
	}
	return functions
}
