package command

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/term"

	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// shell is where the command runs: what it reads and writes, the environment, the terminal if there
// is one.
type shell struct {
	stdin          io.Reader
	stdout, stderr io.Writer
	environment    []string // as os.Environ has it

	width  int // columns of the terminal, 0 if stdout is not one
	colour bool
	typed  bool // stdin is a terminal, which shows what somebody types
	paints bool // stderr is a terminal on which a line can be painted over

	// sleeper waits for a while, or until the end comes; nil for real time.
	sleeper func(span time.Duration, end <-chan struct{})

	args    []string
	program string // see name
}

// shellOfProcess is the shell that this process was started in.
func shellOfProcess() *shell {
	// Writing to a closed pipe must return an error instead of killing the program: files are still
	// to be written.
	signal.Ignore(syscall.SIGPIPE)
	sh := &shell{
		stdin: os.Stdin, stdout: os.Stdout, stderr: os.Stderr, environment: os.Environ(),
		program: programName(os.Args),
	}
	sh.typed = term.IsTerminal(int(os.Stdin.Fd()))
	sh.paints = term.IsTerminal(int(os.Stderr.Fd())) && sh.variable("TERM") != "dumb"
	fd := int(os.Stdout.Fd())
	if !term.IsTerminal(fd) {
		return sh
	}
	if width, _, err := term.GetSize(fd); err == nil {
		sh.width = width
	}
	sh.colour = sh.wantsColour()
	return sh
}

// sleep waits for a while, or until the end comes.
func (sh *shell) sleep(span time.Duration, end <-chan struct{}) {
	if sh.sleeper != nil {
		sh.sleeper(span, end)
		return
	}
	select {
	case <-time.After(span):
	case <-end:
	}
}

// wantsColour reports whether a terminal is to be coloured.
func (sh *shell) wantsColour() bool {
	return sh.variable("NO_COLOR") == "" && sh.variable("TERM") != "dumb"
}

// variable returns the value of a variable of the environment, "" if there is none.
func (sh *shell) variable(name string) string {
	for _, v := range sh.environment {
		if value, ok := strings.CutPrefix(v, name+"="); ok {
			return value
		}
	}
	return ""
}

// warnOfVariables warns of variables that look like ours, but stand in for no flag.
func (sh *shell) warnOfVariables() {
	var known []string
	for _, name := range flagVariables() {
		known = append(known, strings.ToLower(name))
	}
	for _, v := range sh.environment {
		name, _, _ := strings.Cut(v, "=")
		if !strings.HasPrefix(name, "SIM_") || slices.Contains(known, strings.ToLower(name)) {
			continue
		}
		if near := text.Nearest(name, known); near != "" {
			sh.tell("sim: ignoring unknown environment variable %s (did you mean %s?)",
				name, strings.ToUpper(near))
		}
	}
}

// wantsJSON reports whether JSON is asked for, even by arguments that cannot be read.
func (sh *shell) wantsJSON() bool {
	return slices.Contains(sh.args, "-json") || slices.Contains(sh.args, "--json") ||
		slices.Contains([]string{"1", "t", "true"}, strings.ToLower(sh.variable("SIM_JSON")))
}

// tell prints a line on stderr. Names in it cannot break the line.
func (sh *shell) tell(format string, args ...any) {
	fmt.Fprintln(sh.stderr, text.Line(fmt.Sprintf(format, args...)))
}

// paint shows a text on stderr in place of the last one, if it is a terminal. What is too long for
// a line is cut off: a second line could not be painted over.
func (sh *shell) paint(text string) {
	const clearLine, cutOff, wrap = "\r\x1b[K", "\x1b[?7l", "\x1b[?7h"
	if sh.paints {
		fmt.Fprint(sh.stderr, clearLine+cutOff+text+wrap)
	}
}

// lineOf returns arguments as they stand on a line to paste.
func lineOf(args []string) string {
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = text.Word(arg)
	}
	return strings.Join(words, " ")
}

// refuseAs prints what is wrong with the arguments of a command or with what they name, also as
// JSON if that is wanted and the command prints any. Asking for help is not a mistake.
func (sh *shell) refuseAs(
	command string, err error, json bool, failed func(lab.Status, error) []byte,
) int {
	if errors.Is(err, errHelp) {
		topic, _, _ := strings.Cut(command, " ")
		return sh.end(help(sh, []string{topic}))
	}
	if list := (*scenario.Error)(nil); errors.As(err, &list) {
		for _, line := range list.Lines() {
			sh.tell("%s", line)
		}
	} else {
		err = fmt.Errorf("sim: %w", err)
		sh.tell("%v", err)
	}
	if failed != nil && (json || sh.wantsJSON()) {
		fmt.Fprintf(sh.stdout, "%s\n", failed(lab.Invalid, err))
	}
	return exitInvalid
}

// end returns the exit code of a command that has written its output. A reader that stops early, as
// head does, is not an error.
func (sh *shell) end(code int, err error) int {
	if by := interruption(0); errors.As(err, &by) {
		sh.tell("sim: interrupted")
		return exitSignal + int(by)
	}
	var told []string
	for _, one := range joined(err) {
		// The same error may have met several writes.
		if text := one.Error(); !readNoFurther(one) && !slices.Contains(told, text) {
			told = append(told, text)
			sh.tell("sim: %s", text)
		}
	}
	switch {
	case len(told) > 0:
		return exitOutput
	case err != nil && code == exitOutput:
		return exitPass
	}
	return code
}

// joined returns the errors that were joined to one, which may be nil.
func joined(err error) (all []error) {
	if err == nil {
		return nil
	}
	many, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return []error{err}
	}
	for _, one := range many.Unwrap() {
		all = append(all, joined(one)...)
	}
	return all
}

// readNoFurther reports whether an error comes from a pipe whose reader has left.
func readNoFurther(err error) bool { return errors.Is(err, syscall.EPIPE) }
