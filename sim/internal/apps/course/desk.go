package course

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/memdisk"
	"raftkv/sim/internal/vocabulary"
)

// desk has one server, n1, with its disk. The exercises play all others.
type desk struct {
	protocol *guest.Protocol
	asked    int   // the last step that is judged
	step     int   // whose exercises are tried
	past     *past // what n1 has behind it when an exercise begins; nil for nothing
	passed   int
	panicked bool // whether n1 panicked in the last exercise
	mistake  *Mistake
	table
}

// table is what belongs to one exercise.
type table struct {
	guest.Guest
	origin
	servers       int
	peers         [4]peer // those that catch up
	disk, written memdisk.Disk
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
	gotVote     bool // the input is a vote
	sent        []raft.Message
	armed, draw raft.TimerSet
	savedFrom   raft.Index
	proposed    raft.LogState
	refusal     raft.Refusal
}

func (d *desk) end() {
	if p, isProgram := d.Guest.(guest.Program); isProgram {
		p.Close()
	}
}

// start replaces n1 by a fresh server in a cluster of that size, and gives it its past.
func (d *desk) start(servers int) {
	d.end()
	d.table = table{servers: servers, peers: [...]peer{2: {id: 2}, 3: {id: 3}}}
	d.show("n1 starts in a cluster of %d servers", servers)
	if d.boot(); d.past != nil {
		d.past.live(d)
		v := d.View()
		d.origin, d.installed = origin{v.Last, v.CurrentTerm}, 0
	}
}

// crash starts the server again with what its disk holds.
func (d *desk) crash() {
	d.show("n1 crashes and restarts with %s", diskOf(&d.disk))
	d.end()
	d.boot()
	d.show("  is %s", d.state())
}

func (d *desk) boot() {
	const ms = 1_000_000
	from := guest.Start{
		ID: 1, Founders: d.members(), Again: d.Guest != nil, Disk: d.disk.Durable, Heartbeats: 3,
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
	d.effects = effects{gotVote: in.Type == raft.Receive && in.Message.VoteGranted}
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
		d.show("  resets its election timer")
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
			d.show("  accepts the request as entry %d of term %d", a.Proposed.Index,
				a.Proposed.Term)
		}
		if a.Refusal != 0 {
			d.refusal = a.Refusal
			d.show("  rejects the request")
		}
	}
	rules := guest.Rules{ID: 1, Founders: d.members(), Servers: d.servers, Later: isProgram}
	if why := rules.Broken(in, out, &view); why != "" {
		d.giveUp("invalid-output", vocabulary.PanicText(why), "")
	}
	d.armed, d.draw, d.running = d.armed|out.Arm, d.draw|out.Draw, d.running|out.Arm
	d.applied = max(d.applied, out.ApplyThrough)
}
