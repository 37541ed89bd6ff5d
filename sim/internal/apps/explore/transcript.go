package explore

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/text"
)

// Place is a place in a transcript: after so many commands, or at the end of the part whose comment
// begins with a label such as (c). The zero Place is where the cluster has been set up.
type Place struct {
	Commands int
	Label    string // without its parentheses
}

// Read makes a place in a transcript of testdata/raft the moment of the scope.
func (s *Scope) Read(transcript, from string, until Place) error {
	commands, err := commandsOf(transcript, until)
	if err != nil {
		return err
	}
	p := player{life: life{scope: s}}
	slow := s.SlowDisks
	s.From, s.SlowDisks = from, true // a transcript says when disks sync
	for i, c := range commands {
		if err := p.play(c.words[0], c.words[1:]); err != nil {
			return fmt.Errorf("line %d, command %d: %s: %w", c.line, i+1, text.Line(c.words[0]),
				err)
		}
	}
	s.SlowDisks = slow
	for i, one := range p.servers {
		copied := *one
		p.server = &copied
		p.resetSnapshotAt()
		p.forgetIrrelevant()
		p.servers[i] = p.server
	}
	for _, n := range p.flying {
		p.messages = append(p.messages, p.numbered[n-1])
	}
	p.survey()
	return nil
}

// line is a command of a transcript.
type line struct {
	line  int
	words []string
}

// commandsOf returns the commands of a transcript until a place. Each stands above a line of four
// dashes, and what it prints below that, until an empty line.
func commandsOf(transcript string, until Place) (all []line, err error) {
	found, prints := false, false
	for i, one := range strings.Split(transcript, "\n") {
		words := strings.Fields(one)
		switch {
		case len(words) == 0 || words[0] == "----":
			prints = len(words) > 0
		case prints:
		case words[0][0] != '#':
			all = append(all, line{i + 1, words})
		case len(words) > 1 && words[1][0] == '(' && found:
			return all, nil
		case len(words) > 1:
			found = found || words[1] == "("+until.Label+")"
		}
	}
	switch isEvent := func(l line) bool { return l.words[0] != "nodes" && l.words[0] != "given" }; {
	case len(all) == 0 || all[0].words[0] != "nodes":
		return nil, errors.New(`not a transcript: the first command must be "nodes"`)
	case found:
	case until.Label != "":
		return nil, fmt.Errorf("no part has the label (%s)", text.Line(until.Label))
	case until.Commands > len(all):
		return nil, fmt.Errorf("the transcript has only %s", text.Count(len(all), "command"))
	case until.Commands > 0:
		all = all[:until.Commands]
	case slices.ContainsFunc(all, isEvent):
		all = all[:slices.IndexFunc(all, isEvent)]
	}
	return all, nil
}

// player carries out the commands of a transcript, as raft/transcript_test.go describes them.
type player struct {
	life
	*moment
	numbered []raft.Message // all that were sent
	flying   []int          // the numbers of those on their way, from 1
}

// arguments are the words after a command.
type arguments []string

// value returns what stands behind key=, and whether that is there; a key alone has "".
func (a arguments) value(key string) (string, bool) {
	for _, word := range a {
		if name, value, _ := strings.Cut(word, "="); name == key {
			return strings.Trim(value, "()"), true
		}
	}
	return "", false
}

func (a arguments) number(key string) int {
	value, _ := a.value(key)
	n, _ := strconv.ParseUint(value, 10, 16)
	return int(n)
}

// named returns the servers that the arguments name; all if they name none.
func (p *player) named(a arguments) (named raft.ServerSet) {
	for _, word := range a {
		named |= setOf(word)
	}
	return cmp.Or(named, p.present)
}

