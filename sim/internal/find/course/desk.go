package course

import (
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/run/guard"
)

// desk has one server, n1, with its disk. The exercises play all others.
type desk struct {
	protocol *guest.Protocol
	passed   int
	mistake  *Mistake
	table
}

// table is what belongs to one exercise.
type table struct {
	guest.Guest
	servers       int
	disk, written raft.Durable
	isSlow        bool // the disk syncs only when it is told to
	isStuck       bool
	shown         []string

	// Of the last input, and of the sync after it.
	sent        []raft.Message
	armed, draw raft.TimerSet
	refusal     raft.Refusal

	applied   raft.Index // since the last start
	installed raft.Index // by the last snapshot
}

// exercise lets a fresh server of a cluster of three do something, unless an earlier one has
// failed. It is the named mistake if that is not right, or if the server panics.
func (d *desk) exercise(name, rule, question string, isRight func() bool) {
	if d.mistake != nil {
		return
	}
	d.table = table{servers: 3}
	if d.try(isRight) {
		d.passed++
		return
	}
	d.mistake = &Mistake{Name: name, Rule: rule, Question: question, Shown: d.shown}
	if d.isStuck {
		d.mistake = &Mistake{
			Name: "a step does not return", Shown: d.shown,
			Question: "Nothing else happens during a step. What is it waiting for?",
		}
	}
}

// place says where in a student's program a panic has begun.
func place() string {
	callers := make([]uintptr, 32)
	for frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)]); ; {
		if f, more := frames.Next(); strings.HasPrefix(f.Function, "main.") {
			return fmt.Sprintf(", at %s:%d", path.Base(f.File), f.Line)
		} else if !more {
			return ""
		}
	}
}

// try reports whether the server returns from all its steps, and is right.
func (d *desk) try(isRight func() bool) (right bool) {
	defer func() {
		if p := recover(); p != nil {
			stuck, isStuck := p.(guard.Stuck)
			if !isStuck {
				panic(p)
			}
			d.show("  %s", stuck)
			d.isStuck = true
		}
	}()
	guard.Do("a step", nil, func(c *guard.Call) {
		returned := false
		defer func() {
			if !returned {
				d.show("  panics: %s", guard.Said(recover(), raft.ServerID(1))+place())
				c.Survive()
			}
		}()
		right = isRight()
		d.end()
		returned = true
	})
	return right
}

func (d *desk) show(format string, arguments ...any) {
	d.shown = append(d.shown, fmt.Sprintf(format, arguments...))
}

func (d *desk) end() {
	if p, isProgram := d.Guest.(guest.Program); isProgram {
		p.Close()
	}
}

// start starts the server in a cluster of that size.
func (d *desk) start(servers int) {
	if d.servers = servers; d.Guest == nil {
		d.show("n1 starts, one of %d servers", servers)
	}
	const ms = 1_000_000
	from := guest.Start{
		ID: 1, Founders: d.members(), Again: d.Guest != nil, Disk: d.disk, Heartbeats: 3,
		Random: func(int) int { return 0 }, MinElection: 150 * ms, MaxElection: 300 * ms,
		Heartbeat: 50 * ms,
	}
	from.Disk.Entries = slices.Clone(d.disk.Entries)
	var out raft.Output
	d.end()
	d.Guest, d.written, d.applied = d.protocol.Start(&from, &out), d.disk, d.disk.Snapshot.Index
	d.sent, d.armed, d.draw = nil, 0, 0
	d.carryOut(&raft.Input{}, &out)
}

func (d *desk) members() raft.Membership { return raft.Membership{Voters: raft.Servers(d.servers)} }

// crash starts the server again with what its disk holds.
func (d *desk) crash() {
	d.show("n1 crashes, and starts with term %d, a vote for %v, %s", d.disk.CurrentTerm,
		d.disk.VotedFor, logOf(d.disk.Snapshot.Index, d.disk.Entries))
	d.start(d.servers)
}

// give gives the server an input, which is told in these words.
func (d *desk) give(words string, in raft.Input) {
	if d.Guest == nil {
		d.start(d.servers)
	}
	was := d.state()
	d.sent, d.armed, d.draw, d.refusal = nil, 0, 0, 0
	d.show("%s", words)
	first := len(d.shown)
	d.step(&in)
	if !d.isSlow {
		d.sync()
	}
	if now := d.state(); now != was {
		d.shown = slices.Insert(d.shown, first, "  is "+now)
	}
	if d.armed.Has(raft.ElectionTimer) {
		d.show("  restarts its election timer")
	}
	if len(d.shown) == first {
		d.show("  does nothing")
	}
}

// state says what the server is.
func (d *desk) state() string {
	v := d.View()
	var entries []raft.Entry
	for i := v.First; i <= v.Last.Index; i++ {
		entries = append(entries, d.Entry(i))
	}
	return fmt.Sprintf("%v in term %d, with %s, commitIndex %d", v.Role, v.CurrentTerm,
		logOf(v.First-1, entries), v.Commit.Index)
}

func (d *desk) step(in *raft.Input) {
	for more := true; more; in = new(raft.Input) {
		var out raft.Output
		d.Step(in, &out)
		d.carryOut(in, &out)
		p, isProgram := d.Guest.(guest.Program)
		more = isProgram && p.HasMore()
	}
}

