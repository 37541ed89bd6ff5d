package command

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/text"
)

// TestSuggestions checks the candidates for partial command lines. Each case lists the words that
// must be suggested, then the word "no", then the words that must not be suggested.
func TestSuggestions(t *testing.T) {
	t.Chdir("../..") // the zoo's bugs are read from the source tree
	t.Setenv("TOP", ".")
	for line, want := range map[string]string{
		"run $TOP/scenarios/cha":     "$TOP/scenarios/chaos.toml",
		"":                           "run sweep help no chaos",
		"cha":                        "chaos no chaos@ sweep",
		"./":                         "./scenarios/ no ./go.mod",
		"-":                          "-seed -scenario no -seeds",
		"--s":                        "--seed",
		"chaos@1 -":                  "-view",
		"chaos@1 ":                   "no chaos default",
		"run -follow 0.1 ":           "chaos",
		"run -q ":                    "chaos",
		"run -seed ":                 "no chaos go.mod",
		"run -jsonl-trace ":          "go.mod",
		"run -out ":                  "sim/ no go.mod",
		"-scenario scenarios/cha":    "scenarios/chaos.toml",
		"-scenario=scenarios/cha":    "-scenario=scenarios/chaos.toml",
		"sweep chaos ":               "chaos squall",
		"sweep -resume ":             "go.mod",
		"merge -keep 3 a ":           "go.mod no chaos",
		"replay ":                    "chaos@ sim/",
		"diff chaos@1 ":              "chaos@",
		"diff chaos@1 chaos@2 ":      "no chaos@",
		"export ":                    "svg no chaos@",
		"export svg ":                "chaos@ no svg",
		"check ":                     "sim/ no chaos go.mod",
		"help ":                      "marks sweep",
		"zoo ":                       "hunt run no sweep",
		"zoo run vote":               "vote-cleared",
		"zoo hunt -judges ":          "theorem",
		"zoo hunt -strategy own,sto": "own,storms",
		"zoo hunt -strategy ":        "all",
		"completion ":                "fish",
		"run -set ":                  "raft. num_nodes= fault[0].",
		"run -set raft.re":           "raft.reads=",
		"run -set raft.reads=":       "raft.reads=lease",
		"run -set fault[2].do=cr":    "fault[2].do=crash",
		"run -set checks.agr":        "checks.agreement=",
		"run -set checks.agreement=": "checks.agreement=false",
		"run -set expect.at_least.s": "expect.at_least.split_vote=",
		"run -set expect.sometimes=": `expect.sometimes=["split_vote"]`,
		"run -set no.such=":          "no no.such=",
		"run -no-such-flag ":         "chaos",
		"list > go":                  "go.mod",
		"list 2>>go":                 "2>>go.mod",
	} {
		typed, _ := text.ShellSplit(line)
		last := len(typed) - 1
		var found []string
		for _, s := range suggest(typed[:last], typed[last]) {
			found = append(found, s.word)
		}
		may, not, _ := strings.Cut(" "+want, " no ")
		for word := range strings.FieldsSeq(may) {
			if !slices.Contains(found, word) {
				t.Errorf("sim %s| can go on with %q, want %s too", line, found, word)
			}
		}
		for word := range strings.FieldsSeq(not) {
			if slices.Contains(found, word) {
				t.Errorf("sim %s| can go on with %s", line, word)
			}
		}
	}
}
