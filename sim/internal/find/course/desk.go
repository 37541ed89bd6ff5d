package course

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/run/guard"
)

// desk has one server, n1, with its disk. The exercises play all others.
type desk struct {
	protocol *guest.Protocol
	asked    int   // the last step that is judged
	step     int   // whose exercises are tried
	past     *past // what n1 has behind it when an exercise begins; nil for nothing
	passed   int
	mistake  *Mistake
	table
}

// table is what belongs to one exercise.
type table struct {
	guest.Guest
	origin
	servers       int
	peers         [4]peer // those that catch up
	disk, written raft.Durable
	writes        bool // that the disk has not synced
	isSlow        bool // the disk syncs only when it is told to
	shown         []string
	blamed        *Mistake // seen on the way, whatever the exercise is about

	effects
	running   raft.TimerSet
	applied   raft.Index // since the last start
	installed raft.Index // by the last snapshot
}

// effects are those of the last input, and of the sync after it.
type effects struct {
	isVoted     bool // the input is a vote
	sent        []raft.Message
	armed, draw raft.TimerSet
	savedFrom   raft.Index
	proposed    raft.LogState
	refusal     raft.Refusal
}

// exercise lets a fresh server of a cluster of three do something, unless an earlier one has
// failed. It is the named mistake if that is not right, unless another one was seen on the way.
func (d *desk) exercise(name, rule, question string, isRight func() bool) {
	if d.mistake != nil {
		return
	}
	markPage(newPage)
	right, panicked := d.try(func() bool { d.start(3); return isRight() })
	switch d.endBlame(); {
	case d.blamed != nil && (!right || d.blamed.Step <= d.step):
		d.mistake = d.blamed
	case !right:
		if d.past != nil {
			name, question = name+", "+d.past.when, d.past.question
		}
		if panicked {
			name = "a panic, perhaps because " + name
		}
		if panicked && d.step == 1 { // no rule of this step is about an index
			name, rule, question = "a panic", "", "What does the code at that place expect?"
		}
		d.mistake = &Mistake{Name: name, Rule: rule, Question: question, Shown: folded(d.shown)}
	case d.past == nil:
		d.passed++
	}
}

// blame notes a mistake in what has just happened, unless one was noted before. One of a later step
// counts only if the exercise fails: then it is the cause.
func (d *desk) blame(step int, name, rule, question string) {
	if d.blamed == nil || step <= d.step && d.step < d.blamed.Step {
		d.blamed = &Mistake{Step: step, Name: name, Rule: rule, Question: question}
	}
}

// endBlame ends the story of a mistake that was noted in the last input.
func (d *desk) endBlame() {
	if d.blamed != nil && d.blamed.Shown == nil {
		d.blamed.Shown = folded(d.shown)
	}
}

// giveUp ends an exercise at an output that the simulator cannot carry out.
func (d *desk) giveUp(why, question string) {
	if d.blamed == nil { // or that is the cause
		d.blame(d.step, why, "", cmp.Or(question, "The course's page has a table of how your "+
			"server is called. Which of its lines is about this?"))
	}
	panic(givenUp{})
}

type givenUp struct{}

// try reports whether the server is right, or else whether it has panicked.
func (d *desk) try(isRight func() bool) (right, hasPanicked bool) {
	defer func() {
		if p := recover(); p != nil {
			stuck, isStuck := p.(guard.Stuck)
			if !isStuck {
				panic(p)
			}
			d.show("  %s", stuck)
			d.blameEndless()
		}
	}()
	guard.Do("a step", nil, func(c *guard.Call) {
		hasPanicked = true
		defer func() {
			if hasPanicked {
				if p := recover(); p != (givenUp{}) {
					d.notePanic(guard.Said(p, raft.ServerID(1)))
				}
				c.Survive()
			}
		}()
		right = isRight()
		d.end()
		hasPanicked = false
	})
	return right, hasPanicked
}

