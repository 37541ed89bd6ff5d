package command

import (
	"fmt"
	"strings"
	"time"
)

// progressLine shows on stderr how far some work is: on a terminal in a line that is painted over,
// elsewhere in a line now and then.
type progressLine struct {
	sh    *shell
	begin time.Time
	last  time.Time // of a line, or a change of it
}

// The time between two lines, and between two changes of a painted one.
const (
	betweenLines  = 10 * time.Second
	betweenPaints = 100 * time.Millisecond
)

func newProgressLine(sh *shell) progressLine {
	now := time.Now()
	return progressLine{sh, now, now}
}

// show tells how far the work is after that time, if it is time to.
func (l *progressLine) show(words func(after time.Duration) string) {
	now := time.Now()
	switch after := now.Sub(l.last); {
	case l.sh.paints && after >= betweenPaints:
		l.sh.paint(words(now.Sub(l.begin)))
	case !l.sh.paints && after >= betweenLines:
		l.sh.tell("%s", words(now.Sub(l.begin)))
	default:
		return
	}
	l.last = now
}

// end takes the painted line away, and prints how long so many things took.
func (l *progressLine) end(count uint64, things string) {
	l.sh.paint("")
	if after := time.Since(l.begin); count > 0 {
		l.sh.tell("took %v (%s %s/s)", after.Round(time.Millisecond), rate(count, after), things)
	}
}

// progress is how far a campaign is.
type progress struct {
	progressLine
	planned  uint64        // runs of the campaign, 0 if that is not known
	before   uint64        // runs that were done when this program began
	ran      uint64        // runs of this program
	budget   time.Duration // 0 for no limit
	failures func() uint64 // nil where nothing is a failure
	endless  bool          // it goes on whatever fails
}

// manyFailures is how many seeds fail, all of them, until the user is told how to end that sooner.
const manyFailures = 10

func (p *progress) start(sh *shell, before uint64, budget time.Duration) {
	p.progressLine, p.before, p.budget = newProgressLine(sh), before, budget
	if before < p.planned {
		sh.paint(p.shown(0))
	}
}

// tell records that one more run of this program has ended.
func (p *progress) tell() {
	p.ran++
	p.show(p.shown)
}

// shown is the words, on a terminal behind a bar.
func (p *progress) shown(after time.Duration) string {
	if !p.sh.paints || p.planned == 0 {
		return p.words(after)
	}
	const width = 20
	full := int(min(p.before+p.ran, p.planned) * width / p.planned)
	return fmt.Sprintf("[%-*s] %s", width, strings.Repeat("=", full), p.words(after))
}

// words tells how far the campaign is after that time: runs done, runs a second, time left,
// failures.
func (p *progress) words(after time.Duration) string {
	done := p.before + p.ran
	text := fmt.Sprintf("%d runs", done)
	if p.planned > 0 {
		text = fmt.Sprintf("%d of %d runs", done, p.planned)
	}
	if p.ran > 0 {
		text += fmt.Sprintf(", %s runs/s%s", rate(p.ran, after), p.left(after))
	}
	if p.failures == nil {
		return text
	}
	failures := p.failures()
	text += fmt.Sprintf(", %d failed", failures)
	if p.endless && failures >= manyFailures && failures == done {
		text += fmt.Sprintf("; use -max-failures %d to stop early", manyFailures)
	}
	return text
}

// left returns how much time is left at most; "" if that is not known.
func (p *progress) left(after time.Duration) string {
	left := max(p.budget-after, 0)
	if p.planned > 0 {
		all := time.Duration(p.planned-p.before-p.ran) * (after / time.Duration(p.ran))
		if p.budget == 0 || all < left {
			left = all
		}
	} else if p.budget == 0 {
		return ""
	}
	return fmt.Sprintf(", %v left", left.Round(time.Second))
}

// rate returns how many a second, with two decimals if it is below 10.
func rate(count uint64, after time.Duration) string {
	a := float64(count) / after.Seconds()
	if a < 10 {
		return fmt.Sprintf("%.2f", a)
	}
	return fmt.Sprintf("%.0f", a)
}