func (p *player) play(command string, a arguments) error {
	switch command {
	case "nodes":
		return p.nodes(a)
	case "state", "log", "membership", "progress", "network", "check":
	case "deliver", "drop", "duplicate":
		p.convey(command, a)
	case "partition", "heal":
		p.partition(a)
	case "stabilize":
		return p.stabilize()
	default:
		named := p.named(a)
		if named&^p.present != 0 {
			return fmt.Errorf("unknown server %v", named&^p.present)
		}
		for id := named.Next(raft.None); id != raft.None; id = named.Next(id) {
			if err := p.tell(command, id, a); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *player) nodes(a arguments) error {
	_, preVote := a.value("pre_vote")
	_, checkQuorum := a.value("check_quorum")
	_, lease := a.value("lease")
	n, o := a.number("n"), raft.Options{
		BatchMax: a.number("batch"), InflightMax: a.number("inflight"),
		InflightBytes: a.number("bytes"), ProposalsMax: a.number("proposals"),
		PreVote: preVote, CheckQuorum: checkQuorum,
	}
	if n < 1 || n > placesMax || lease || p.scope.Protocol != "" {
		return fmt.Errorf("explore supports only 1 to %d servers of protocol raft, without leases",
			placesMax)
	}
	all := raft.Servers(n)
	*p = player{life: life{scope: p.scope}}
	p.moment = &moment{present: all, founders: raft.Membership{Voters: all}, options: o}
	p.scope.moment, p.led = p.moment, map[raft.Term]raft.ServerID{}
	p.scope.adopt(o)
	for id := range raft.ServerID(n) {
		p.begin(id+1, p.founders, o)
		p.servers = append(p.servers, p.server)
	}
	return nil
}

// tell carries out a command that is about one server.
func (p *player) tell(command string, id raft.ServerID, a arguments) error {
	s := p.servers[id-1]
	timer := a[min(1, len(a)):]
	switch {
	case command == "given":
		p.give(s, a)
	case command == "restart":
		p.down = p.down.Without(id)
	case command == "crash":
		p.down = p.down.With(id)
		p.let(id, crash, nil)
	case command == "persist" && a.number("writes") == 1 && s.canHappen(persistFirst):
		p.let(id, persistFirst, nil)
	case command == "persist" && a.number("writes") <= 1:
		if s.behind {
			p.let(id, persist, nil)
		}
	case command == "propose":
		p.let(id, propose, nil)
	case command == "timeout" && (len(timer) == 0 || timer[0] == "election"):
		p.let(id, timeout, nil)
	case command == "timeout" && timer[0] == "heartbeat":
		p.let(id, heartbeat, nil)
	case command == "timeout" && timer[0] == "minimum":
		p.let(id, silence, nil)
	default:
		return errors.New("explore does not support this command; choose an earlier start state")
	}
	return nil
}

// give writes the disk of a server, which starts from it.
func (p *player) give(s *server, a arguments) {
	given := *s
	vote, _ := a.value("vote")
	given.disk = disk{}
	given.disk.CurrentTerm = raft.Term(a.number("term"))
	given.disk.VotedFor = setOf(vote).Next(raft.None)
	terms, _ := a.value("log")
	for _, term := range strings.FieldsFunc(terms, func(r rune) bool { return r == ',' }) {
		entry := raft.Entry{Term: raft.Term(arguments{"=" + term}.number("")), Kind: raft.Command}
		given.disk.Entries = append(given.disk.Entries, entry)
		p.decided = max(p.decided, entry.Term)
	}
	p.servers[s.ID()-1], p.given = &given, true
	p.let(s.ID(), crash, nil)
}

// let has something happen to a server.
func (p *player) let(id raft.ServerID, a act, m *raft.Message) {
	e := event{act: a, message: m, before: p.servers[id-1]}
	if a == propose {
		e.number = 100 + len(p.events) // no command of a search has that number
	}
	p.happen(e.before, a, m, e.number)
	e.after, e.sent = p.server, slices.Clone(p.sent)
	p.servers[id-1], p.events = e.after, append(p.events, e)
	if p.moment.broken == nil {
		p.moment.broken = p.life.broken
	}
	if p.Role == raft.Leader {
		p.led[p.CurrentTerm] = cmp.Or(p.led[p.CurrentTerm], id)
	}
	if len(p.applied) > len(p.committed.entries) {
		p.committed = committed{p.applied, p.CurrentTerm}
	}
	for _, sent := range e.sent {
		if p.numbered = append(p.numbered, sent); !p.blocked[id].Has(sent.To) {
			p.flying = append(p.flying, len(p.numbered))
		}
	}
}

// convey delivers, drops or copies the messages that the arguments select.
func (p *player) convey(command string, a arguments) {
	for _, n := range slices.Clone(p.flying) {
		m := p.numbered[n-1]
		fits := func(key, value string) bool {
			want, said := a.value(key)
			return !said || want == value
		}
		byNumber := len(a) > 0 && a[0][0] == '#'
		if !fits("from", m.From.String()) || !fits("to", m.To.String()) ||
			!fits("type", m.Type.String()) || byNumber && !slices.Contains(a, "#"+strconv.Itoa(n)) {
			continue
		}
		if command == "duplicate" {
			p.numbered = append(p.numbered, m)
			p.flying = append(p.flying, len(p.numbered))
			continue
		}
		p.flying = slices.DeleteFunc(p.flying, func(other int) bool { return other == n })
		if command == "deliver" && !p.down.Has(m.To) {
			p.let(m.To, 0, &m)
		}
	}
}

// partition blocks the links between sides, and no others.
func (p *player) partition(sides arguments) {
	clear(p.blocked[:])
	for id := raft.ServerID(1); p.present.Has(id) && len(sides) > 0; id++ {
		p.blocked[id] = p.present
		for _, side := range sides {
			if setOf(side).Has(id) {
				p.blocked[id] &^= setOf(side)
			}
		}
	}
	p.flying = slices.DeleteFunc(p.flying, func(n int) bool {
		return p.blocked[p.numbered[n-1].From].Has(p.numbered[n-1].To)
	})
}

// stabilize syncs and delivers until nothing is left.
func (p *player) stabilize() error {
	const rounds = 1000
	for range rounds {
		p.play("persist", nil)
		if len(p.flying) == 0 && !slices.ContainsFunc(p.servers, (*server).isBehind) {
			return nil
		}
		p.convey("deliver", nil)
	}
	return errors.New("the cluster does not stabilize")
}

func (s *server) isBehind() bool { return s.behind }
