package command

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// stepCommands is the help text for the prompt of sim replay -step.
const stepCommands = `    Enter or n     go to the next event; n 10 goes forward 10 events
    b              go back one event; b 10 goes back 10 events
    g 120, g 1.3s  go to event 120, or to the last event at or before 1.3s
    e, E           go to the next or previous election (started or won)
    f, F           go to the next or previous fault (started or ended)
    v, V           go to the next or previous violation
    s, s n2        show the state of the cluster, or only of n2
    r              show the raw records of this event; -v shows those of every event
    q              quit
`

// A stepper implements sim replay -step, which moves forward and backward through a run at a
// prompt. To move backward, it replays the run from the start. Runs are deterministic and take
// milliseconds, so this is safer than restoring snapshots of the state.
type stepper struct {
	sh       *shell
	scenario *scenario.Scenario
	flags    *replayer
	out      *bufio.Writer // writes to stdout, but discards output during a rewind

	whole     lab.Result // result of the complete run
	landmarks landmarks

	walk  *lab.Walk
	sinks sinks
	at    lab.Moment      // current position
	event []record.Record // records of the latest event that produced any
}

// landmarks maps a prompt command ("e", "f", or "v") to the sorted numbers of the events that the
// command can jump to.
type landmarks map[string][]uint64

// observe collects the events of elections and faults.
func (s landmarks) observe(r *record.Record) {
	switch r.Kind {
	case record.BecameCandidate, record.BecameLeader:
		s["e"] = append(s["e"], r.Event)
	case record.FaultBegan, record.FaultEnded, record.Healed:
		s["f"] = append(s["f"], r.Event)
	}
}

// stepThrough advances to the last event before stop, or to the first event if stop is zero, and
// then executes commands from stdin.
func (r *replayer) stepThrough(
	sh *shell, s *scenario.Scenario, stop lab.Stop, out *bufio.Writer,
) (int, error) {
	p := stepper{sh: sh, scenario: s, flags: r, out: out, landmarks: landmarks{}}
	p.whole = sh.controls.Attach(new(lab.Lab)).Run(s, *s.Seed, p.landmarks.observe)
	for i := range p.whole.Violations {
		p.landmarks["v"] = append(p.landmarks["v"], p.whole.Violations[i].Event)
	}
	code := exitPass
	if r.saved.isNondeterministic(sh, s, &p.whole) {
		code = exitNondeterministic
	} else {
		r.saved.warnIfChanged(sh, &p.whole)
	}
	event := uint64(1)
	if stop != (lab.Stop{}) {
		event = lastEvent(s, stop)
	}
	p.begin()
	p.goTo(event)
	return code, p.readCommands()
}

// readCommands executes commands from stdin until it reads q or reaches EOF.
func (p *stepper) readCommands() error {
	fmt.Fprintln(p.out, "Press Enter for the next event, or ? for help.")
	lines := bufio.NewScanner(p.sh.stdin)
	for {
		fmt.Fprintf(p.out, "event %d of %d> ", p.now(), p.whole.Events)
		if err := p.out.Flush(); err != nil {
			return err
		}
		more := lines.Scan()
		line := strings.TrimSpace(lines.Text())
		if !p.sh.interactive || !more {
			fmt.Fprintln(p.out, line) // echo the input, which a terminal would do itself
		}
		if !more || line == "q" {
			return lines.Err()
		}
		if err := p.execute(line); err != nil {
			fmt.Fprintln(p.out, err)
		}
	}
}

// now returns the number of the current event, which has already been executed.
func (p *stepper) now() uint64 { return p.at.World.Event }

// execute executes one prompt command. The error is a message for the user.
func (p *stepper) execute(line string) error {
	switch line {
	case "?":
		fmt.Fprint(p.out, stepCommands)
		return nil
	case "r":
		p.printRecords()
		return nil
	case "e", "E", "f", "F", "v", "V":
		return p.goToLandmark(line)
	}

	command, argument, _ := strings.Cut(line, " ")
	argument = strings.TrimSpace(argument)
	switch command {
	case "s":
		return p.show(argument)
	case "g":
		return p.goToEventOrTime(argument)
	}

	now := p.now()
	last := p.whole.Events
	count, err := strconv.ParseUint(cmp.Or(argument, "1"), 10, 64)
	switch {
	case command != "" && command != "n" && command != "b":
		return fmt.Errorf("unknown command %q; type ? for help", line)
	case err != nil || count == 0:
		return fmt.Errorf("invalid number of events %q: want a positive integer such as 10",
			argument)
	case command == "b" && now == 1:
		return errors.New("already at the first event")
	case command == "b":
		p.goTo(now - min(count, now-1))
	case now == last:
		return fmt.Errorf("the run has ended: %s", vocabulary.Ending(p.whole.Ending))
	default:
		p.goTo(now + min(count, last-now))
	}
	return nil
}

