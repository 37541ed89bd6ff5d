package command

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"raftkv/scenarios"
	"raftkv/sim/guest"
	"raftkv/sim/internal/apps/importer"
	"raftkv/sim/internal/apps/study"
	"raftkv/sim/internal/apps/zoo"
	"raftkv/sim/internal/gobuild"
	"raftkv/sim/internal/render/export"
	"raftkv/sim/internal/text"
)

// A suggestion is a word that can stand at the cursor.
type suggestion struct{ word, about string }

// goesOn reports whether more is to be typed of the word.
func (s *suggestion) goesOn() bool {
	return strings.ContainsAny(s.word[len(s.word)-1:], "/=@.,")
}

// suggest returns the words that can follow others on a line, and begin with what is typed.
func suggest(before []string, typed string) []suggestion {
	all := completions(before, typed)
	return slices.DeleteFunc(all, func(s suggestion) bool {
		return !strings.HasPrefix(s.word, typed)
	})
}

// completions returns the words that can follow the words before. Some may not begin as typed.
func completions(before []string, typed string) []suggestion {
	if operator, ok := redirection(before, typed); ok {
		return after(operator, files(typed[len(operator):], ""))
	}
	names := commandNames(strings.Join(append(slices.Clone(before), ""), " "))
	if len(names) > 0 && (typed == "" || len(before) > 0) {
		return names // scenarios, too, can stand first, but would hide the commands
	}
	c, rest, _ := commandIn(before)
	flags := c.options.flags()
	operands, open := readAlong(c.name, flags, rest)
	name, _, hasValue := flagIn(typed)
	switch {
	case open != nil:
		return wordsFor(open.value, typed)
	case hasValue:
		f, err := flagNamed(c.name, flags, name)
		if err != nil {
			return nil
		}
		from := strings.Index(typed, "=") + 1
		return after(typed[:from], wordsFor(f.value, typed[from:]))
	case strings.HasPrefix(typed, "-"):
		return flagWords(flags, typed)
	}
	return append(names, wordsFor(c.operand(operands), typed)...)
}

// commandNames returns the words that complete the name of a command, each with what help says of
// it.
func commandNames(begun string) (found []suggestion) {
	for _, c := range commands() {
		name, ok := strings.CutPrefix(c.name, begun)
		if ok && !strings.Contains(name, " ") {
			found = append(found, suggestion{name, brief(c.about)})
		}
	}
	return found
}

var operators = regexp.MustCompile(`^[0-9&]*[<>]+`)

// redirection reports whether the typed word is the file of an operator such as >, and returns the
// operator if it is part of the word. Only bash asks for such words.
func redirection(before []string, typed string) (operator string, ok bool) {
	if operator = operators.FindString(typed); operator != "" || len(before) == 0 {
		return operator, operator != ""
	}
	last := before[len(before)-1]
	return "", last != "" && operators.FindString(last) == last
}

// operand returns the kind of the operand that a command takes after so many others; "" if it takes
// no more.
func (c *command) operand(after int) string {
	all := strings.Fields(strings.NewReplacer("[", "", "]", "").Replace(c.takes))
	if len(all) > 0 && strings.HasSuffix(all[len(all)-1], "...") {
		after = min(after, len(all)-1)
	}
	if after >= len(all) {
		return ""
	}
	return strings.TrimSuffix(all[after], "...")
}

// readAlong returns how many operands there are among words, and the flag that they end in if its
// value is still to come.
func readAlong(
	command string, flags []flagDefinition, words []string,
) (operands int, open *flagDefinition) {
	for len(words) > 0 {
		name, _, hasValue := flagIn(words[0])
		words = words[1:]
		f, err := flagNamed(command, flags, name)
		switch {
		case name == "":
			operands++
		case err == nil && !hasValue:
			if _, words, err = f.valueFrom(words); err != nil {
				return operands, f
			}
		}
	}
	return operands, nil
}

