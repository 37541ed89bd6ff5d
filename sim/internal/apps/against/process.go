package against

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/sysinfo"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// Command is the first argument by which one sim asks another for its numbers. The seeds follow,
// and the version of traces whose records count; the scenario is on stdin, and the answer is a
// [File], or a [rejection] with exit code 2. If [describeArgument] follows instead, the answer is a
// [description]. Later versions must go on understanding this.
const Command = "__costs"

// exitRefused is the exit code of a sim for a scenario that it cannot read.
const exitRefused = 2

// measure returns what runs cost in this version.
func (v *Version) measure(ctx context.Context, j job) (b batch, err error) {
	switch {
	case v.Kept != nil:
		return v.Kept.batch(j)
	case v.counts:
		b, err = v.ask(ctx, j)
	default:
		b, err = v.readTraces(ctx, j)
	}
	if j.swept {
		b.took = 0
	}
	if j.swept && j.timed && err == nil {
		b.took, b.of, err = v.timeSweep(ctx, j, b.runs[0].Counts[cost.Events])
	}
	return b, err
}

// ask has a program count by itself.
func (v *Version) ask(ctx context.Context, j job) (batch, error) {
	said, _, err := v.execute(ctx, j.text, Command, j.seeds.String(), strconv.Itoa(j.traces))
	if err != nil {
		return batch{}, err
	}
	file, err := parse(said)
	if err != nil {
		return batch{}, err
	}
	b, err := file.Scenarios[0].batch(j.seeds)
	b.took = file.Scenarios[0].Processor
	for i := range b.runs {
		b.of += b.runs[i].Counts[cost.Events]
	}
	return b, err
}

// Answer is the other side of ask: it runs the scenario that it reads, and writes what that has
// cost.
func Answer(args []string, from io.Reader, to io.Writer) error {
	if slices.Equal(args, []string{describeArgument}) {
		return json.NewEncoder(to).Encode(description{Format, trace.Version})
	}
	if len(args) < 2 {
		return errors.New("missing arguments; want seeds and a trace format version")
	}
	seeds, err1 := campaign.ParseSeeds(args[0])
	traces, err2 := strconv.Atoi(args[1])
	text, err3 := io.ReadAll(io.LimitReader(from, scenario.MaxBytes+1))
	s, err4 := scenario.Parse("scenario.toml", text)
	if err := cmp.Or(err1, err2, err3, err4); err != nil {
		json.NewEncoder(to).Encode(rejectionOf(err)) // the exit code reports the failure anyway
		return err
	}
	world := timelimit.Lab{Unread: lab.Unread{Hash: true, Marks: true}}
	kept, meter, began := Kept{}, new(cost.Meter), sysinfo.Used()
	for place := range seeds.Count() {
		meter.Reset()
		result := world.Run(s, seeds.At(place), func(r *record.Record) {
			if r.Kind != record.Blocked || traces >= blockedSince {
				meter.Observe(r)
			}
		})
		run := Run{Seed: result.Seed, Failed: failureOf(&result), Counts: lost()}
		if result.Stuck == "" { // else the guest still has the meter
			run.Counts = meter.Counts(int64(result.SentBytes))
		} else {
			meter = new(cost.Meter)
		}
		kept.add(run)
	}
	kept.Processor = sysinfo.Used() - began
	return newFile(seeds, trace.Version, kept).Write(to)
}

// blockedSince is the first version of traces that says which links are cut. Without that a leader
// that is cut off counts as one.
const blockedSince = 3

// failureOf returns the check that a run fails, or why it has no end; "" for neither.
func failureOf(r *lab.Result) string {
	switch {
	case r.Violation != nil:
		return r.Violation.Check.String()
	case r.Status == lab.Undecided:
		return string(lab.Undecided)
	}
	return ""
}

// lost returns the counts of a run of which nothing is known.
func lost() (c cost.Counts) {
	for i := range c {
		c[i] = cost.Unknown
	}
	return c
}

// execute runs the program, and returns what it prints and how much processor time it took. That a
// run does not pass is no error.
func (v *Version) execute(
	ctx context.Context, stdin []byte, args ...string,
) (said []byte, took time.Duration, err error) {
	cmd := exec.CommandContext(ctx, v.program, args...)
	cmd.Args[0], cmd.Dir, cmd.Stdin = "sim", v.scratch, bytes.NewReader(stdin)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return strings.HasPrefix(variable, "SIM_") // each stands for a flag
	})
	cmd.Env = append(cmd.Env, "GOMAXPROCS=1") // idle threads take processor time too
	said, err = cmd.Output()
	if failed := (*exec.ExitError)(nil); errors.As(err, &failed) {
		switch code := failed.ExitCode(); {
		case code == exitRefused && !bytes.Contains(failed.Stderr, []byte("goroutine ")):
			err = refusal{v.reason(stdin, said, failed.Stderr)}
		case (code == 1 || code == 3) && json.Valid(said):
			err = nil
		default:
			err = fmt.Errorf("%w: %s", err, firstLines(failed.Stderr))
		}
	}
	if err != nil {
		return said, 0, err
	}
	return said, cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
}
