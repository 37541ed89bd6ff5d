package command

import (
	"errors"
	"fmt"
	"io"

	"raftkv/sim/internal/apps/results"
)

// try checks that the output file named by a flag is writable and that writing it would not
// overwrite an unrelated file. Commands call it before they start their work. If the check fails,
// try returns an error and its exit code.
func try(flag, path string, kind results.Kind) (code int, err error) {
	if path == "" || path == "-" {
		return exitPass, nil
	}
	if err = kind.CheckWritable(path); err != nil {
		code = exitOutput
		err = fmt.Errorf("%s: %w", flag, err)
	}
	if isRefusal(err) {
		code = exitInvalid
	}
	return code, err
}

// isRefusal reports whether err is a refusal to overwrite an unrelated file.
func isRefusal(err error) bool { return errors.As(err, new(*results.OverwriteError)) }

// create calls write on the output file named by a flag, or on stdout if path is "" or "-".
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
