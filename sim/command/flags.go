package command

import (
	"strconv"
	"strings"

	"raftkv/sim/internal/text"
)

// options is the interface between the argument parser and a command. Each command declares its own
// options type, in its own file, with a field for each flag that it accepts. Flags that several
// commands share are in embedded groups, such as [scenarioOptions].
type options interface {
	// flags returns the command's flags, bound to the receiver's fields, in the order of sim help.
	flags() []flagDefinition

	// run executes the command after its flags have been parsed.
	run(sh *shell, operands []string) (code int, err error)
}

// withoutFlags adapts a function to [options], for a command that has no flags.
type withoutFlags func(sh *shell, operands []string) (code int, err error)

func (withoutFlags) flags() []flagDefinition { return nil }

func (f withoutFlags) run(sh *shell, operands []string) (int, error) { return f(sh, operands) }

// A flagDefinition describes a flag to the argument parser, sim help, and shell completion.
type flagDefinition struct {
	name         string
	placeholder  string // name of the value in help and in [completeValue]; "" for a switch
	variable     any    // pointer to the field that receives the value
	defaultValue string // "" if there is no default, or if the about text gives it
	about        string
}

// An eventNumber is the number of an event in a run, or 0 for none.
type eventNumber uint64

// A flagOrigin identifies where the value of a flag came from.
type flagOrigin uint8

const (
	fromDefault flagOrigin = iota
	fromEnvironment
	fromArguments
)

// flagOrigins is embedded in the options of commands that distinguish an explicit value from a
// default. Its methods panic if the command has no flag with the given name.
type flagOrigins struct{ origins map[string]flagOrigin }

func (o *flagOrigins) setOrigins(origins map[string]flagOrigin) { o.origins = origins }

// given reports whether the flag was set by an argument or an environment variable.
func (o *flagOrigins) given(name string) bool { return o.origin(name) != fromDefault }

// typed reports whether the flag was set by an argument.
func (o *flagOrigins) typed(name string) bool { return o.origin(name) == fromArguments }

func (o *flagOrigins) origin(name string) flagOrigin {
	origin, ok := o.origins[name]
	if !ok {
		panic("sim: the command has no flag -" + name)
	}
	return origin
}

// flagVariables returns the names of the environment variables that set flags. The list may contain
// duplicates.
func flagVariables() (names []string) {
	for _, c := range commands() {
		for _, f := range c.options.flags() {
			names = append(names, envVarFor(f.name))
		}
	}
	return names
}

// flagsText describes the flags of the named command. It returns "" if there is no such command.
func flagsText(name string) string {
	c, found := commandNamed(name)
	if !found {
		return ""
	}
	var b strings.Builder
	for _, f := range c.options.flags() {
		about := f.about
		if _, isString := f.variable.(*string); isString && f.defaultValue != "" {
			about += " (default " + strconv.Quote(f.defaultValue) + ")"
		} else if f.defaultValue != "" {
			about += " (default " + f.defaultValue + ")"
		}
		label := strings.TrimRight("    -"+f.name+" "+f.placeholder, " ")
		b.WriteString(text.Hanging(label, 21, text.Width, about))
	}
	return b.String()
}
