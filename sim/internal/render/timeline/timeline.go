// Package timeline prints the events of a run as text ([Story]) and shows where two runs diverge
// ([Diff]).
package timeline

import (
	"io"
	"math"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Options has the servers and clients of a story, and the way in which it is written.
type Options struct {
	Servers int    // n1 to this many, 1 to raft.MaxServers
	Clients uint32 // c1 to this many
	// Protocol is the protocol of the servers, if it has words of its own: see package vocabulary.
	Protocol string
	Origin   *record.Origin // nil for a run
	// Patience is how long servers may take to catch up before that is told as a danger.
	Patience vtime.Duration
	Verbose  bool // a line for each record, instead of one for each thing worth telling

	// Of what happened before From, or after To unless that is 0, there are no lines.
	From, To vtime.Time

	// Width is how many columns a line takes at most; what is longer goes on in the next line. At
	// least 48. 0 means 100, and in a verbose story no limit: a line a record, for other programs.
	Width int
	// Colour adds the sequences that colour a terminal. Without them the text is the same.
	Colour bool

	// Told, unless nil, is called with each line of a story that is not verbose, as it is told.
	Told func(Line)
}

// Line is a line of a story, for programs that show it in another form, such as a page.
type Line struct {
	// Event is the event in which it happened; 0 if that was worth telling only later.
	Event uint64     `json:"event"`
	At    vtime.Time `json:"at_ns"` // not before the last line's
	Who   string     `json:"who"`
	What  string     `json:"what"`
	Wrong bool       `json:"wrong,omitempty"` // something went wrong
}

// Story tells a run to people: a line for each thing that a person would tell, when it happened
// and to whom. It knows what the records say and nothing else, so that the same run gives the same
// text.
//
// A scene collects what one event causes at one server, and is told when it is complete. Lines that
// can wait, or repeat themselves, are folded into one. Start reading at [Story.Observe]:
//
//	scene.go             collects what belongs together
//	folds.go, repeats.go fold
//	page.go, colour.go   write the lines
//	logs.go              tells what the logs of real servers say
//
// The other files find the words, each for a part of Raft or for the clients.
type Story struct {
	options Options
	words   *vocabulary.Vocabulary
	page    page
	event   uint64
	now     vtime.Time

	followed  tracker.Servers
	margin    margin
	links     links
	servers   [raft.MaxServers + 1]shadow
	committed raft.Index // the highest that any server knew to be committed
	scene     scene

	clients  [][]asker         // by number
	commands map[uint64]string // in words, by digest
	entries  map[raft.LogState]string

	started raft.ServerSet  // in the present event
	ended   []record.Record // faults, in the present event, to be told
	stalls  []record.Record // likewise
	joined  raft.ServerSet  // since the run began
	gone    raft.ServerSet  // for good
	seats   raft.ServerSet  // with a column of their own, since the last head

	applies     fold // of what followers apply
	disks       fold // of what disks hold before it is committed
	compactions fold // of snapshots that servers take of their own, and what these stand for
	attempts    attempts
	losses      losses
	idle        idle

	logs logs // of real servers
}

// crowdMin is the number of servers from which on a story no longer names each of them. It tells of
// leaders, candidates, clients and faults, and counts the others.
const crowdMin = 10

// clientsMax is how many clients' open requests a story remembers. Of more it still tells.
const clientsMax = 4096

// rememberedMax is how many things a map remembers. Then it is emptied, so that a long run does not
// fill the machine.
const rememberedMax = 1 << 15

func remember[K comparable](m map[K]string, key K, what string) {
	if len(m) == rememberedMax {
		clear(m)
	}
	m[key] = what
}

// New returns a story written to w. Write errors end it; Close reports the first.
func New(w io.Writer, o Options) *Story {
	s := &Story{options: o, words: vocabulary.Of(o.Protocol).From(o.Origin)}
	s.followed.Founders = s.founders()
	s.commands, s.entries = make(map[uint64]string), make(map[raft.LogState]string)
	who := max(
		len("all"), len(raft.ServerID(o.Servers).String()), len(record.ClientName(o.Clients)),
	)
	if o.Origin != nil {
		who, s.logs.known = max(len("who"), widest(o.Origin.Names)), make(map[string]recurring)
	}
	s.page.begin(w, o.width(), o.Colour, who)
	s.page.origin = o.Origin
	s.clients = make([][]asker, min(o.Clients, clientsMax)+1)
	for id := range s.servers {
		s.servers[id].Server = s.followed.Server(raft.ServerID(id))
	}
	if !o.Verbose {
		s.writeHead()
	}
	return s
}

func (o *Options) width() int {
	switch {
	case o.Width != 0:
		return max(o.Width, pageWidthMin)
	case o.Verbose:
		return math.MaxInt
	}
	return pageWidth
}

// writeHead names the columns; the first time, before anybody joins, also the letters of the roles.
func (s *Story) writeHead() {
	if s.crowd() {
		s.page.row(row{when: "time", who: "who", what: "what"})
		return
	}
	s.seat()
	heads := ""
	for id := s.seats.Next(raft.None); id != raft.None; id = s.seats.Next(id) {
		heads += string('0' + rune(id%10))
	}
	what := "what"
	if s.joined == 0 {
		what += s.say(" (L leader, C %v, P %v, . follower, x down, z paused%s)", raft.Candidate,
			raft.PreCandidate, pick(s.options.Origin == nil, "", ", ? unknown"))
	}
	s.page.row(row{when: "time", roles: heads, who: "who", what: what})
}

func (s *Story) crowd() bool { return s.options.Servers >= crowdMin }

// Observe takes the next record of the run: it is a [record.Sink].
func (s *Story) Observe(r *record.Record) {
	if s.options.Verbose {
		s.writeRecord(r)
		return
	}
	if r.Server > raft.MaxServers || r.Peer > raft.MaxServers {
		return // there are no such servers
	}
	if r.Event != s.event {
		s.endEvent()
		if r.At > s.now || r.Kind != record.FaultBegan && r.Kind != record.FaultEnded {
			s.tellLinks() // once for all faults of an instant
		}
		if r.At > s.now {
			s.tellMargin()
		}
		s.event, s.now = r.Event, r.At
		s.flushStale()
	}
	if s.options.Origin != nil {
		s.gatherLine(r)
		return
	}
	s.observe(r)
}

func (s *Story) observe(r *record.Record) {
	if r.Verb == record.Stall {
		return // its server tells
	}
	if r.Kind != record.FaultEnded {
		s.tellEnded()
	}
	switch r.Kind {
	case record.Blocked:
		s.links.blocked[r.Server], s.links.changed = r.Servers, true
	case record.Retransmitted: // its arrival says so
	case record.Started:
		s.onStarted(r)
	case record.Invoked, record.Retried, record.Returned, record.Missed:
		s.onClient(r)
	case record.FaultEnded:
		s.onFaultEnded(r)
	case record.FaultBegan, record.Healed, record.Finished:
		s.onRun(r)
	case record.GroupsLed:
		s.onGroupsLed(r)
	case record.Stalled:
		s.stalls = append(s.stalls, *r)
	case record.Retired:
		s.onRetired(r)
	case record.Panicked:
		s.onPanicked(r)
	case record.Damaged, record.LogLost, record.LogRegained, record.Distrusted:
		s.onDisk(r)
	case record.Lost:
		s.onLost(r)
	case record.Delivered:
		s.open(r.Peer)
		s.scene.delivered = *r
	default:
		s.open(r.Server)
		s.gather(r)
	}
	s.followed.Observe(r)
	s.margin.stale = s.margin.stale || s.followed.ChangesMargin(r)
}

// endEvent tells the effects of the event.
func (s *Story) endEvent() {
	s.tellLines()
	s.tellEnded()
	s.closeScene()
	if s.started != 0 {
		s.tellStarted()
	}
	s.tellStalls()
	s.flushAppliesIfDone()
}

func (s *Story) tellStarted() {
	who := s.started
	s.started = 0
	as := "as followers"
	if learners := s.followed.Membership(who.Next(raft.None)).Learners & who; learners != 0 {
		as += "; " + names(learners) + pick(learners.Len() > 1, " are learners", " is a learner")
	}
	switch {
	case who.Len() == 1:
		s.tellOf(who.Next(raft.None), "starts as a follower with an empty disk")
	case who == s.members():
		s.tell(ofAll("all", "start with empty disks "+as))
	default:
		s.tell(ofAll("", names(who)+" start with empty disks "+as))
	}
}

// Pause tells the effects of the last event, before there is a next one. The story is the same as
// without a pause: folds stay folded.
func (s *Story) Pause() error {
	s.endEvent()
	return s.page.w.Flush()
}

// Close tells the remaining folds, and returns the first error of the writer.
func (s *Story) Close() error {
	s.endEvent()
	s.tellLinks()
	s.tellMargin()
	s.flush()
	return s.page.w.Flush()
}

// tell writes a line about the present moment.
func (s *Story) tell(r row) { s.tellAt(s.now, r) }

// tellAt writes a line about what had come to be so by a moment that has passed.
func (s *Story) tellAt(at vtime.Time, r row) {
	s.flushRepeats()
	r.roles = s.roles()
	s.write(at, r)
}

func (s *Story) write(at vtime.Time, r row) {
	if at < s.options.From || s.options.To != 0 && at > s.options.To {
		return
	}
	s.page.write(at, r)
	if s.options.Told == nil {
		return
	}
	line := Line{At: s.page.lastAt, Who: r.who, What: r.what, Wrong: r.whatStyle == alarming}
	if at == s.now {
		line.Event = s.event
	}
	s.options.Told(line)
}

// tellOf writes a line about what happened at a server.
func (s *Story) tellOf(id raft.ServerID, what string) { s.tell(s.of(id, what)) }

// of is a line about a server, ofClient one about a client, ofAll one about neither.
func (s *Story) of(id raft.ServerID, what string) row {
	return row{who: s.words.Own(id.String()), whoStyle: s.roleOf(id), what: what}
}

func ofClient(number uint32, what string) row {
	return row{who: record.ClientName(number), whoStyle: asking, what: what}
}

func ofAll(who, what string) row { return row{who: who, whoStyle: dim, what: what} }

// roles shows what each server is at this moment, a letter each, if they are few.
func (s *Story) roles() string {
	if s.crowd() {
		return ""
	}
	var strip [seatsMax]byte
	letters := strip[:0]
	for id := s.seats.Next(raft.None); id != raft.None; id = s.seats.Next(id) {
		letter := s.servers[id].letter()
		if s.options.Origin != nil && s.servers[id].State == 0 {
			letter = '?'
		}
		letters = append(letters, letter)
	}
	return string(letters)
}
