package frozen

import (
	"regexp"
	"strconv"
	"strings"

	"raftkv/sim/internal/vtime"
)

// A Note is a kind of line that a machine, and not its process, adds to the output of a whole
// server. It is the beginning of the text of a Printed record whose field Success is set.
type Note string

// The notes that programs interpret. They are file format and must not change.
const (
	Terminated     Note = "receives SIGTERM"
	ShortRead      Note = "gets a short TCP read: "
	NotImplemented Note = "gets ENOSYS from "       // precedes a system call
	Recovers       Note = "recovers from a panic: " // precedes its value
	// HoldsRequests describes a new leader. All other notes are about whole servers.
	HoldsRequests Note = "holds requests for raft.takeover_delay, as it cannot reach every voter"
	// Reaches and Misses precede the name of a program's own coverage point, which is also the key
	// of the record.
	Reaches Note = "reaches the assertion "
	Misses  Note = "has yet to reach the assertion "
	// Fails and Panics precede a failure that does not end the run.
	Fails  Note = "fails the assertion "
	Panics Note = "ends with a panic: "

	// Endless precedes the kind of a computation that may never end, and the reason to think so.
	Endless Note = "may be in an endless "

	Descriptors Note = "has many open descriptors: "         // precedes their number
	OddValue    Note = "returns more than a written value: " // precedes the response
	NoFile      Note = "has no file to damage that matches " // precedes a pattern

	EmptyElement Note = "returns a list with an empty element: " // precedes the response
	LargeState   Note = "returns a state that is too large to compare in full"
	NeverWaits   Note = "has not waited since its first response"

	// These precede a call of the operator, whose name is the key of the record.
	Called    Note = "receives the call "
	Completes Note = "completes the call "
	Declines  Note = "fails the call "
	// These follow each round of the operator's requests for the state. Any member has the record.
	// StatesDiffer precedes the states, and NoState the server and its response.
	StatesAgree  Note = "sees the same state on all members"
	StatesDiffer Note = "sees different states: "
	NoState      Note = "sees that a member does not return its state: "

	// Records precedes a line of the history of a workload program.
	Records Note = "records "

	// These precede the reason why a membership change ends early. Any member has the record.
	// The key of the record is the name of the call.
	Skipped    Note = "sees a membership change skipped: "
	Unfinished Note = "sees a membership change abandoned: "
	// Unexcused replaces Unfinished if no server has rejected the change, and all of them work.
	Unexcused Note = "sees a membership change fail in a healed cluster: "

	// These say what the operator knows of a server. Each server begins as a voter.
	IsVoter      Note = "is a voter"
	IsLearner    Note = "is a learner"
	MayBeLearner Note = "may be a voter or a learner"
	MayBeMember  Note = "may or may not be a member"
	IsRemoved    Note = "is not a member"
	// IsRestarted precedes the crash with which the operator ends a process after healing.
	IsRestarted Note = "is restarted, because its disk has failed a call"
	// IsErased precedes the restart of a machine as a new server.
	IsErased Note = "gets an empty disk"
)

// PanicSite precedes the function that panicked, at the end of a [Recovers] note.
const PanicSite = ", in "

// NoteOf splits the text of a note into its kind and the rest. The kind is "" if it is unknown.
func NoteOf(text string) (kind Note, rest string) {
	for _, kind := range []Note{
		Terminated, ShortRead, NotImplemented, Recovers, Reaches, Misses, Fails, Panics,
		Descriptors, OddValue, Called, Completes, Declines, IsVoter, IsLearner, MayBeLearner,
		MayBeMember, IsRemoved, IsErased, Skipped, Unfinished, Unexcused, NoFile, Endless,
		IsRestarted, StatesAgree, StatesDiffer, NoState, Records, EmptyElement, LargeState,
		NeverWaits,
	} {
		if rest, ok := strings.CutPrefix(text, string(kind)); ok {
			return kind, rest
		}
	}
	return "", text
}

// With returns the text of a note of kind n.
func (n Note) With(rest string) string { return string(n) + rest }

// ExitStatus returns the text of the Crashed record of a process that has ended by itself.
func ExitStatus(status int) string { return "status " + strconv.Itoa(status) }

// KilledBySIGTERM is the exit status of a process that does not handle that signal.
const KilledBySIGTERM = 128 + 15

// KillDelay is the time that a whole server has to exit after SIGTERM, as under Docker.
const KillDelay = 10 * vtime.Second

// lostWrites matches the note about the writes to a file that a power loss has discarded.
var lostWrites = regexp.MustCompile(`(?s)^loses \d+ of \d+ unsynced writes to (.*?)` +
	`(, in whole or in part|, except the first \d+ bytes of one)?` +
	`(; the file ends in -?\d+ zero bytes)?(; the file is cut to \d+ bytes)?$`)

// LostFile returns the path in the note of a power loss, or "" if a change of a name was lost.
func LostFile(text string) string {
	if match := lostWrites.FindStringSubmatch(text); match != nil {
		return match[1]
	}
	return ""
}