// goToEventOrTime executes the command g, whose argument is an event number or a time.
func (p *stepper) goToEventOrTime(argument string) error {
	event, err := strconv.ParseUint(argument, 10, 64)
	if err != nil {
		stop, err := lab.Until(argument)
		if err != nil {
			return fmt.Errorf("invalid event or time %q: want a value such as 120 or 1.3s",
				argument)
		}
		event = lastEvent(p.scenario, stop)
	}

	if last := p.whole.Events; event == 0 || event > last {
		return fmt.Errorf("event %d is out of range: want 1 to %d", event, last)
	}
	p.goTo(event)
	return nil
}

// goToLandmark goes to the next event of the kind that letter selects, or to the previous one if
// letter is uppercase.
func (p *stepper) goToLandmark(letter string) error {
	kind := strings.ToLower(letter)
	what := map[string]string{"e": "election", "f": "fault", "v": "violation"}[kind]
	events := p.landmarks[kind]
	if letter != kind {
		before, _ := slices.BinarySearch(events, p.now())
		if before == 0 {
			return fmt.Errorf("no %s before this event", what)
		}
		p.goTo(events[before-1])
		return nil
	}
	after, _ := slices.BinarySearch(events, p.now()+1)
	if after == len(events) {
		return fmt.Errorf("no %s after this event", what)
	}
	p.goTo(events[after])
	return nil
}

// begin restarts the run and its timeline.
func (p *stepper) begin() {
	p.sinks = sinks{}
	p.sinks.addTimeline(p.sh, p.scenario, *p.scenario.Seed, p.flags.timelineOptions, p.out)
	observe := p.sinks.observe()
	l := p.sh.controls.Attach(new(lab.Lab))
	p.walk = l.Walk(p.scenario, *p.scenario.Seed, func(r *record.Record) {
		if len(p.event) > 0 && p.event[0].Event != r.Event {
			p.event = p.event[:0]
		}
		p.event = append(p.event, *r)
		if observe != nil {
			observe(r)
		}
	})
}

// goTo moves to an event. When it moves forward, it prints the timeline up to that event. When it
// moves backward, it prints only that event.
func (p *stepper) goTo(event uint64) {
	if event <= p.now() {
		p.out.Flush()
		p.out.Reset(io.Discard)
		p.begin()
		p.walk.Before(event)
		p.sinks.pause()
		p.out.Reset(p.sh.stdout)
	}
	if p.flags.breaks {
		breakBefore(event, p.walk, &p.sinks, p.out)
	}
	p.at = p.walk.To(lab.AfterEvent(event))
	p.sinks.pause()
	p.printEvent()
}

// printEvent prints the current event's violations. It also describes the event, unless -v has
// already printed its records.
func (p *stepper) printEvent() {
	switch {
	case !p.hasRecords():
		fmt.Fprintln(p.out, noEffect)
	case !p.flags.verbose:
		vocab := vocabulary.Of(p.scenario.Cluster.Server.Protocol)
		fmt.Fprint(p.out, timeline.DescribeEvent(vocab, p.event, text.FitWidth(p.sh.width)))
	}
	for i := range p.whole.Violations {
		if v := &p.whole.Violations[i]; v.Event == p.now() {
			words := fmt.Sprintf("%v: %s", v.Check, v.Message)
			fmt.Fprint(p.out, text.Hanging("violation:", 11, text.Width, words))
		}
	}
}

const noEffect = "this event has no visible effect"

// hasRecords reports whether the current event has produced any records.
func (p *stepper) hasRecords() bool { return len(p.event) > 0 && p.event[0].Event == p.now() }

// printRecords prints the records of the current event.
func (p *stepper) printRecords() {
	if !p.hasRecords() {
		fmt.Fprintln(p.out, noEffect)
		return
	}
	var records sinks
	records.addTimeline(p.sh, p.scenario, *p.scenario.Seed, timelineOptions{verbose: true}, p.out)
	for i := range p.event {
		records.timeline.Observe(&p.event[i])
	}
	records.pause()
}

// show prints the state of the named server, or of the whole cluster if server is empty.
func (p *stepper) show(server string) error {
	world := p.at.World
	if server != "" {
		var known bool
		world, known = world.Around(server)
		if !known {
			return fmt.Errorf("no server %q at this point in the run; use a name such as n1",
				server)
		}
	}
	return world.WriteText(p.out, min(p.sh.width, text.Width))
}