// notePanic shows a panic, and names it if its words say enough.
func (d *desk) notePanic(said string) {
	d.showPrinted()
	d.show("  panics: %s", said)
	if places := guard.Places("raftkv/sim/internal/find/course"); places != "" {
		d.show("    at %s", places)
	}
	switch {
	case strings.Contains(said, "it does not return"), strings.Contains(said, "stack overflow"):
		d.blameEndless()
	case strings.Contains(said, "by sim_state"):
		d.blameUntold()
	case strings.Contains(said, "it accepts a request as entry") && d.savedFrom == 0:
		d.blameUnsaved()
	case d.step == 1 && d.asked > 1 && d.isVoted:
		d.blame(2, "a panic when a new leader first looks at its log",
			"Figure 2, State: after each election, nextIndex is the leader's last index + 1. "+
				"prevLogIndex is the one before it.",
			"The log may be empty. Which index is asked for, and where does that come from?")
	}
}

func (d *desk) blameUntold() {
	d.blame(d.step, "a function returns without done()", "",
		"How does the simulator learn what the server is now?")
}

const questionOfLoops = "Nothing else happens during a step. Which loop or recursion does not end?"

func (d *desk) blameEndless() {
	d.blame(d.step, "a step does not return", "", questionOfLoops)
}

func (d *desk) end() {
	if p, isProgram := d.Guest.(guest.Program); isProgram {
		p.Close()
	}
}

// start begins the exercise anew, in a cluster of that size.
func (d *desk) start(servers int) {
	d.end()
	d.table = table{servers: servers, peers: [...]peer{2: {id: 2}, 3: {id: 3}}}
	d.show("n1 starts, one of %d servers", servers)
	if d.boot(); d.past != nil {
		d.past.live(d)
		v := d.View()
		d.origin, d.installed = origin{v.Last, v.CurrentTerm}, 0
	}
}

// crash starts the server again with what its disk holds.
func (d *desk) crash() {
	d.show("n1 crashes, and starts with %s", diskOf(&d.disk))
	d.end()
	d.boot()
	d.show("  is %s", d.state())
}

func (d *desk) boot() {
	const ms = 1_000_000
	from := guest.Start{
		ID: 1, Founders: d.members(), Again: d.Guest != nil, Disk: d.disk, Heartbeats: 3,
		Random: func(int) int { return 0 }, MinElection: 150 * ms, MaxElection: 300 * ms,
		Heartbeat: 50 * ms,
	}
	from.Disk.Entries = slices.Clone(d.disk.Entries)
	var out raft.Output
	d.Guest, d.written, d.applied = nil, d.disk, d.disk.Snapshot.Index
	d.effects, d.running = effects{}, 0
	d.Guest = d.protocol.Start(&from, &out)
	d.carryOut(&raft.Input{}, &out)
}

func (d *desk) members() raft.Membership { return raft.Membership{Voters: raft.Servers(d.servers)} }

// give gives the server an input, which is told in these words.
func (d *desk) give(words string, in raft.Input) {
	d.endBlame()
	was, state := d.View(), d.state()
	d.effects = effects{isVoted: in.Type == raft.Receive && in.Message.VoteGranted}
	d.show("%s", words)
	first := len(d.shown)
	if in.Type == raft.Timeout {
		d.running &^= 1 << in.Timer
	}
	d.feed(&in)
	if !d.isSlow {
		d.sync()
	}
	if now := d.state(); now != state {
		d.shown = slices.Insert(d.shown, first, "  is "+now)
	}
	if d.waits() {
		d.show("  restarts its election timer")
	}
	if len(d.shown) == first {
		d.show("  sends nothing")
	}
	d.watch(&in, &was)
}

func (d *desk) feed(in *raft.Input) {
	for more := true; more; in = new(raft.Input) {
		var out raft.Output
		d.Step(in, &out)
		d.carryOut(in, &out)
		p, isProgram := d.Guest.(guest.Program)
		more = isProgram && p.HasMore()
	}
}

