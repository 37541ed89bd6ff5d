package command

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftkv/sim/internal/operating/logs/lines"
	"raftkv/sim/internal/text"
)

// readLogs reads the logs named in operands, each of which is a file, a directory, or "-" for
// stdin. If a file is truncated or has nothing to report, readLogs adds a note and continues with
// the other files.
func readLogs(sh *shell, operands []string) (log *lines.Log, notes []string, err error) {
	var r lines.Reader
	names, err := filesOf(operands, "logs")
	progress := readProgress{progressLine: newProgressLine(sh)}
	defer sh.paint("")

	var unread error
	for _, name := range names {
		err := readLog(&r, name, &progress)
		var missing *os.PathError
		switch {
		case errors.As(err, &missing) && missing.Op == "open":
			return nil, nil, err
		case errors.Is(err, lines.ErrEncoding):
			unread = cmp.Or(unread, fmt.Errorf("%s: %w", text.ShellQuote(name), err))
			notes = append(notes, fmt.Sprintf("%s was not read: %v", text.ShellQuote(name), err))
		case errors.Is(err, io.ErrUnexpectedEOF):
			notes = append(notes, text.ShellQuote(name)+" is truncated and was read up to its end")
		case err != nil:
			notes = append(notes, text.ShellQuote(name)+" was read up to this error: "+err.Error())
		}
	}

	log = r.Log()
	if len(log.Facts) == 0 && unread != nil {
		return nil, nil, unread
	}

	unused := slices.DeleteFunc(names, func(name string) bool {
		return slices.ContainsFunc(log.Streams, func(s lines.Stream) bool { return s.File == name })
	})
	if len(unused) > 0 {
		notes = append(notes, "No Raft log lines were recognized in "+someOf(unused))
	}
	return log, notes, err
}

// readProgress is a reader that shows on a terminal how much has been read.
type readProgress struct {
	progressLine
	name  string
	file  io.Reader
	total uint64 // bytes, in all files so far
}

func (p *readProgress) Read(b []byte) (int, error) {
	n, err := p.file.Read(b)
	p.total += uint64(n)
	if p.sh.canPaint {
		p.show(func(time.Duration) string {
			return fmt.Sprintf("reading %s: %d MB in total", text.ShellQuote(p.name), p.total/1e6)
		})
	}
	return n, err
}

// filesOf expands operands into file names, replacing each directory with its non-hidden files. An
// empty directory is an error; its message uses contents to describe the files that were expected.
func filesOf(operands []string, contents string) (names []string, err error) {
	for _, name := range operands {
		info, err := os.Stat(name)
		if name == "-" || err != nil || !info.IsDir() {
			names = append(names, name) // opening it reports any error
			continue
		}
		entries, err := os.ReadDir(name)
		if err != nil {
			return nil, err
		}
		found := len(names)
		for _, entry := range entries {
			path := filepath.Join(name, entry.Name())
			info, err := os.Stat(path)
			if err == nil && info.Mode().IsRegular() && !strings.HasPrefix(entry.Name(), ".") {
				names = append(names, path)
			}
		}
		if found == len(names) {
			return nil, fmt.Errorf("%s contains no files; name a file or directory with %s",
				text.ShellQuote(name), contents)
		}
	}
	return names, nil
}

func readLog(r *lines.Reader, name string, progress *readProgress) error {
	progress.name = name
	progress.file = progress.sh.stdin
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return err
		}
		defer file.Close()
		progress.file = file
	}
	return r.Read(name, progress)
}

// someOf lists the first few names.
func someOf(names []string) string {
	const maxNames = 4
	var words []string
	for _, name := range names[:min(len(names), maxNames)] {
		words = append(words, text.ShellQuote(name))
	}
	if more := len(names) - maxNames; more > 0 {
		words = append(words, text.Count(more, "other file"))
	}
	return strings.Join(words, ", ")
}
