// The lessons of raft/README.md, and more tasks: each is a run, what to see there, and something that can be
// brought about in it. The page sees that it is done.

const leaderless = `# Nobody is told to lead.
num_nodes = 5
num_clients = 3

[raft]
first_leader = "none"
`;

const contested = `# n1 and n2 stand in the same term, and n3 decides.
num_nodes = 3
num_clients = 0
duration = "1s"

[raft]
first_leader = "none"
election_timeout = "2s..3s"
pre_vote = false
check_quorum = false

[network]
latency = "100ms"

[[fault]]
at = "200ms"
do = "stand"
node = "n1"

[[fault]]
at = "250ms"
do = "stand"
node = "n2"
`;

const deposed = `# n1 leads, and is cut off. The others elect n2.
num_nodes = 5
num_clients = 2
settle = "off"

[raft]
election_timeout = "300ms..3s"
waits = {n1 = ["300ms"]}

[workload]
requests_per_client = 10
think_time = "100ms..200ms"

[[fault]]
at = "1s"
do = "isolate"
node = "n1"

[[fault]]
at = "1500ms"
do = "stand"
node = "n2"

[[fault]]
at = "2s"
do = "heal"
`;

const calm = `# n1 leads, and nothing goes wrong.
num_nodes = 5

[raft]
election_timeout = "300ms..3s"

[workload]
requests_per_client = 20
think_time = "100ms..300ms"
`;

// What can be asked of a run. The answer is a record or a violation, which has its event, where there is one.
const elected = (run, server, term) => run.elections.find(r => r.kind === "became_leader" &&
  (!server || r.server === server) && (!term || r.term === term));
const leads = (server, term) => ({ run }) => elected(run, server, term);
const seen = mark => ({ result }) => result.marks[mark] > 0;
const fails = (...checks) => ({ result }) => result.violations.find(v => checks.includes(v.check));
const happened = (kind, server) => ({ run }) =>
  run.records.find(r => r.kind === kind && (!server || r.server === server));
const lastLeader = run => run.elections.findLast(r => r.kind === "became_leader")?.server;

// successor finds a leader that is another server than the first.
const successor = run => run.elections.find(r => r.kind === "became_leader" && r.server !== elected(run).server);

// askedInVain finds who asks for votes while there is a leader.
const askedInVain = ({ run }) => run.records.slice(run.records.findIndex(r => r.kind === "became_leader"))
  .find(r => r.kind === "became_pre_candidate");

// entry2Stays is for Figure 8. It returns when n3 gets the entry that was committed, if all servers keep it.
function entry2Stays(answer) {
  const { run } = answer, got = r => r.kind === "appended" && r.server === "n3" && r.index === 2 && r.entry_term === 1;
  run.servers.goTo(run.records.length);
  const all = [...run.servers].every(s => s.commit > 1 && s.entry(2)?.entry_term === 1);
  return all && fails("commit_own_term")(answer) && run.records.findLast(got);
}

// isSameBut reports whether a text says the same as it did at first, but for one value.
function isSameBut(key, text, first) {
  const rest = text => text.split("\n").map(line => line.trim()).filter(line => line && !line.startsWith(key + " ="));
  return rest(text).join("\n") === rest(first).join("\n");
}
const hasLeases = ({ values }) => /^reads = "lease"/m.test(values);

