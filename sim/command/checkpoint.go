package command

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"raftkv/sim/internal/apps/explore"
	"raftkv/sim/internal/apps/results"
	"raftkv/sim/internal/batch/fingerprint"
	"raftkv/sim/internal/text"
)

// checkpointKind identifies the checkpoint files of sim explore -resume.
var checkpointKind = results.Kind{By: "sim explore", Is: explore.IsSaved}

// A checkpointer saves a search periodically and when it stops early, so that little work is lost
// if the process is killed.
type checkpointer struct {
	sh      *shell
	path    string
	existed bool      // whether the file existed before this search
	saved   time.Time // time of the last successful save, or zero
	next    time.Time
}

// Checkpoints are at least saveInterval apart. If saving is slow, the interval grows to
// searchToSaveRatio times the duration of the last save.
const (
	saveInterval      = 3 * time.Minute
	searchToSaveRatio = 20
)

// attach configures o to save checkpoints and to resume from the checkpoint file, if it exists. The
// caller must close the result after the search.
func (k *checkpointer) attach(o *explore.Options, protocol string) (_ io.Closer, err error) {
	if o.Program, err = fingerprint.Of(protocol); err != nil {
		return nil, err
	}
	k.next = time.Now().Add(saveInterval)
	o.Save = k.saveFinal
	o.Pause = k.saveIfDue
	file, err := os.Open(k.path)
	if errors.Is(err, fs.ErrNotExist) {
		return io.NopCloser(nil), nil
	}
	if err != nil {
		return nil, fmt.Errorf("-resume: %w", err)
	}
	k.existed = true
	o.Resume = file
	return file, nil
}

// saveIfDue saves a checkpoint if the next one is due.
func (k *checkpointer) saveIfDue(write func(io.Writer) error) {
	if time.Now().Before(k.next) {
		return
	}
	if err := k.save(write); err != nil {
		k.sh.tell("sim: -resume: %v; the search continues and will try to save again", err)
	}
}

func (k *checkpointer) save(write func(io.Writer) error) error {
	begin := time.Now()
	err := results.Create(k.path, checkpointKind, write)
	now := time.Now()
	k.next = now.Add(max(saveInterval, searchToSaveRatio*now.Sub(begin)))
	if err == nil {
		k.saved = now
	}
	return err
}

// saveFinal saves the last checkpoint of an incomplete search.
func (k *checkpointer) saveFinal(write func(io.Writer) error) error {
	err := k.save(write)
	if err == nil {
		return nil
	}
	if !k.saved.IsZero() {
		k.sh.tell("sim: %s still contains the checkpoint from %v ago", text.ShellQuote(k.path),
			time.Since(k.saved).Round(time.Second))
	}
	return fmt.Errorf("-resume: %w", err)
}

// remove deletes the checkpoint file after a search completes. It keeps a file that already existed
// when the search started.
func (k *checkpointer) remove() {
	if !k.saved.IsZero() && !k.existed {
		os.Remove(k.path)
	}
}
