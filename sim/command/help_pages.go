package command

import (
	"strings"

	"raftkv/sim/internal/apps/against"
	"raftkv/sim/internal/apps/importer"
	"raftkv/sim/internal/apps/study"
	"raftkv/sim/internal/text"
)

// helpPages has the help for each command. {flags} stands for the descriptions of its flags.
var helpPages = map[string]string{
	"run": `    sim run -scenario scenarios/default.toml -seed 42

runs a scenario once. The story goes to stdout, and the verdict comes last.

{flags}
`,
	"sweep": `    sim sweep leader-crash partition -seeds 1-10000

runs scenarios with many seeds, on all cores, and reports the failures, grouped by what they have in
common, and how much the runs have covered. First it runs a scenario that must fail: if no check
notices, the sweep counts for nothing. Workers, machines and interruptions do not change the report.
"all" stands for all built-in scenarios but that one and the studies; with another protocol, for
those that it can have.

{flags}

The shortest run of each kind of failure runs again, and is kept in results/<scenario>-<seed>. An
interrupted sweep finishes the seeds that it has started, reports, and exits with 130 or 143.
`,
	"study": `    sim study lan
    sim study wan -vary raft.election_timeout=150ms..300ms,500ms..1s -by outage
    sim study my.toml -vary num_nodes=3,5,7 -vary storage.fsync=1ms,10ms
    sim study plan-a.toml plan-b.toml
    sim study chaos lan wan -against main

runs a scenario with several settings, or several scenarios, measures them, and says which one to
take and what the others cost. All meet the same seeds, as many as it takes. The last scenarios of
"sim list" know what to compare; others are measured as they are without -vary.

{flags}

The measures of a run:

` + study.MeasuresText("    ") + `
What to know of the numbers:

    One run is one observation, and a number is the mean of all runs. With ± it has an interval that
    holds the true mean in 95 of 100 studies (Student's). What happens in fewer runs than there were
    seeds, none may have shown.
    Two settings are compared seed by seed: both meet the same chance, so a small difference shows.
    Among many settings one is ahead by luck. So the more there are, the surer each comparison has
    to be, until in 95 of 100 studies all of them hold at once (Bonferroni's correction). As long as
    another setting may be more than 10 % better, the report names no winner.
    An outage is how long clients had no answer. Of a server whose process has ended they learn
    at once. For one that is silent (power_loss, pause) they wait out workload.timeout, though there
    may be a new leader. Downtime leaves that out. If such waiting is more than 10 % of an outage,
    the report says so, and if that may hide the best setting it names none.
    A setting with which a check fails, or an expectation of the scenario, is no choice. If one of
    the first 10 seeds shows that, it is run with no more.

A file can hold its study. Then "sim study FILE" is enough, and other commands ignore the table:

    [study]
    vary = {"raft.election_timeout" = ["150ms..300ms", "500ms..1s"], num_nodes = [3, 5]}
    by = "outage"

It exits with 0 if there is a setting to take, 1 if not, and 3 if there were too few seeds.
`,
	"rehearse": `    sim rehearse maintenance
    sim rehearse my-plan.toml

carries out a plan, which is a scenario whose faults are its steps: restarts, handovers, changes of
members. At each step it lets each server fail too, at the worst moment. It names the steps at which
that is an outage, and what would help. After the failure no other step begins. This plan restarts
two servers, one after the other:

    num_nodes = 3
    fault = [
      {at = "10s", do = "restart", node = "n1", for = "20s", as = "first"},
      {after = "first", do = "restart", node = "n2", for = "20s"},
    ]

Other steps are transfer_leader, add_node, remove_node, replace_node and stall_store.

{flags}

If the scenario has [regions], all servers of one fail at once, too. With each seed another server
leads at first, unless the file has a first_leader. Clients ask until the plan is over, as often as
the file says. If [expect] has a min_margin that the plan does not keep, it exits with 1.
`,
	"import": `    sim import etcd.yaml -o etcd.toml
    sim import /etc/consul.d -set num_nodes=5

reads the settings of a real cluster, and writes the scenario that they become: its timers, its
servers, clients, and a crash of the leader. Each line says where it came from. What no file says is
assumed, and named with the flag that changes it.

{flags}

A SYSTEM is one of
` + text.Hanging("", 4, text.Width, strings.Join(importer.Names(), ", ")) + `
A file can be one of theirs, a unit of systemd, a file of variables, a manifest of Kubernetes or of
Docker Compose, or a command line. Several files are read as one, a folder stands for the files in
it, and - for stdin:

    kubectl -n kube-system get pod etcd-node1 -o yaml | sim import -
`,
	"merge": `    sim merge 1.jsonl 2.jsonl 3.jsonl

reports on what the machines of a sweep have written with -jsonl or -resume, as if one machine had
run it all, and names the missing seeds: while there are any, nothing passes. It does the same for a
study. All files must be of the same scenarios, and of programs with the same sources (see sim
version), though these need not be those of this program. If a run is in several files with
different outcomes, it exits with 4. The flags -marks, -q, -keep and -junit are for sweeps alone.

{flags}
`,
	"replay": `    sim replay results/latest -event 120
    sim replay chaos@17 -until 1.3s

runs again what a folder of results holds, or a scenario with its seed, tells its story, and
compares its trace with the one that was kept.

{flags}

With -step each line of stdin says where to go, or what to show:

` + stepCommands + `
To see what servers do in event 120, in the source tree:

    dlv debug ./sim -- replay results/latest -event 120 -break
    (dlv) continue
    (dlv) break raft.(*Node).Step
    (dlv) continue
`,
	"shrink": `    sim shrink results/latest -o case.toml
    sim shrink chaos@7381

looks for the smallest scenario that fails in the same way: by the same check, on the same kind of
record. It leaves out faults, requests, servers and settings, replaces chance by fixed values, and
shortens times. The case fails with every seed, or says that it needs its own. Its first comment
tells what happens, and it contains the defaults that it relies on. If it breaks a rule of the
protocol and does no harm, a command is offered that finds a case in which harm comes of it.

{flags}

Interrupted, it prints the smallest case so far. If a case that expects to fail no longer does, it
looks nearby, and says whether the bug is fixed or shows in another way.
`,
	"cause": `    sim cause results/latest
    sim cause chaos@7381

shrinks a run that fails, prints the case, and tries each part of it: does it fail without the part,
if the part comes earlier or later, on another server? Then it finds the event from which on the
failure was inevitable, whatever latencies and election timeouts came after. Where a case leaves
something to chance, 20 seeds are tried: "3 of 20 fail". From where on it fails in every order of
messages and syncs, that is proved, as by sim explore; for the checks that explore has.

{flags}

Interrupted, it prints what it knows, and what is missing.
`,
	"against": `    sim study -against main
    sim study chaos lan wan -against main -worse 10%
    sim study -set protocol=./new.wasm -against ./old.wasm
    sim study -o costs.json -seeds 1-40
    sim study -against costs.json

says what a change costs: it runs the same scenarios with the same seeds in this version and in
another, and names what has changed beyond chance. The other version is the first that fits of:

    a protocol  or a module, in the place of the one that the scenario has
    a revision  of the repository that you are in, with its submodules. It is built: that takes git
                and go
    a folder    with the sources of this program. It is built
    a file      of numbers, as -o writes it. It knows its scenarios and seeds, and no processor time
    a program   any sim

Among the sources of this program, "this version" is the files as they are now, whichever sim you
call: they are built, except against a protocol. To compare two programs, call one from elsewhere.

Without scenarios it runs these; what their files would compare is left aside:

    ` + costScenarios + `

Without -seeds it runs ` + costSeeds + `, or as many as it can in ` + costBudget.String() + `.
Of the flags in sim help study it has -set, -seeds, -budget, -j, -json, -worse, -by and -o.

The measures:

` + against.MeasuresText("    ") + `
What to know of the numbers:

    Both versions meet the same chance, and are compared seed by seed. A change is named if its
    interval does not hold 0; in 95 of 100 reports all intervals are right at once (Student's, with
    Bonferroni's correction). More seeds show smaller changes, and fewer than 10 none.
    All measures but processor are of simulated time, and the same on every machine. For processor
    both versions run side by side, and the whole interval must be beyond 10 %: two programs that do
    the same can differ by some percent. An interval between 0 and that says "may be under 10 %".
    Both read what this version's scenario says, and each has its own defaults for the rest. A
    scenario that the other cannot read is left out, and the report says why.
    What has changed in the simulator between the two counts as well as what has in the protocol.

It exits with 1 if a run fails a check that passed before, or a measure is worse than -worse allows;
with 3 if runs differ and there are too few seeds; else with 0.
`,
	"diff": `    sim diff default@1 default@2
    sim diff old/trace.jsonl new/trace.jsonl
    sim diff chaos@17 -against main

prints the first record in which two runs differ, with what came before and after. A run is a file
of records, a folder of results, or a scenario and a seed. It exits with 0 if they are the same,
with 1 if they differ, and with 4 if they differ although scenario and seed are the same.

{flags}
`,
	"downtime": `    sim downtime
    sim downtime -server 4months/4h -restart never
    sim downtime my.toml -set raft.election_timeout=1s..2s

says for how many minutes a year nobody gets an answer from a cluster of 3 or 5 servers in one to
three zones, what they come from, and what to do about the largest part. The answer names all that
it assumes, with the flags that change it.

{flags}

A TIME is a number of years, months, weeks, days, h, min or s. Zones and restarts can have "never"
in the place of both.

Servers and zones fail independently of one another, and nobody gets an answer while a majority of
the servers is away. A formula says how likely that is. How long a failover takes shows in 100 runs:
the leader crashes while clients ask, and the longest time without an answer counts. The servers,
their timers and disks, and the network are those of the scenario, or of failover if none is given.
What else goes wrong in that scenario is left out.
`,
	"explain": `    sim explain scenarios/leader-crash.toml

prints the scenario with every value it has, as a valid scenario file. Beside each value stands
where it comes from: default, file and line, -set, or environment.

{flags}
`,
	"list": `    sim list
    sim list split

prints the built-in scenarios, and what each one shows; then those for sim study, with their
questions. Words choose those that have them in their name or description.

{flags}
`,
	"play": `    sim play leader-crash -seed 42

opens a page with the simulator in it. Click a server's line to crash it there, a message to lose
it, below the servers to ask as a client; draw a stroke through the ring of servers to cut links.
All before that moment stays as it was. Each change is a line of the scenario, which can be edited
too. The page shows at once what becomes of the run, beside the run before the change, with the
trace hash that sim prints. "Break Raft" puts a known bug into its code, "Make it small" looks for
the smallest scenario that fails as the run does.

Paste the logs of real servers into it, or drop their files on it: it says what sim read says, and
makes a scenario of it. Nothing leaves the browser.

The page is one file that needs no network: mail it, or put it on a site. What follows # in its
address is the scenario, the seed and the moment, in every copy of the page; #lesson=2 opens a
lesson. The line protocol = "multipaxos" makes it play MultiPaxos.

{flags}

In the source tree the page has the code as it stands, compiled by the go tool: change raft/, and
play with it. Elsewhere it has the code embedded in sim, which needs Go unless sim came from a
release archive.
`,
	"export": `    sim export perfetto default@42 -o run.json
    sim export mermaid results/latest

writes a run for other programs. A run is a scenario and a seed, a folder of results, or a file of
records. The formats:

    jsonl            every record; sim help formats describes them
    perfetto         for ui.perfetto.dev and chrome://tracing: servers, clients and faults as
                     tracks, roles and requests as spans, messages as arrows
    shiviz           a log with vector clocks for ShiViz, which draws what each server can have
                     known; the first line is the expression by which ShiViz reads the others
    mermaid          a sequence diagram for an issue or a README, in a code block of the language
                     mermaid: what led to the failure, or how the run begins
    svg              a diagram of space and time, for slides and papers: the part around a failure,
                     or the beginning
    porcupine        a page that shows what clients saw, and in which order it can have happened; of
                     a long run the first 2000 requests
    html             the page that -view shows; of a long run 120,000 events. It needs the scenario,
                     not only records

All keep the order in which things happened. Where a format goes by time, events of the same instant
are a nanosecond apart.

{flags}
`,
	"read": `    sim read n1.log n2.log n3.log
    sim read -from 14:30 -to 14:35 *.log
    sim read -o page.html logs/

says what happened to a cluster of real servers, from what they logged: who led, when and why that
ended, how long nobody did, who could not win an election, and what was slow. It reads the logs of
etcd (2.0 and later), and of programs with hashicorp/raft, such as Consul, Nomad and Vault: as they
write them, or as journald, syslog, Docker, Kubernetes and people pass them on, packed with gzip or
not. The more servers' logs there are, the more is known. A folder stands for the files in it, and -
for stdin.

It says what the lines prove. Where lines or logs are missing, that is "not known". A server that
was killed, paused or cut off looks the same to the others; only what it writes later tells which.
Clocks are set right by the messages themselves: a request leaves before it arrives.

If a leader was lost for a known reason, the case is run in the simulator, with the settings as they
are and with others. Advice stands on the difference, and the commands to see it again follow it. If
no setting helps, it says what to look for.

{flags}

It exits with 0 if the lines tell of a Raft, and else with 2.
`,
	"check": `    sim check history.edn
    sim check results/latest

says whether a history is linearizable: whether its requests can have been done one after the other,
each between its beginning and its end, so that this explains all answers. If not, it names the
first answer that nothing explains, and what the key can have held then. So you can test any store,
and a Raft that does not run in the simulator, such as hashicorp/raft: record what your clients ask
and are told while servers crash. (sim help checks is about what is judged in the simulator.)

A history is one of these, or the folder with it; - is stdin:

    JSON lines       one request a line, as sim help formats describes them, with an example:
                     get, write, clear, cas (compare and set), put (fails if the key exists),
                     delete (fails if it is missing), and for locks acquire and release
    history.edn      of Jepsen's tests with registers (:read, :write and :cas) and locks (:acquire
                     and :release), one or many ([key value] in :value), also in JSON. A :read of
                     nil found nothing. Versions of values, as in the tests of etcd, and fences of
                     locks are ignored. There is no verdict on transactions, sets, queues,
                     semaphores, and locks that their holder can acquire again
    history.jsonl    of a run in the simulator

{flags}

It exits with 0 if the history is linearizable, 1 if not, 2 if there is none, and 3 if it is
undecided: there are too many orders to try them all, or earlier requests are left out. Each key is
judged alone, so that a thousand keys with a hundred requests each are quick, and one key with all
of them may be undecided. If each write has a value of its own, more wrong answers show.
`,
	"explore": `    sim explore -servers 3 -terms 2 -commands 1
    sim explore -commands 0 -change n1,n2 -crashes 1
    sim explore chaos@17 -event 400 -timeouts 1
    sim explore figure-8-small -part c

Explore model-checks a small cluster. It runs the servers' real code through every interleaving of
timeouts, client requests, and message deliveries, including message delay and loss. The flags set
the scope: crashes, heartbeats, and other events occur only if a flag allows them, and each limit
applies to the whole cluster. A complete search without a violation is a proof for that scope, and
the report lists what the scope leaves out. Otherwise explore prints a shortest counterexample.

Given a run or a transcript from testdata/raft, explore starts from one of its states. Active
faults end there: any message may be delivered, and a server that is down may restart.

{flags}

The state space grows quickly: about 7 times with each command or crash, and more than 100 times
with each term. Use -timeouts to limit it. sim/proofs.md lists scopes that finish, with CPU times.

The search skips a state if another has the same server states and a superset of its messages in
flight, since any message may be lost. It also assumes that the servers are symmetric, that a
message without an effect now has none later, and that a server's behavior depends only on the state
that it reports. It tests these assumptions as it runs. If one is false, it says so and restarts
without it.
`,
	"course": `    sim course 1 -start mine/raft.go
    sim course 1 mine/raft.go
    sim course 5 submissions/* -junit grades.xml

judges a Raft that you write yourself, through that step, and tells the first thing that is not yet
right: the mistake, the few events that show it, the rule of the paper, and a question. It takes a
file in Go or C, a WebAssembly module, or a folder with one; of several it prints a table. Go is
built by the go tool, in any directory, and C by clang. Without a step it lists them. Begin with
sim/course/README.md.

{flags}

It exits with 0 if all is right, with 1 if not, and with 2 if the compiler is missing or broken.
`,
	"zoo": `    sim zoo list
    sim zoo run vote-cleared
    sim zoo hunt -runs 20 -seeds 100000 -budget 45m -resume FILE
    sim zoo shrink vote-cleared

puts bugs that Rafts have had into this one, and measures how soon the checks find them. It needs
Go. Outside a checkout it builds the source embedded in sim.

{flags}
`,
	"version": `    sim version

prints the revision from which this program was built, a hash of the program, and the versions of
the files that it writes.
`,
	"completion": `    sim completion bash

prints a script for bash, zsh or fish, with which the tab key completes commands, flags, the names
of scenarios, formats and bugs, keys of -set, and files. To have it in each new shell:

    bash    echo 'eval "$(sim completion bash)"' >> ~/.bashrc
    zsh     echo 'eval "$(sim completion zsh)"' >> ~/.zshrc
    fish    sim completion fish > ~/.config/fish/completions/sim.fish
`,
}