// A lesson has what to see in a run, a task with a hint, and when it is done; what that teaches; and what to
// say of a try that has not done it: the first words whose condition holds. That can be a record, to be looked at.
const lessons = [
  { title: "1. An election", name: "election", text: leaderless, seed: "42",
    see: `At first nobody leads. Each server waits for a random time, here 150 to 300 ms. The first whose time is up
      asks who would vote for it (PreVote, which the paper does without), then for the votes. It leads when three of
      five servers have voted for it.`,
    task: "Have another server take over.",
    hint: `Nobody votes for another server while it hears from a leader. So crash the leader: click its line.`,
    done: ({ run }) => successor(run),
    learned: `The others heard no more from their leader, and one of them was the first to stand. Chance decides who
      that is: each waits for another random time (§5.2). Try other seeds.`,
    missed: [
      [happened("crashed"), "the leader crashes when there is nothing left to do. Strike earlier."],
      [askedInVain, "this server asks who would vote for it. Nobody would: all hear from the leader."],
      [() => true, "one server leads all the time, and nobody has a reason to stand."],
    ] },
  { title: "2. A split vote", name: "split-vote", seed: "1", at: 121,
    see: `The scenario has n1 and n2 stand at the same moment, as if both had waited equally long. n3 votes for n1,
      and n4 for n2: two votes of four are no majority, and term 1 has no leader.`,
    task: "Give term 1 a leader.",
    hint: `One of the two must ask too late, or not at all. Crash it before it stands, or lose its message to the
      server that is near.`,
    done: leads("", 1),
    learned: `Of four servers three are a majority: one candidate has to reach both others first. Random timeouts
      see to that most of the time (§5.2).`,
    missed: [[() => true, `term 1 ends without a leader. Both ask for votes at 101 ms, and what is on its way
      arrives, whatever becomes of the sender: strike before, or lose a message.`]] },
  { title: "3. A lost vote", name: "lost-vote", text: contested, seed: "1", bug: "vote-lost-at-restart", at: 302,
    see: `n1 and n2 both ask n3 for its vote in term 1. n3 gives it to n1, and refuses n2. But in this Raft a
      server that crashes forgets its vote.`,
    task: "Have both of them lead term 1.",
    hint: "Crash n3 when it has voted for n1, and restart it before it hears from n2.",
    done: fails("election_safety"),
    learned: `n3 has voted twice in one term. Its vote was on disk, as Figure 2 wants it, but this Raft does not
      read it back. Each of two leaders could now commit something else.`,
    missed: [
      [answer => !happened("crashed", "n3")(answer), "n3 knows that it has voted for n1. What would make it forget?"],
      [answer => time(happened("crashed", "n3")(answer)) < 302, "n3 had not yet voted for n1: it does so at 302 ms."],
      [() => true, "n3 has to be there again when what n2 asks arrives, at 351 ms."],
    ] },
  { title: "4. Logs that disagree", name: "logs", text: deposed, seed: "1", at: 1990,
    see: `Look at the logs, below the diagram. n1 is cut off since 1 s, and its log ends with entries that nobody else
      has. Meanwhile n2 was elected, and has another entry in their place. Press Play: at 2 s the links heal, n1
      hears of n2, drops those entries, and takes that of n2.`,
    task: "Have n2 drop entries in the same way.",
    hint: `Cut all links of n2 at 2.3 s: click its line there. Clients go on asking it, in vain. When another
      server leads, heal all links: click a line there.`,
    done: happened("truncated", "n2"),
    learned: `A new leader's log replaces what others have beyond it (§5.3). Nothing is lost that was promised: no
      majority had these entries, so no client was told that they were done.`,
    missed: [
      [({ run }) => lastLeader(run) === "n2", `n2 stays the leader, and brings its entries to the others in the
        end. Cut it off for long enough that they elect another.`],
      [({ run }) => areLinksBroken(run, run.end - 1) && elected(run, lastLeader(run)),
        "n2 has not heard of the new leader. Heal the links."],
      [() => true, `all that n2 appended had reached a majority, and such entries stay. Clients have to ask n2
        while it is cut off.`],
    ] },
  { title: "5. Figure 8", name: "figure-8", bug: "older-term-counted", seed: "1",
    see: `There are two entries 2: n1 appended one in term 1, and n3 another in term 2, before it crashed. Now n1
      leads term 3, has brought its own to n2, and commits it, since two of three servers have it. Then n1 crashes
      and n3 is back. n2 votes for n3, whose last entry is of a later term, and what was committed is lost: press
      › beside “violation”.`,
    task: "Save entry 2 of term 1, in spite of the bug.",
    hint: `n2 votes for n3 since its own last entry is older. Restart n1 at 900 ms: it leads again, and brings n2
      an entry of its new term.`,
    done: entry2Stays,
    learned: `Once n2 has an entry of a later term than n3, n3 cannot win. That is the rule of §5.4.2: a leader
      counts only who has entries of its own term, and those before are committed with them. The rule is still
      broken here, and this time it did no harm.`,
    missed: [
      [answer => !fails("commit_own_term")(answer), "n1 no longer commits entry 2, so there is nothing to save."],
      [({ run }) => elected(run, "n3", 4) || lastLeader(run) === "n3", `n3 still wins, since n2 votes for it. Its
        last entry is of term 2, and that of n2 of term 1. Who could bring n2 a later one?`],
      [() => true, "not all servers have entry 2 of term 1 in the end."],
    ] },
  { title: "6. A stale read", name: "lease-drift", seed: "1",
    see: `n1 answers reads by itself, without asking the others. It may do so for a while after a majority has
      answered it: that is its lease, in which nobody votes for another server. But its clock is slow. It trusts
      its lease when n2 leads and has deleted k, and tells c2 the old value.`,
    task: "Change one number in the text, so that leases are safe with these clocks.",
    hint: "rho, in the section [clock], is how wrong clocks may be. The greater it is, the shorter is a lease.",
    done: (answer, text, first) => !answer.heading.violation && isSameBut("rho", text, first),
    learned: `n1 allows for clocks as wrong as these, and ends its lease in time. It then asks the others before
      it answers c2, and nobody hears it. No answer is better than a wrong one.`,
    missed: [
      [({ heading }) => heading.violation, `n1 still answers c2 from its store, while n2 leads. Its lease has to
        end sooner.`],
      [hasLeases, `no read is stale now, but faults, clocks, links and clients are not yours to choose. Undo that,
        and leave them as bad as they were.`],
      [() => true, "there are no leases any more."],
    ] },
  { title: "Two leaders", text: calm, task: "Have two leaders at once.",
    hint: "A leader whose links are cut does not hear of the next one.", done: seen("two_leaders"),
    learned: "They lead different terms, and the old one can commit nothing: no majority answers it." },
  { title: "Split votes", text: calm, task: "Split the votes.",
    hint: `Crash the leader. After 300 ms have two servers stand, both at the same moment.`, done: seen("split_vote"),
    learned: "Nobody had a majority, and another term had to decide." },
  { title: "A coup", text: calm, task: "Depose a leader that is well.",
    hint: "Have another server stand. Why is nothing changed? See pre_vote and check_quorum in [raft].",
    done: ({ result }) => result.marks.leader_deposed > 0 && !result.marks.crashed && !result.marks.paused,
    learned: `The paper's Raft follows any later term. PreVote and CheckQuorum are there to protect a leader that
      is well.` },
  { title: "A lost write", text: calm, task: "Lose a write that was done.",
    hint: "Raft promises that you cannot, unless disks lie: lie_sync = 1 in [storage]. Then crash them all.",
    done: fails("acknowledged", "linearizability"),
    learned: "Raft answers when a majority has an entry on disk. All its promises rest on that." },
];