// flagWords returns the flags with as many dashes as are typed, each with what help says of it.
func flagWords(flags []flagDefinition, typed string) (found []suggestion) {
	dashes := "-"
	if strings.HasPrefix(typed, "--") {
		dashes = "--"
	}
	for _, f := range flags {
		found = append(found, suggestion{dashes + f.name, brief(f.about)})
	}
	return found
}

var sentence = regexp.MustCompile(`^.*?([;.] |$)`)

// brief returns the first sentence of a description, which has to fit beside the flag.
func brief(about string) string {
	about = strings.Join(strings.Fields(about), " ")
	return strings.TrimRight(sentence.FindString(about), ";. ")
}

// wordsFor returns the words that can stand in the place of FILE, NAME and the like in the help;
// none for numbers.
func wordsFor(kind, typed string) []suggestion {
	switch kind {
	case "FILE":
		return files(typed, "")
	case "DIR":
		return files(typed, "/") // no file ends so
	case "NAME", "SCENARIO":
		return append(builtIns(""), files(typed, ".toml")...)
	case "RUN":
		return append(builtIns("@"), files(typed, ".toml", ".jsonl")...)
	case "HISTORY":
		return files(typed, ".jsonl", ".json", ".edn")
	case "KEY=VALUE", "KEY=A,B,C":
		return assignments(typed)
	case "VERSION":
		return append(words(guest.Names()...), files(typed, "")...)
	case "SYSTEM":
		return words(importer.Names()...)
	case "METRIC":
		return words(study.MeasureNames()...)
	case "FORMAT":
		return words(export.Names()...)
	case "TOPIC":
		if typed == "" {
			return words(topics()...) // the full list has hundreds of names
		}
		return words(helpNames()...)
	case "SHELL":
		return words(shells...)
	case "BUG":
		return bugs()
	case "CHECKS":
		return words(zoo.Named.String(), zoo.Theorems.String(), zoo.Clients.String())
	case "WHERE":
		return after(typed[:strings.LastIndex(typed, ",")+1], append(strategies(), builtIns("")...))
	}
	return nil
}

// after returns the suggestions with what stands before them in the same word.
func after(before string, all []suggestion) []suggestion {
	for i := range all {
		all[i].word = before + all[i].word
	}
	return all
}

func words(all ...string) (found []suggestion) {
	for _, word := range all {
		found = append(found, suggestion{word: word})
	}
	return found
}

// strategies returns those of sim zoo hunt that are no scenario.
func strategies() (found []suggestion) {
	for _, s := range zoo.Strategies {
		found = append(found, suggestion{s.Name, s.About})
	}
	return found
}

// builtIns returns the built-in scenarios, with an ending.
func builtIns(ending string) (found []suggestion) {
	for _, name := range slices.Concat(scenarios.Names(), scenarios.Studies()) {
		found = append(found, suggestion{name + ending, about(name)})
	}
	return found
}

// bugs returns the bugs of the zoo.
func bugs() (found []suggestion) {
	defer gobuild.Release()
	all, _, _ := bugsNamed(nil)
	for i := range all {
		found = append(found, suggestion{all[i].Name, all[i].About})
	}
	return found
}

// files returns the folders that a typed path can go on with, and the files with one of the
// endings.
func files(typed string, endings ...string) (found []suggestion) {
	folder, begun := filepath.Split(typed)
	from := cmp.Or(folder, ".")
	if home, err := os.UserHomeDir(); err == nil && strings.HasPrefix(from, "~/") {
		from = home + from[1:]
	}
	entries, _ := os.ReadDir(from)
	for _, entry := range entries {
		name := entry.Name()
		if strings.HasPrefix(name, ".") && begun == "" || text.Line(name) != name {
			continue // hidden, or no text
		}
		if info, err := os.Stat(filepath.Join(from, name)); err == nil && info.IsDir() {
			name += "/"
		} else if !endsIn(name, endings) {
			continue
		}
		found = append(found, suggestion{word: folder + name})
	}
	return found
}

func endsIn(name string, endings []string) bool {
	return slices.ContainsFunc(endings, func(e string) bool { return strings.HasSuffix(name, e) })
}
