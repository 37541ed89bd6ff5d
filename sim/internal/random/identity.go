package random

// An Identity names a component of the simulation that uses randomness. Together with the seed, it
// determines the component's stream for the whole run. Crashes and restarts neither change the
// stream nor reset its ordinals.
//
//	bits 63-32  bits 31-0     constructor  used for
//	1           0             Nemesis      generating faults
//	2           id            Server       a server's timers and disk
//	3           from<<8 | to  Link         the network from one server to another
//	4           number        Client       a client's requests, targets, and timing
//	5           number        ClientLink   the network between a client and the servers
//	6           number        Fault        a fault's targets and timing
//	7           number        Group        another Raft group on the same machines
//	8           number        Similar      generating a variant of a saved run
//	9           0             Space        generating a scenario
//
// These numbers must never be changed or reused. Zero is not a valid Identity.
type Identity uint64

const (
	nemesisRange    Identity = 1 << 32
	serverRange     Identity = 2 << 32
	linkRange       Identity = 3 << 32
	clientRange     Identity = 4 << 32
	clientLinkRange Identity = 5 << 32
	faultRange      Identity = 6 << 32
	groupRange      Identity = 7 << 32
	similarRange    Identity = 8 << 32
	spaceRange      Identity = 9 << 32
)

// Nemesis returns the identity of the nemesis, which generates random faults.
func Nemesis() Identity { return nemesisRange }

// Server returns the identity of the server with the given ID.
func Server(id uint8) Identity { return serverRange | Identity(id) }

// Link returns the identity of the link from one server to another. Each direction has its own
// identity.
func Link(from, to uint8) Identity { return linkRange | Identity(from)<<8 | Identity(to) }

// Client returns the identity of the client with the given number.
func Client(number uint32) Identity { return clientRange | Identity(number) }

// ClientLink returns the identity of the links between a client and the servers, in both
// directions.
func ClientLink(number uint32) Identity { return clientLinkRange | Identity(number) }

// Fault returns the identity of the scenario's fault with the given number.
func Fault(number uint32) Identity { return faultRange | Identity(number) }

// Group returns the identity of one of the other Raft groups on the servers' machines.
func Group(number uint32) Identity { return groupRange | Identity(number) }

// Similar returns the identity of the given variant of a saved run.
func Similar(number uint32) Identity { return similarRange | Identity(number) }

// Space returns the identity of the generator of scenarios.
func Space() Identity { return spaceRange }

// A Purpose names the decision that a draw is used for. Draws for different purposes are
// independent, even within one event.
type Purpose uint64

// The numbers of purposes must never be changed or reused. Adding a purpose does not affect
// existing draws.
const (
	Latency      Purpose = 1  // latency of a message
	Loss         Purpose = 2  // whether a message is lost
	Duplicate    Purpose = 3  // whether a message is duplicated
	CopyLatency  Purpose = 4  // latency of the duplicate
	ElectionWait Purpose = 5  // election timeout
	SyncLatency  Purpose = 6  // latency of a disk sync
	Operation    Purpose = 7  // the action of a request: put, get, delete
	Key          Purpose = 8  // the key of a request
	ThinkTime    Purpose = 9  // a client's pause between requests
	Target       Purpose = 10 // the server that a fault or request targets
	Value        Purpose = 11 // the value to write

	Route     Purpose = 20 // the server that a client tries if it knows no leader
	Arrival   Purpose = 21 // arrival time of a client's next request
	ValueSize Purpose = 22 // size of a value
	Backoff   Purpose = 23 // jitter of the delay before a retry

	FaultLoss      Purpose = 30 // whether a fault drops a message
	FaultDuplicate Purpose = 31 // whether a fault duplicates a message
	Tail           Purpose = 32 // whether a message or sync has tail latency
	TailDelay      Purpose = 33 // the extra tail latency
	CopyTail       Purpose = 34 // like Tail, for a duplicate
	CopyTailDelay  Purpose = 35 // like TailDelay, for a duplicate
	Slow           Purpose = 36 // whether a fault delays a message
	SlowDelay      Purpose = 37 // the delay that a fault adds to a message or sync
	CopySlowDelay  Purpose = 38 // like SlowDelay, for a duplicate
	SyncLie        Purpose = 39 // whether a sync falsely reports success

	StepTime Purpose = 40 // duration of a step on a slow CPU
	Drift    Purpose = 41 // drift of a server's clock

	FaultWait   Purpose = 42 // time until the next nemesis fault
	FaultKind   Purpose = 43 // kind of a nemesis fault
	FaultTarget Purpose = 44 // target of a nemesis fault
	FaultLength Purpose = 45 // duration of a fault
	FaultAmount Purpose = 46 // magnitude of a fault
	FaultShape  Purpose = 47 // other parameters of a fault
	SwarmSwitch Purpose = 48 // whether a kind of fault is enabled in this run
	SwarmRate   Purpose = 49 // frequency of the enabled faults
	Setting     Purpose = 50 // a setting that is sampled once per run
	Core        Purpose = 51 // which servers heal in the healing phase

	CrashFate       Purpose = 52 // whether a crash reorders, tears, or drops unsynced writes
	WriteFate       Purpose = 53 // how much of an unsynced write survives
	TornAt          Purpose = 54 // the byte at which a write is torn
	SyncFailure     Purpose = 55 // whether a sync fails
	DamageFate      Purpose = 56 // whether a disk is damaged at random
	MisdirectTarget Purpose = 57 // the write that a misdirected write overwrites
	RottenPart      Purpose = 60 // whether bit rot hits a record or the journal boundary
	RottenRecord    Purpose = 61 // the record that bit rot hits
	RottenBit       Purpose = 62 // the bit that flips

	Protocol Purpose = 70 // random numbers that a guest implementation requests

	CandidateWait Purpose = 71 // a candidate's timeout, if it is configured separately
	FaultStart    Purpose = 72 // start time of a fault
	Refusal       Purpose = 73 // time until a sender sees a connection error
	StallGap      Purpose = 74 // number of statements until a thread stalls
	StallLength   Purpose = 75 // duration of a stall

	Retransmission Purpose = 76 // the fate of a retransmitted message
	PollInterval   Purpose = 77 // time between a follower's polls, with HashiCorp's timers
	TickPhase      Purpose = 78 // phase of a server's ticks, with etcd's timers

	Deployment Purpose = 90 // randomized deployment options; see world.Ranges

	SpuriousWait   Purpose = 100 // time until the next spurious input
	SpuriousServer Purpose = 101 // the server that receives it
	SpuriousDetail Purpose = 102 // the peer or timer that it names
	SnapshotDelay  Purpose = 103 // entries by which a snapshot is late
	SkipCompaction Purpose = 104 // whether a disk keeps compacted entries
	LimitFactor    Purpose = 105 // the factor by which a server's limit differs
	EmptyValue     Purpose = 106 // whether a value is empty
	ReadsList      Purpose = 107 // whether a get reads a list
	PreloadSample  Purpose = 108 // the preloaded keys that the final reads include

	ResumeOrder Purpose = 110 // the input that a resumed black box reads next

	BinaryValue   Purpose = 150 // whether a value is binary
	ValueAffixes  Purpose = 151 // the first and last bytes of a binary value
	RestoredBytes Purpose = 152 // the part of a snapshot that a failing restore reads
)
