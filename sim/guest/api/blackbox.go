package guest

import raft "raftkv/raft/api"

// A BlackBox is one server's instance of an implementation that keeps its messages, log, and disk
// format to itself. It exists from the server's start until its next crash. The simulator passes it
// events, and it acts by calling its [Host]. Every method must return without waiting.
//
// The simulator sees only which commands a black box applies and, optionally, its role and term. It
// runs the checks that are sound for that information.
type BlackBox interface {
	// Deliver handles a message that another server passed to [Host.Send].
	Deliver(from raft.ServerID, data string)
	// Lost reports that the network dropped a message that this instance sent. It is called only if
	// [Protocol].Losses is set.
	Lost(to raft.ServerID, data string)
	// Alarm reports that a timer set with [Host.SetTimer] has expired.
	Alarm(timer uint64)
	// Submit asks the server to replicate a command. The server may drop the command silently, or
	// call [Host.Reject] now or later.
	Submit(request uint64, command string)
	// Synced reports that the oldest unfinished [Host.BeginSync] has completed.
	Synced()
	// Describe is called at the end of a run that did not converge. It may call [Host.Print] to
	// explain what the server is waiting for. Its other actions are ignored.
	Describe()
	// Close terminates the instance when its server crashes or the run ends.
	Close()
}

// A Host provides a [BlackBox] with a clock, a network, a disk, and a state machine. The calls take
// effect in order, and the server can crash between any two of them.
type Host interface {
	// Now returns the server's monotonic clock, in nanoseconds since the start of the run. The
	// server's wall clock reads now + ahead.
	Now() (now, ahead int64)
	// SetTimer makes a timer expire once, after the given number of nanoseconds. It replaces any
	// earlier setting of that timer. A negative duration cancels the timer.
	SetTimer(timer uint64, after int64)

	// Send sends data to a server. The name appears in timelines and is not delivered.
	Send(to raft.ServerID, name, data string)

	// Load returns the contents of a file, or "" if the file does not exist.
	Load(file string) string
	// Append appends data to a file, and Replace replaces the file's contents. Each write is
	// atomic. A crash may lose the writes that no sync covers, but never reorders them.
	Append(file, data string)
	Replace(file, data string)
	// Sync makes all earlier writes durable, like a blocking fsync. It returns at once, but later
	// calls take effect, and further events arrive, only after the sync has completed. If all
	// earlier writes are already durable, the sync takes no time.
	Sync()
	// BeginSync starts to make all earlier writes durable while the server keeps running. The
	// completion is reported by [BlackBox.Synced].
	BeginSync()

	// Applied applies a committed command to the state machine, which responds to the client.
	// Indexes start at 1 and must increase. They may skip the implementation's own entries, such as
	// no-ops and configurations. An empty command is ignored.
	Applied(index raft.Index, command string)
	// Reject tells the client that the command of a request will never be applied.
	Reject(request uint64)
	// Snapshot returns the state of the state machine, including its last applied index.
	Snapshot() string
	// Restore replaces the state machine with a snapshot from any server. The state machine is
	// empty after each start, so a server must restore a snapshot or apply its log again.
	Restore(snapshot string)

	// ReportRole reports the server's role and term; see [Protocol].Roles.
	ReportRole(role raft.Role, term raft.Term)
	// Print adds lines of debug output to the trace.
	Print(text string)
}

// A Describer decodes the messages of a black box for the report of a failure. It is used only
// after a run, and belongs to no server.
type Describer interface {
	// Describe returns the fields of a message that was passed to [Host.Send], as one line of text.
	// It returns "" if they are unknown.
	Describe(name, data string) string
	// Close releases the Describer.
	Close()
}

// A Setting is a named value that a scenario passes to an implementation. The simulator does not
// interpret it.
type Setting struct{ Name, Value string }

// A Failure is a failed assertion. If a guest panics with a Failure, the run violates the check
// named "assertion". Sweeps group such runs by Name.
type Failure struct{ Name, Message string }

// Error returns the message.
func (f Failure) Error() string { return f.Message }
