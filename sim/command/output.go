package command

import (
	"errors"
	"fmt"
	"io"

	"raftkv/sim/internal/results"
)

// try returns an error, and the exit code for it, if the file that a flag names could not be
// written, or holds something of another kind. It is for the time before the work.
func try(flag, path string, kind results.Kind) (code int, err error) {
	if path == "" || path == "-" {
		return exitPass, nil
	}
	if err = kind.Try(path); err != nil {
		code, err = exitOutput, fmt.Errorf("%s: %w", flag, err)
	}
	if isRefusal(err) {
		code = exitInvalid
	}
	return code, err
}

// isRefusal reports whether a command cannot write because something else is in that place.
func isRefusal(err error) bool { return errors.As(err, new(*results.Refusal)) }

// create writes the file that a flag names, or to stdout if it names none.
func (sh *shell) create(
	flag, path string, kind results.Kind, write func(io.Writer) error,
) error {
	if path == "" || path == "-" {
		return write(sh.stdout)
	}
	if err := results.Create(path, kind, write); err != nil {
		return fmt.Errorf("%s: %w", flag, err)
	}
	return nil
}