// carryOut does what an output says. An output that makes no sense is a panic.
func (d *desk) carryOut(in *raft.Input, out *raft.Output) {
	p, isProgram := d.Guest.(guest.Program)
	view := d.View()
	rules := guest.Rules{ID: 1, Founders: d.members(), Servers: d.servers, Later: isProgram}
	if why := rules.Broken(in, out, &view); why != "" {
		panic(why)
	}
	d.armed, d.draw, d.refusal = d.armed|out.Arm, d.draw|out.Draw, max(d.refusal, out.Refusal)
	if isProgram {
		for _, a := range p.Answers() {
			d.refusal = max(d.refusal, a.Refusal)
		}
	}
	d.applied = max(d.applied, out.ApplyThrough)
	d.write(out)
	for i, m := range out.Messages {
		m.Entries = slices.Clone(m.Entries)
		if d.sent = append(d.sent, m); i > 0 && describe(&m) == describe(&out.Messages[i-1]) {
			d.shown[len(d.shown)-1] += " " + m.To.String()
		} else {
			d.show("  sends %s to %v", describe(&m), m.To)
		}
	}
}

func (d *desk) write(out *raft.Output) {
	w := &d.written
	if out.SaveHardState {
		w.HardState = out.HardState
	}
	if out.InstallSnapshot {
		d.show("  installs a snapshot through entry %d", out.Snapshot.Index)
		w.Snapshot, d.installed, d.applied = out.Snapshot, out.Snapshot.Index, out.Snapshot.Index
		if out.CutThrough = out.Snapshot.Index; out.DiscardLog {
			w.Base, w.Entries = out.Snapshot.LogState, nil
		}
	}
	if n := int(out.CutThrough) - int(w.Base.Index); n > len(w.Entries) {
		panic("it keeps a log that ends before the snapshot")
	} else if n > 0 {
		w.Base = raft.LogState{Index: out.CutThrough, Term: w.Entries[n-1].Term}
		w.Entries = w.Entries[n:]
	}
	if kept := int(out.SaveFrom) - 1 - int(w.Base.Index); out.SaveFrom != 0 {
		if kept < 0 || kept > len(w.Entries) {
			panic(fmt.Sprintf("its disk has no place for entry %d", out.SaveFrom))
		}
		w.Entries = slices.Concat(w.Entries[:kept], out.Entries)
	}
}

// sync makes durable what is written, and tells the server.
func (d *desk) sync() {
	for range 10 { // it may write again when it hears of it
		was := d.disk
		if d.disk = d.written; was.HardState == d.disk.HardState && was.Base == d.disk.Base &&
			slices.Equal(was.Entries, d.disk.Entries) {
			return
		}
		last := d.disk.Base
		if n := len(d.disk.Entries); n > 0 {
			last = raft.LogState{Index: last.Index + raft.Index(n), Term: d.disk.Entries[n-1].Term}
		}
		d.step(&raft.Input{Type: raft.Persisted, Persistence: raft.Persistence{
			HardState: d.disk.HardState, LogState: last,
		}})
	}
}

// logOf lists the terms of entries that come after an index.
func logOf(after raft.Index, entries []raft.Entry) string {
	var terms []string
	for i, e := range entries {
		if len(entries) <= 8 || i < 3 || i >= len(entries)-3 {
			terms = append(terms, fmt.Sprint(e.Term))
		} else if i == 3 {
			terms = append(terms, fmt.Sprintf("(%d more)", len(entries)-6))
		}
	}
	words := "log [" + strings.Join(terms, " ") + "]"
	if after > 0 {
		return fmt.Sprintf("a snapshot through entry %d and %s", after, words)
	}
	return words
}

// describe tells a message in the words of Figure 2. Entries are given by their terms.
func describe(m *raft.Message) string {
	words := fmt.Sprintf("%v term=%d", m.Type, m.Term)
	switch m.Type {
	case raft.RequestVote:
		return words + fmt.Sprintf(" lastLogIndex=%d lastLogTerm=%d", m.LastLogIndex, m.LastLogTerm)
	case raft.RequestVoteResponse:
		return words + fmt.Sprintf(" voteGranted=%v", m.VoteGranted)
	case raft.AppendEntries:
		return words + fmt.Sprintf(" prevLogIndex=%d prevLogTerm=%d entries=%s leaderCommit=%d",
			m.PrevLogIndex, m.PrevLogTerm, logOf(0, m.Entries)[len("log "):], m.LeaderCommit)
	case raft.InstallSnapshot:
		return words + fmt.Sprintf(" lastIncludedIndex=%d lastIncludedTerm=%d",
			m.LastIncluded.Index, m.LastIncluded.Term)
	case raft.InstallSnapshotResponse:
		return words + fmt.Sprintf(" done=%v matchIndex=%d", m.Done, m.MatchIndex)
	}
	if m.Success {
		return words + fmt.Sprintf(" success=true matchIndex=%d matchTerm=%d", m.MatchIndex,
			m.MatchTerm)
	}
	return words + fmt.Sprintf(" success=false conflictIndex=%d", m.ConflictIndex)
}
