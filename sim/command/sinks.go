package command

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"time"

	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/render/export"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// storyOptions holds the flags that control how sim run and sim replay print the timeline.
type storyOptions struct {
	verbose, quiet bool
	speed          speed // -follow
}

func (o *storyOptions) verboseFlag() flagDefinition {
	return flagDefinition{"v", "", &o.verbose, "",
		`print every trace record, one per line, and the coverage points that were not reached`}
}

func (o *storyOptions) quietFlag() flagDefinition {
	return flagDefinition{"q", "", &o.quiet, "", `print only the verdict`}
}

func (o *storyOptions) followFlag() flagDefinition {
	return flagDefinition{"follow", "[SPEED]", &o.speed, "",
		`print the timeline at the pace of the simulation: 1 is real time, 0.1 is ten times slower
		(default 0.01). Long idle periods are shortened`}
}

// storyFlag returns the flag that requested the timeline, for use in an error message.
func (o *storyOptions) storyFlag() string {
	if o.speed != 0 {
		return "-follow"
	}
	return "-v"
}

// checkStory rejects -q in combination with -v or -follow.
func (o *storyOptions) checkStory() error {
	if o.quiet && (o.verbose || o.speed != 0) {
		return fmt.Errorf("cannot use %s and -q together", o.storyFlag())
	}
	return nil
}

// writeVerdict writes the verdict and, with -v, the coverage points that the run did not reach.
func (o *storyOptions) writeVerdict(sh *shell, result *lab.Result, out io.Writer) error {
	err := result.WriteVerdict(out, sh.width)
	if o.verbose {
		err = errors.Join(err, result.WriteMissing(out, sh.width))
	}
	return err
}

// sinks are the destinations of a run's records: a story, a file, both or neither.
type sinks struct {
	story    *timeline.Story
	out      *bufio.Writer // of the story
	follower *follower     // nil without -follow
	records  *trace.Writer
	file     *results.File // nil if stdout has the records
}

// tell adds a story, unless -q is given.
func (k *sinks) tell(sh *shell, s *scenario.Scenario, o storyOptions, out *bufio.Writer) {
	if o.quiet {
		return
	}
	width := sh.width
	if !o.verbose {
		width = min(width, text.Width)
	}
	k.out = out
	page := io.Writer(out)
	if o.speed != 0 {
		k.follower = newFollower(sh, o.speed, out)
		page = &k.follower.text
	}
	k.story = timeline.New(page, timeline.Options{
		Servers: s.Cluster.Servers, Clients: s.Cluster.Clients, Verbose: o.verbose,
		Protocol: s.Cluster.Server.Protocol,
		Width:    width, Colour: sh.colour, Patience: s.Cluster.Patience(),
	})
}

// write adds the file of records of that name, or stdout for "-".
func (k *sinks) write(path string, stdout io.Writer, h trace.Header) (err error) {
	if path == "-" {
		k.records = trace.NewWriter(stdout, h)
		return nil
	}
	jsonl, _ := export.Named("jsonl")
	if k.file, err = results.Open(path, kindOf(jsonl)); err != nil {
		return fmt.Errorf("-jsonl-trace: %w", err)
	}
	k.records = trace.NewWriter(k.file, h)
	return nil
}

// observe returns the sink for the run, nil if its records are not wanted.
func (k *sinks) observe() record.Sink {
	switch {
	case k.follower != nil || k.story != nil && k.records != nil:
		return k.observeAll
	case k.story != nil:
		return k.story.Observe
	case k.records != nil:
		return k.records.Observe
	}
	return nil
}

func (k *sinks) observeAll(r *record.Record) {
	if k.follower != nil && r.Event != k.follower.event {
		k.pause()
		k.follower.event, k.follower.now = r.Event, time.Duration(r.At)
	}
	k.story.Observe(r)
	if k.records != nil {
		k.records.Observe(r)
	}
}

// pause writes the story up to now.
func (k *sinks) pause() {
	if k.story != nil {
		k.story.Pause()
	}
	if k.follower != nil {
		k.follower.show()
	}
}

// close ends the story and the file, and returns what went wrong with each.
func (k *sinks) close() (err error) {
	if k.story != nil {
		err = k.story.Close()
		if k.follower != nil {
			err = errors.Join(err, k.follower.close())
		}
		fmt.Fprintln(k.out)
	}
	if k.records == nil {
		return err
	}
	wrong := k.records.Close()
	if k.file != nil {
		wrong = k.file.Close(wrong)
	}
	if k.file != nil && wrong != nil {
		wrong = fmt.Errorf("-jsonl-trace: %w", wrong)
	}
	return errors.Join(err, wrong)
}
