package command

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"raftkv/sim/internal/apps/explore"
	"raftkv/sim/internal/batch/fingerprint"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
)

// searchKind is the kind of files that hold a search which has not ended.
var searchKind = results.Kind{By: "sim explore", Is: explore.IsSaved}

// keptSearch writes a search down, now and then and at its end, so that little is lost if the
// program is killed.
type keptSearch struct {
	sh    *shell
	path  string
	isOld bool      // there was a file before this search
	saved time.Time // the last time, or zero
	next  time.Time
}

// A search is written down so often, or more rarely if that takes long: a twentieth of its time.
const (
	betweenSaves = 3 * time.Minute
	savingShare  = 20
)

// goOn has the search go on from its file, if that is there, and be kept there if it does not end.
func (k *keptSearch) goOn(o *explore.Options, protocol string) (earlier io.Closer, err error) {
	if o.Program, err = fingerprint.Of(protocol); err != nil {
		return nil, err
	}
	k.next = time.Now().Add(betweenSaves)
	o.Save, o.Pause = k.end, k.pause
	file, err := os.Open(k.path)
	if errors.Is(err, fs.ErrNotExist) {
		return io.NopCloser(nil), nil
	}
	if err != nil {
		return nil, fmt.Errorf("-resume: %w", err)
	}
	k.isOld, o.Resume = true, file
	return file, nil
}

// pause writes the search down if it is time to.
func (k *keptSearch) pause(write func(io.Writer) error) {
	if time.Now().Before(k.next) {
		return
	}
	if err := k.save(write); err != nil {
		k.sh.tell("sim: -resume: %v; the search continues and will try to save again", err)
	}
}

func (k *keptSearch) save(write func(io.Writer) error) error {
	begin := time.Now()
	err := results.Create(k.path, searchKind, write)
	now := time.Now()
	k.next = now.Add(max(betweenSaves, savingShare*now.Sub(begin)))
	if err == nil {
		k.saved = now
	}
	return err
}

// end writes down a search that has not ended.
func (k *keptSearch) end(write func(io.Writer) error) error {
	err := k.save(write)
	if err == nil {
		return nil
	}
	if !k.saved.IsZero() {
		k.sh.tell("sim: %s still contains the checkpoint from %v ago", text.Word(k.path),
			time.Since(k.saved).Round(time.Second))
	}
	return fmt.Errorf("-resume: %w", err)
}

// forget removes what only a search that has not ended needs.
func (k *keptSearch) forget() {
	if !k.saved.IsZero() && !k.isOld {
		os.Remove(k.path)
	}
}
