package guest

// Stalls delays the threads of a program at selected statements, as if the operating system had
// preempted them. Other threads, messages, and disks continue. A [Program] that was built with
// preemption points calls Stalls during its steps, and lists "stall" in [Protocol.Follows].
type Stalls interface {
	// Hold returns how long a thread must wait before it executes s, in nanoseconds on the server's
	// clock. The result is usually 0.
	Hold(s Statement) int64
	// Next returns the number of statements that may run before the program must call Hold again.
	// If the result is 0, the program must call Hold before its next statement. The program calls
	// Next at the start of each step and after each call of Hold.
	Next() int
}

// A Statement identifies the statement that a thread is about to execute.
type Statement struct {
	At string // source location, such as "raft.go:593"
	// Again reports that the statement has already been reached since the server's clock last
	// advanced.
	Again bool
	// TakesLock reports that the line calls a method named Lock or RLock.
	TakesLock bool
}