// carryOut does what an output says.
func (d *desk) carryOut(in *raft.Input, out *raft.Output) {
	view := d.View()
	p, isProgram := d.Guest.(guest.Program)
	answers := []guest.Answer{{Proposed: out.Proposed, Refusal: out.Refusal}}
	if isProgram {
		answers = append(answers, p.Answers()...)
		d.showPrinted()
	}
	d.write(out)
	for i, m := range out.Messages {
		m.Entries = slices.Clone(m.Entries)
		if d.sent = append(d.sent, m); i > 0 && describe(&m) == describe(&out.Messages[i-1]) {
			d.shown[len(d.shown)-1] += " " + m.To.String()
		} else {
			d.show("  sends %s to %v", describe(&m), m.To)
		}
		d.watchMessage(&m, &view)
	}
	for _, a := range answers {
		if a.Proposed.Term != 0 {
			d.proposed = a.Proposed
			d.show("  tells the client: entry %d of term %d", a.Proposed.Index, a.Proposed.Term)
		}
		if a.Refusal != 0 {
			d.refusal = a.Refusal
			d.show("  refuses the client")
		}
	}
	rules := guest.Rules{ID: 1, Founders: d.members(), Servers: d.servers, Later: isProgram}
	if why := rules.Broken(in, out, &view); why != "" {
		d.giveUp(why, "")
	}
	d.armed, d.draw, d.running = d.armed|out.Arm, d.draw|out.Draw, d.running|out.Arm
	d.applied = max(d.applied, out.ApplyThrough)
}

func (d *desk) write(out *raft.Output) {
	w := &d.written
	if out.SaveHardState {
		if w.HardState != out.HardState && d.step >= 3 {
			d.show("  saves term %d and a vote for %v", out.HardState.CurrentTerm,
				out.HardState.VotedFor)
		}
		w.HardState = out.HardState
	}
	if out.InstallSnapshot {
		d.show("  installs a snapshot through entry %d", out.Snapshot.Index)
		d.watchSnapshot("installed", &out.Snapshot)
		w.Snapshot, d.installed, d.applied = out.Snapshot, out.Snapshot.Index, out.Snapshot.Index
		if out.CutThrough = out.Snapshot.Index; out.DiscardLog {
			w.Base, w.Entries = out.Snapshot.LogState, nil
		}
	}
	switch n := int(out.CutThrough) - int(w.Base.Index); {
	case out.CutThrough > w.Snapshot.Index:
		d.giveUp("the disk is told to drop entries that no snapshot covers",
			"Where does the snapshot end?")
	case n > len(w.Entries):
		d.giveUp("the disk keeps a log that ends before the snapshot",
			"When must the whole log be discarded?")
	case n > 0:
		w.Base = raft.LogState{Index: out.CutThrough, Term: w.Entries[n-1].Term}
		w.Entries = w.Entries[n:]
	}
	if kept := int(out.SaveFrom) - 1 - int(w.Base.Index); out.SaveFrom != 0 {
		if kept < 0 || kept > len(w.Entries) {
			d.giveUp(fmt.Sprintf("entry %d is saved, but has no place on the disk", out.SaveFrom),
				"Is the one before it there? Of two saves in one step, only the last counts.")
		}
		d.show("  saves %s from entry %d on", termsOf(out.Entries), out.SaveFrom)
		w.Entries, d.savedFrom = slices.Concat(w.Entries[:kept], out.Entries), out.SaveFrom
	}
	d.writes = out.SaveHardState || out.SaveFrom != 0 || out.InstallSnapshot || d.writes
}

// sync makes durable what is written, and tells the server.
func (d *desk) sync() {
	d.disk = d.written
	for syncs := 0; d.writes; syncs++ { // it may write again when it hears of it
		if syncs == 10 {
			d.show("  writes to its disk each time that it hears of a write")
			d.blame(3, "the disk is written without end",
				"Figure 2, State: what has changed is saved.",
				"The end of a write is a step, too. What has changed in it?")
			return
		}
		d.writes, d.disk = false, d.written
		in := persisted(&d.disk)
		d.feed(&in)
	}
}

// persisted returns the input that tells a server what its disk holds.
func persisted(disk *raft.Durable) raft.Input {
	has := raft.Persistence{HardState: disk.HardState, LogState: lastOn(disk)}
	return raft.Input{Type: raft.Persisted, Persistence: has}
}

// lastOn names the last entry on a disk.
func lastOn(disk *raft.Durable) raft.LogState {
	if n := len(disk.Entries); n > 0 {
		return raft.LogState{Index: disk.Base.Index + raft.Index(n), Term: disk.Entries[n-1].Term}
	}
	return disk.Base
}
