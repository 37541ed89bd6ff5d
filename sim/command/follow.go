package command

import (
	"bufio"
	"bytes"
	"strconv"
	"time"
)

// speed is how many seconds of the run pass in a second of real time, or 0 to print the story at
// once. The flag without a value means [pleasantSpeed].
type speed float64

// pleasantSpeed is slow enough to read along: most messages take half a second.
const pleasantSpeed speed = 0.01

// parseSpeed reads a speed; true is the value of a flag that stands alone.
func parseSpeed(text string) (speed, error) {
	if text == "true" {
		return pleasantSpeed, nil
	}
	value, err := strconv.ParseFloat(text, 64)
	if err == nil && !(value >= slowest && value <= fastest) {
		err = strconv.ErrRange
	}
	return speed(value), err
}

// The speeds that make sense: a nanosecond of the run is never longer than a second, nor a day of
// it too short to be seen.
const (
	slowest = 1e-9
	fastest = 1e6
	speeds  = "a speed from 1e-09 to 1e+06, such as 0.1 for a tenth of real time"
)

// idleMax is the longest wait between two lines: longer ones are cut short.
const idleMax = 2 * time.Second

// follower prints a story as slowly as it happens. The run itself is not affected, and the text is
// the same as without it.
type follower struct {
	sh    *shell
	speed speed
	stop  *stopping
	out   *bufio.Writer
	text  bytes.Buffer // not yet printed

	event uint64        // that happens
	now   time.Duration // its moment, from the start of the run
	shown time.Duration // the moment of the last line that is shown
	over  error         // why printing has stopped
}

func newFollower(sh *shell, s speed, out *bufio.Writer) *follower {
	return &follower{sh: sh, speed: s, out: out, stop: newStopping(0)}
}

// show waits for the moment of the text, and prints it.
func (f *follower) show() {
	if f.text.Len() == 0 {
		return
	}
	if f.over == nil {
		f.wait(time.Duration(float64(f.now-f.shown) / float64(f.speed)))
		f.shown = f.now
	}
	if f.over == nil {
		f.out.Write(f.text.Bytes())
		f.over = f.out.Flush()
	}
	f.text.Reset()
}

// wait waits, not longer than idleMax: then it says so where that can be taken away again.
func (f *follower) wait(span time.Duration) {
	if span > idleMax {
		f.sh.paint("no output for " + (f.now - f.shown).Round(time.Microsecond).String())
		defer f.sh.paint("")
		span = idleMax
	}
	if span > 0 {
		f.sh.sleep(span, f.stop.Done())
	}
	if caught := f.stop.caught(); caught != 0 {
		f.over = caught
	}
}

// close prints the rest, and returns why the story was not followed to its end, if it was not.
func (f *follower) close() error {
	f.show()
	f.stop.release()
	return f.over
}
