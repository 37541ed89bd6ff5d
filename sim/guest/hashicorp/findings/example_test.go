package main

// Each example records the behavior of v1.7.3 of the library. If an example fails or hangs with a
// later version, the finding no longer holds as described.

func Example_fallenTerm() {
	fallenTerm()
	// Output:
	// n2 is leader in term 2.
	// n2 acknowledges x=2.
	// n2 is partitioned. n1 starts a pre-vote, and n3 rejects it.
	// A heartbeat from n2 reaches n1, which is about to write term 2 to its disk.
	// n3 is leader in term 3.
	// n1 has voted for it, and is in term 3.
	// n1 writes term 2 to its disk, and is in term 2.
	// n3 is partitioned, and n2 is connected to n1.
	// n2 acknowledges y=2.
	// The partition heals.
	// n3 acknowledges z=3.
	// n1 has applied x=2, y=2, z=3.
	// n2 has applied x=2, y=2, z=3.
	// n3 has applied x=2, z=3.
}

func Example_halfVote() {
	halfVote()
	// Output:
	// n1 is leader in term 2.
	// n2 has voted for it.
	// n1 acknowledges x=1.
	// n1 transfers leadership to n3, and votes for it. n3 is leader in term 3.
	// n3 acknowledges x=2.
	// n3 starts a leadership transfer to n1. The message to n1 is delayed.
	// n3 responds: failed to make TimeoutNow RPC to n1: request timed out.
	// n1 no longer hears from n3.
	// n3 acknowledges y=3.
	// n3 was briefly partitioned and starts another election, in term 4.
	// n2 writes the term of its vote for n3, but fails to write the candidate's name.
	// The message reaches n1. With the vote of n2, it is leader in term 4.
	// n1 acknowledges z=1.
	// n1 has applied x=1, x=2, z=1.
	// n2 has applied x=1, x=2, y=3, z=1.
	// n3 has applied x=1, x=2, y=3, z=1.
}

func Example_lateTerm() {
	lateTerm()
	// Output:
	// n1 is leader in term 2.
	// n1 acknowledges x=1.
	// n1 is asked to remove n3. It first logs a message about that, and the write blocks.
	// n1 is partitioned.
	// n3 is leader in term 3.
	// n3 acknowledges x=3.
	// n1 reconnects. A heartbeat from n3 moves it to term 3.
	// The write completes. n1 responds: leadership lost while committing log.
	// n3 acknowledges y=3.
	// Membership according to n1: n1 n2
	// Membership according to n2: n1 n2 n3
	// Membership according to n3: n1 n2 n3
}

func Example_learnerConfirms() {
	learnerConfirms()
	// Output:
	// n1 is leader in term 2.
	// n4 joins as a non-voter.
	// n1 acknowledges x=1.
	// n1 transfers leadership to n2, and is partitioned together with n4.
	// n2 is leader in term 3.
	// n2 acknowledges x=2.
	// VerifyLeader succeeds on n1. It has applied x=1.
}

func Example_oldLeader() {
	oldLeader()
	// Output:
	// n2 is leader in term 2.
	// n2 acknowledges x=2.
	// n2 transfers leadership to n1, which is about to write term 3 to its disk.
	// A heartbeat from n2 reaches n1.
	// n1 is partitioned, and n2 remains leader.
	// n2 acknowledges y=2.
	// n2 fails, and n1 reconnects.
	// n1 and n3 have denied each other their votes five times. n1 considers n2 the leader.
}

func Example_oldLog() {
	oldLog()
	// Output:
	// n1 is leader in term 2.
	// n1 acknowledges x=1.
	// n1 is partitioned and receives the write y=1. It responds: leadership lost while committing log.
	// n3 is leader in term 3.
	// n3 acknowledges x=3.
	// 11,000 entries later, n3 takes a snapshot and compacts its log.
	// n1 reconnects, installs the snapshot, and becomes leader.
	// n4 joins. n1 sends it entries. Before it sends the snapshot, it transfers leadership to n2.
	// n2 acknowledges z=2.
	// n2 has applied x=1, x=3, z=2.
	// n3 has applied x=1, x=3, z=2.
	// n4 has applied x=1, y=1, z=2.
}

func Example_oldVotes() {
	oldVotes()
	// Output:
	// n1 starts an election in term 2. Its votes are delayed.
	// n3 is leader in term 3.
	// n3 acknowledges x=3.
	// A heartbeat from n3 moves n1 to term 3.
	// The votes reach n1. It is leader in term 3 too.
	// n1 acknowledges x=1.
	// n1 acknowledges y=1.
	// n1 has applied x=1, y=1.
	// n2 has applied x=3, y=1.
	// n3 has applied x=3, y=1.
}

func Example_staleEntry() {
	staleEntry()
	// Output:
	// n1 is leader in term 2.
	// n1 acknowledges x=1.
	// n1 is partitioned and receives the write y=1. It responds: leadership lost while committing log.
	// n3 is leader in term 3.
	// The disk of n3 stalls.
	// n3 cannot reach n1, and backs off exponentially.
	// n1 reconnects, and the disk recovers.
	// n3 acknowledges x=3.
	// n3 acknowledges z=3.
	// n1 has applied x=1, y=1, x=3, z=3.
	// n2 has applied x=1, x=3, z=3.
	// n3 has applied x=1, x=3, z=3.
}
