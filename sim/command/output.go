package command

import (
	"errors"
	"fmt"
	"io"

	"raftkv/sim/internal/apps/results"
	"raftkv/sim/internal/text"
)

// try checks that the output file named by a flag is writable and that writing it would not
// overwrite an unrelated or edited file. Commands call it before they start their work. If the
// check fails, try returns an error and its exit code.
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

// isRefusal reports whether err is a refusal to overwrite a file.
func isRefusal(err error) bool { return errors.As(err, new(*results.OverwriteError)) }

// create calls write on the output file named by a flag, or on stdout if path is "" or "-".
func (sh *shell) create(
	flag, path string, kind results.Kind, write func(io.Writer) error,
) error {
	if path == "" || path == "-" {
		return write(sh.stdout)
	}
	backup, err := kind.BackUp(path)
	if err == nil && backup != "" {
		sh.tell("sim: %s has no checksum and may have been edited; kept a copy as %s",
			text.ShellQuote(path), text.ShellQuote(backup))
	}
	if err == nil {
		err = results.Create(path, kind, write)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", flag, err)
	}
	return nil
}
