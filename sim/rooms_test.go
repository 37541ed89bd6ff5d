package main_test

import "strings"

// A fence says what a package may import of this repository and of other modules, and why no more.
// The standard library has rules of its own: see strangers.
type fence struct {
	room   string
	may    []string // import paths; those of other modules with all that is below them
	reason string
}

const (
	porcupine = "github.com/anishathalye/porcupine"
	toml      = "github.com/pelletier/go-toml/v2"
	terminal  = "golang.org/x/term"
	system    = "golang.org/x/sys"
	devtools  = "github.com/chromedp"
)

// groups are the groups of packages in sim/internal, in an order: a package imports from its own and from earlier ones
// alone. The one exception is judge/coverage, since faults can begin when a situation occurs.
var groups = []string{"text", "run", "files", "judge", "tell", "many", "find", "logs", "play", "test"}

var fences = []fence{
	{"raft", nil,
		"the protocol is a function of its inputs; a program that imports it gets no simulator with it"},
	{"kv", nil,
		"the store does not know that it is replicated: it sees commands, in order"},
	{"scenarios", nil,
		"scenarios are files; the package only makes them part of the binary"},

	{"sim", ours("sim/command", "sim/guest/multipaxos", "sim/guest/wasm"),
		"the program is the command, and says which protocols there are: another program can have others"},
	{"sim/command", append(ours("find/cause", "judge/check", "judge/coverage", "files/atomicfile", "files/formats",
		"find/explore", "tell/export", "run/guard", "judge/history", "logs/answer", "logs/cases", "logs/records",
		"logs/report", "logs/cluster", "logs/lines", "many/campaign", "many/downtime", "many/rehearse",
		"many/against", "find/course", "sim/guest", "run/machine", "tell/page", "files/settings",
		"many/timelimit", "play", "tell/results", "find/shrink", "many/sources", "tell/state", "tell/story",
		"many/study", "many/sweep", "text", "files/trace", "find/zoo", "sim/lab", "sim/record", "sim/scenario",
		"scenarios"), terminal),
		"the command has no logic of its own: flags in, exit codes out"},
	{"sim/trial", ours("many/campaign", "many/timelimit",
		"tell/results", "text", "sim/guest", "sim/guest/wasm", "sim/lab", "sim/scenario"),
		"a test gets what the command gives, and nothing to build worlds with"},
	{"sim/lab", ours("judge/check", "judge/cost", "judge/coverage", "judge/follow", "judge/numbers", "run/random",
		"tell/state", "tell/story", "text", "text/vocabulary", "files/trace", "run/vtime", "run/world", "sim/guest",
		"sim/record", "sim/scenario"),
		"the lab joins a world and its judges; what is below the world is the world's affair"},
	{"sim/scenario", ours("raft", "judge/check", "judge/cost", "judge/coverage", "files/measured", "run/random",
		"text", "files/toml", "run/vtime", "run/world", "run/world/client", "run/world/disk", "run/world/fault",
		"run/world/network", "run/world/server", "sim/guest", "sim/record", "scenarios"),
		"a scenario fills in the configuration of each part of a world, and names checks; it runs nothing"},
	{"sim/record", ours("raft", "run/vtime"),
		"what happened is told in the ids, terms and indexes of the paper, whatever made it happen"},

	{"sim/guest", ours("raft"),
		"a protocol needs the words of the paper and the contract, and no world: it is tried elsewhere too"},

	{"sim/guest/multipaxos", ours("raft", "sim/guest"),
		"it is a protocol: the words of the contract, and no world"},
	{"sim/guest/wasm/layout", ours("raft", "sim/guest"),
		"both sides of the door read it: it knows numbers and memory, no engine and no world"},
	{"sim/guest/wasm/server", ours("raft", "sim/guest", "sim/guest/wasm/layout"),
		"it is part of programs inside modules, and of no simulator"},
	{"sim/guest/wasm", append(ours("raft", "sim/guest", "sim/guest/wasm/layout"), "github.com/tetratelabs/wazero",
		"github.com/tetratelabs/wazero/api"),
		"it is the door to modules: the words of the contract, and no world"},
	{"sim/guest/wasm/points", nil,
		"it is a tool beside the go command, and knows the simulator by the names of a few variables"},
	{"sim/guest/homework", ours("raft", "sim/command", "sim/guest"),
		"it is what somebody writes who has only the contract"},

	{"run", nil, "a group of rooms"},
	{"judge", nil, "a group of rooms"},
	{"tell", nil, "a group of rooms"},
	{"many", nil, "a group of rooms"},
	{"find", nil, "a group of rooms"},
	{"files", nil, "a group of rooms"},
	{"logs", nil, "a group of rooms"},
	{"test", nil, "a group of rooms"},

	{"run/random", nil,
		"everything draws from it, and what it draws may never change"},
	{"run/vtime", nil,
		"everything depends on the clock, so it depends on nothing"},
	{"text", nil,
		"text is text, whatever it is about"},
	{"files/toml", append(ours("text", "run/vtime"), toml),
		"a file and its schema can be read, whatever they describe: that is the affair of who has the schema"},
	{"files/settings", ours("raft", "files/toml", "run/vtime", "text"),
		"it writes a scenario as anybody could, and runs none"},
	{"sim/internal", nil,
		"it holds text, and does nothing with it"},
	{"many/sources", ours("raft", "kv", "sim/guest", "sim/internal", "sim/lab", "sim/record", "sim/scenario"),
		"it reads the text of packages, and calls none of them"},
	{"test/deeptest", nil,
		"it is for tests alone"},
	{"files/measured", ours("run/random", "text", "run/vtime"),
		"a file of measurements says how long something took, whatever that was"},

	{"run/world", ours("raft", "judge/coverage", "run/guard", "run/random", "run/vtime", "run/world/client",
		"run/world/disk", "run/world/fault", "run/world/groups", "run/world/network", "run/world/server", "sim/guest",
		"sim/record"),
		"the world does not know that it is judged, nor which file describes it"},
	{"run/world/server", ours("raft", "kv", "run/guard", "run/random", "run/vtime", "run/world/disk", "sim/guest",
		"sim/record"),
		"a server is its protocol, its store and its disk; it reaches the others only by messages"},
	{"run/world/disk", ours("raft", "run/random", "run/vtime", "run/world/disk/journal"),
		"the disk keeps what it is given, and knows no server"},
	{"run/world/disk/journal", ours("raft"),
		"how a server writes down its state can be tried without a disk"},
	{"run/world/network", ours("raft", "run/random", "run/vtime"),
		"the network carries messages; it neither reads them nor knows which servers are up"},
	{"run/world/groups", ours("raft", "run/random", "run/vtime", "run/world/server"),
		"other groups know of the world what they share with its servers"},
	{"run/world/client", ours("raft", "kv", "run/random", "run/vtime", "sim/record"),
		"a client knows servers only by requests and answers"},
	{"run/world/fault", ours("raft", "judge/coverage", "run/random", "run/vtime", "sim/record"),
		"faults are data; what they strike carries them out"},

	{"judge/numbers", ours("raft", "judge/follow", "run/vtime", "sim/record"),
		"a run is measured by its records alone"},
	{"judge/cost", ours("raft", "judge/numbers", "run/vtime", "sim/record"),
		"what a run costs shows in its records, so also in those of other versions"},
	{"judge/check", append(ours("raft", "text", "text/vocabulary", "run/vtime", "sim/record"), porcupine),
		"judges read records: a judge that shares code with what it judges shares its bugs"},
	{"judge/coverage", ours("raft", "judge/follow", "run/vtime", "sim/record"),
		"what a run went through shows in its records"},
	{"judge/follow", ours("raft", "run/vtime", "sim/record"),
		"what a server is shows in its records"},
	{"files/trace", ours("raft", "text", "run/vtime", "sim/record"),
		"a trace is records alone, so that a file of them can be read without a world"},
	{"files/formats", ours("text", "sim/internal", "sim/lab", "sim/record"),
		"it reads the text of packages, and calls none of them"},
	{"files/edn", nil,
		"a notation is read the same way, whatever it notes"},
	{"judge/history", ours("judge/check", "files/edn", "text", "files/trace", "run/vtime", "sim/record"),
		"what clients saw is all there is: no run, and no scenario"},
	{"text/vocabulary", ours("raft", "text", "sim/guest", "sim/record"),
		"it names what records have, for whoever tells something, judges too: words and no rules"},
	{"tell/story", ours("raft", "judge/follow", "text", "text/vocabulary", "files/trace", "run/vtime",
		"sim/record"),
		"a run is told, and compared with another, by its records alone: so both can come from files"},
	{"tell/state", ours("raft", "kv", "judge/follow", "text", "text/vocabulary", "run/vtime", "run/world",
		"run/world/client", "run/world/server", "sim/guest", "sim/record"),
		"it describes a world, looks at all of it, and changes nothing"},
	{"tell/chart", ours("raft", "judge/follow", "text", "text/vocabulary", "run/vtime", "sim/record"),
		"a picture is drawn of records alone, so that it is the same wherever it is shown"},
	{"tell/export", ours("raft", "tell/chart", "judge/check", "judge/follow", "text", "text/vocabulary",
		"files/trace", "run/vtime", "sim/record"),
		"files for other programs are made of records alone, so that a kept trace will do"},
	{"tell/view", ours("tell/state", "tell/story", "text", "text/vocabulary", "files/trace", "sim/lab",
		"sim/record", "sim/scenario"),
		"a browser gets what a trace file holds, and draws it"},
	{"tell/page", ours("raft", "judge/follow", "tell/chart", "tell/state", "tell/view", "files/trace",
		"sim/lab", "sim/record", "sim/scenario"),
		"a page is a view in a file"},
	{"logs/lines", ours("raft", "text"),
		"a line says what it says, whoever else wrote others"},
	{"logs/cluster", ours("raft", "logs/lines", "text"),
		"it finds out who, when and in which order, and not why"},
	{"logs/answer", ours("raft", "logs/cluster", "logs/lines", "text"),
		"it has what lines prove and no more: no run, and no scenario"},
	{"logs/cases", ours("raft", "logs/answer", "logs/cluster", "logs/lines", "many/statistics", "text",
		"sim/lab", "sim/record", "sim/scenario"),
		"it writes a scenario as anybody could, and has the lab run it"},
	{"logs/records", ours("raft", "judge/check", "judge/follow", "tell/page", "tell/state", "tell/story",
		"files/trace", "text", "text/vocabulary", "logs/answer", "logs/cluster", "logs/lines",
		"run/vtime", "sim/record"),
		"a log of real servers is one more source of records"},
	{"logs/report", ours("logs/answer", "logs/cases", "logs/cluster"),
		"it has what all readers are told, wherever that is shown"},
	{"play", ours("files/atomicfile", "tell/page", "find/zoo", "scenarios"),
		"a page holds the simulator as a program, which is built apart: nothing runs here"},
	{"play/engine", ours("tell/chart", "judge/coverage", "logs/answer", "logs/cases", "logs/cluster",
		"logs/lines", "logs/records", "logs/report", "find/shrink", "tell/view", "sim/lab", "sim/record",
		"sim/scenario"),
		"a browser gets what the lab says of a run, and the lines of logs say of real servers"},
	{"play/archive", ours("play"),
		"an archive gets the program that a source tree builds"},
	{"play/program", ours("play/engine", "sim/guest/multipaxos"),
		"the program hands on what the page asks, and says which protocols there are"},
	{"test/chromium", []string{devtools},
		"it is for tests alone, and shows them any page"},
	{"files/lock", nil,
		"it keeps others from a file, whatever that holds"},
	{"files/atomicfile", append(ours("files/lock"), system),
		"it moves files and folders to their places, whatever they hold"},
	{"tell/results", ours("tell/chart", "files/atomicfile", "tell/page", "text", "files/trace", "run/vtime",
		"sim/lab", "sim/record", "sim/scenario"),
		"a folder keeps what the lab says of a run"},
	{"many/timelimit", ours("run/guard", "tell/story", "sim/lab", "sim/record", "sim/scenario"),
		"it waits for runs, and knows nothing of them"},
	{"run/guard", ours("run/machine"),
		"it waits for code of others, and knows nothing of it"},
	{"run/machine", []string{system},
		"it knows the machine, and nothing of what runs there"},
	{"many/campaign", ours("run/guard", "files/lock", "many/timelimit", "text", "sim/lab", "sim/record",
		"sim/scenario"),
		"it keeps a line of each run, whatever that says"},
	{"many/sweep", ours("judge/check", "judge/coverage", "many/campaign", "many/timelimit",
		"many/statistics", "text", "text/vocabulary", "run/vtime", "sim/lab", "sim/record", "sim/scenario"),
		"a sweep keeps a line of what the lab says of each run"},
	{"many/against", ours("raft", "kv", "files/trace", "judge/cost", "many/campaign", "many/statistics",
		"many/timelimit", "run/machine", "text", "sim/guest", "sim/lab", "sim/record", "sim/scenario"),
		"it knows other versions by what their programs print"},
	{"many/downtime", ours("text", "run/vtime", "sim/lab", "sim/scenario"),
		"it has a formula, and of runs only how long the lab says that nobody was answered"},
	{"many/statistics", ours("text"),
		"numbers are numbers, whatever they are of"},
	{"many/rehearse", ours("raft", "judge/coverage", "judge/follow", "many/campaign", "many/timelimit", "text",
		"run/random", "run/vtime", "run/world/fault", "sim/lab", "sim/record", "sim/scenario"),
		"it changes the faults of a plan, and knows of its runs what the lab and the records say"},
	{"many/study", ours("tell/chart", "many/campaign", "many/timelimit", "many/statistics",
		"text", "run/vtime", "sim/lab", "sim/scenario"),
		"a study compares what the lab says of runs, and knows nothing of how they came about"},
	{"find/shrink", ours("raft", "judge/check", "judge/coverage", "run/random", "text", "run/vtime",
		"run/world", "run/world/client", "run/world/fault", "run/world/network", "sim/lab", "sim/record",
		"sim/scenario"),
		"it takes scenarios apart, and knows of their runs only what the lab says"},
	{"find/cause", ours("raft", "find/explore", "judge/check", "judge/coverage", "tell/story", "text",
		"text/vocabulary", "run/vtime", "run/world/client", "run/world/fault", "run/world/network", "sim/lab",
		"sim/record", "sim/scenario"),
		"it changes scenarios, and has the lab run them"},
	{"sim/course", nil, "the course is files; the package only makes them part of the binary"},
	{"sim/course/solution", ours("raft", "sim/command", "sim/guest"), "it has what any student has"},
	{"find/course", ours("raft", "find/shrink", "many/timelimit", "run/guard", "tell/story", "text", "sim/course",
		"sim/guest", "sim/lab", "sim/record", "sim/scenario"),
		"it tells one guest things, and has the lab run clusters of it"},
	{"find/explore", ours("raft", "run/guard", "run/world", "text", "sim/guest"),
		"it goes through what the protocol can do without time: of a world it takes one moment"},
	{"find/zoo", append(ours("judge/check", "files/atomicfile", "many/statistics", "text", "scenarios"), toml),
		"a bug is text, and the command built with it does the judging: none of it runs here"},
}

// at returns the path of a package from the top of the repository. Those of sim/internal go by what
// is below it.
func at(room string) string {
	switch first, _, _ := strings.Cut(room, "/"); first {
	case "raft", "kv", "scenarios", "sim":
		return room
	}
	return "sim/internal/" + room
}

// ours returns the import paths of packages of this repository.
func ours(rooms ...string) []string {
	paths := make([]string, len(rooms))
	for i, room := range rooms {
		paths[i] = module + at(room)
	}
	return paths
}
