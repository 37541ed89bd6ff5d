package command

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftkv/sim/internal/apps/explore"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/operating/downtime"
	"raftkv/sim/internal/operating/study"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

// errHelp is returned when the arguments contain -h or -help.
var errHelp = errors.New("help")

// parse reads flags and operands, in any order, and stores the flags in c.options. A flag that is
// not in args takes its value from the environment: SIM_SEED sets -seed.
func (c *command) parse(sh *shell, args []string) (operands []string, err error) {
	all := c.options.flags()
	origins := map[string]flagOrigin{}
	if o, ok := c.options.(interface{ setOrigins(map[string]flagOrigin) }); ok {
		o.setOrigins(origins)
	}
	for _, f := range all {
		origins[f.name] = fromDefault
		f.setDefault()
	}

	for len(args) > 0 {
		word := args[0]
		args = args[1:]
		name, value, hasValue := splitFlag(word)
		if word == "--" { // the next word is an operand, even if it begins with a dash
			if len(args) == 0 {
				break
			}
			word = args[0]
			args = args[1:]
		}
		if name == "" {
			operands = append(operands, word)
			continue
		}

		f, err := flagNamed(c.name, all, name)
		if err != nil {
			return nil, err
		}
		original := word
		if !hasValue {
			if value, args, err = f.valueFrom(args); err != nil {
				return nil, fmt.Errorf("%w; see sim help %s", err, c.name)
			}
			original += " " + value
		}
		origins[name] = fromArguments
		if err := f.set(original, value, fromArguments); err != nil {
			return nil, fmt.Errorf("%w; see sim help %s", err, c.name)
		}
	}

	return operands, c.readEnvironment(sh, origins)
}

// readEnvironment sets the flags that still have their defaults from environment variables.
func (c *command) readEnvironment(sh *shell, origins map[string]flagOrigin) error {
	for _, f := range c.options.flags() {
		value := sh.getenv(envVarFor(f.name))
		if f.name == "set" || origins[f.name] != fromDefault || value == "" {
			continue // SIM_SET is combined with -set; see [setOptions.assignments]
		}
		origins[f.name] = fromEnvironment
		if err := f.set(envVarFor(f.name)+"="+value, value, fromEnvironment); err != nil {
			return fmt.Errorf("%w; see sim help %s", err, c.name)
		}
	}
	return nil
}

// envVarFor returns the name of the environment variable that sets a flag.
func envVarFor(flag string) string {
	return "SIM_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// splitFlag splits a word such as -seed=7 into the flag's name and value. The name is "" if word is
// not a flag.
func splitFlag(word string) (name, value string, hasValue bool) {
	name = strings.TrimLeft(word, "-")
	if dashes := len(word) - len(name); dashes != 1 && dashes != 2 {
		return "", "", false
	}
	return strings.Cut(name, "=")
}

// flagNamed looks up a flag of a command. If there is no such flag, the error suggests a similar
// name.
func flagNamed(command string, all []flagDefinition, name string) (*flagDefinition, error) {
	var names []string
	for i := range all {
		if all[i].name == name {
			return &all[i], nil
		}
		names = append(names, "-"+all[i].name)
	}
	if name == "h" || name == "help" {
		return nil, errHelp
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("unknown flag -%s: sim %s has no flags", name, command)
	}
	slices.Sort(names)
	return nil, fmt.Errorf("unknown flag -%s%s; the flags are %s; see sim help %s",
		name, suggestFlag(command, "-"+name, names), strings.Join(names, ", "), command)
}

// flagSynonyms maps a flag that a command may lack to one with the same purpose.
var flagSynonyms = map[string]string{"-at": "-until", "-o": "-out", "-out": "-o"}

// suggestFlag returns a "did you mean" suffix for a flag that is not among the command's, or "".
func suggestFlag(command, flag string, flags []string) string {
	near := text.Nearest(flag, flags)
	switch {
	case command == "run" && flag == "-seeds":
		near = "sim sweep"
	case slices.Contains(flags, flagSynonyms[flag]):
		near = flagSynonyms[flag]
	case near == "" || !strings.ContainsAny(strings.ToLower(flag), near[1:]):
		return "" // short flags are near each other even if they share only the dash
	}
	return fmt.Sprintf(" (did you mean %q?)", near)
}

// valueFrom consumes the flag's value from args, the arguments that follow the flag.
func (f *flagDefinition) valueFrom(args []string) (value string, rest []string, err error) {
	hasNumber := len(args) > 0 && isNumber(args[0]) // any other word is an operand
	switch {
	case f.placeholder == "" || (f.isOptional() && !hasNumber):
		return "true", args, nil
	case len(args) == 0:
		return "", nil, fmt.Errorf("flag needs an argument: -%s", f.name)
	}
	return args[0], args[1:], nil
}

// isOptional reports whether the flag takes an optional numeric value.
func (f *flagDefinition) isOptional() bool { return strings.HasPrefix(f.placeholder, "[") }

func isNumber(word string) bool {
	_, err := strconv.ParseFloat(word, 64)
	return err == nil
}

// setDefault stores the flag's default value. For -j, that is the number of usable CPUs.
func (f *flagDefinition) setDefault() {
	if f.name == "j" {
		*f.variable.(*int) = runtime.GOMAXPROCS(0)
	} else if f.defaultValue != "" {
		_ = f.set("", f.defaultValue, fromDefault) // TestFlags checks that it parses
	}
}

// set parses value and stores it in the flag's variable. The argument original is the flag or
// environment variable as the user wrote it, for use in error messages.
func (f *flagDefinition) set(original, value string, origin flagOrigin) (err error) {
	want := "an integer such as 10"
	switch v := f.variable.(type) {
	case *string:
		*v = value
	case *seedOption:
		*v = seedOption{value: value, origin: origin}
	case *bool:
		*v, err = strconv.ParseBool(value)
		want = "true or false"
	case *int:
		var n int64
		n, err = strconv.ParseInt(value, 0, strconv.IntSize)
		*v = int(n)
	case *uint64:
		*v, err = strconv.ParseUint(value, 0, 64)
	case *eventNumber:
		var n uint64
		n, err = strconv.ParseUint(value, 10, 64)
		if n == 0 {
			err = strconv.ErrRange
		}
		*v = eventNumber(n)
		want = "an event number, as printed with -v"
	case *time.Duration:
		*v, err = time.ParseDuration(value)
		want = "a duration such as 10m"
	case *speed:
		*v, err = parseSpeed(value)
		want = speedSyntax
	case *lab.Stop:
		if *v, err = lab.Until(value); err != nil {
			return fmt.Errorf("-%s: %w", f.name, err)
		}
	case *downtime.Interval:
		if *v, err = downtime.ParseInterval(value); err != nil {
			return fmt.Errorf("-%s: %w", f.name, err)
		}
	case *downtime.Percent:
		if *v, err = downtime.ParsePercent(value); err != nil {
			return fmt.Errorf("-%s: %w", f.name, err)
		}
	case *[]scenario.Assignment:
		a, err := scenario.ParseAssignment(value, "-"+f.name)
		*v = append(*v, a)
		return err
	case *explore.Scope:
		return v.AddChange(value)
	case *[]study.Axis:
		a, err := study.ParseAxis(value)
		*v = append(*v, a)
		return err
	default:
		panic("sim: -" + f.name + " has an unsupported type")
	}

	if err != nil {
		return fmt.Errorf("invalid %s: want %s", original, want)
	}
	return nil
}
