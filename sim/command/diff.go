package command

import (
	"errors"
	"fmt"
	"os"
	"reflect"

	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

// diffOptions holds the flags of sim diff.
type diffOptions struct {
	recordsOptions
	flagOrigins
	against string
}

func (o *diffOptions) flags() []flagDefinition {
	return []flagDefinition{
		o.setFlag(),
		{"against", "VERSION", &o.against, "",
			`compare the run with the same run in another version; see sim help against`},
	}
}

// run shows where two runs diverge.
func (o *diffOptions) run(sh *shell, operands []string) (int, error) {
	if err := o.checkNotEmpty("against", o.against); err != nil {
		return exitInvalid, err
	}
	if (len(operands) == 1) != (o.against != "") {
		return exitInvalid, errors.New("diff needs two runs, or one run and -against, for " +
			"example sim diff default@1 default@2; see sim help diff")
	}
	if o.against == "" {
		return sh.diffRuns(operands, operands, o.set)
	}

	stop := newStopContext(0)
	defer stop.release()
	finder, err := sh.newFinder()
	if err != nil {
		return exitOutput, err
	}
	defer os.RemoveAll(finder.Scratch)

	c := versionPair{sh: sh, baseline: o.against}
	before, now, err := c.traces(stop, finder, operands[0], o.set)
	if err != nil {
		return exitInvalid, err
	}
	code, err := sh.diffRuns([]string{before, now}, []string{o.against, "now"}, nil)
	if code == exitNondeterministic { // two versions may legitimately differ
		code = exitViolation
	}
	return code, err
}

// diffRuns compares two runs. The argument names holds their labels for the output.
func (sh *shell) diffRuns(runs, names []string, set []scenario.Assignment) (int, error) {
	first, err := openRecords(runs[0], set)
	if err != nil {
		return exitInvalid, err
	}
	defer first.close()

	second, err := openRecords(runs[1], set)
	if err != nil {
		return exitInvalid, err
	}
	defer second.close()
	first.name = names[0]
	second.name = names[1]

	difference, err := timeline.Diff(first.play, second.play)
	if err != nil {
		return exitInvalid, err
	}
	if difference == nil {
		_, err = fmt.Fprintf(sh.stdout, "no difference: %s and %s are the same run\n",
			text.Line(first.name), text.Line(second.name))
		return exitPass, err
	}

	if first.header.Protocol == second.header.Protocol {
		difference.Protocol = first.header.Protocol
	}
	if first.header.Level == second.header.Level {
		difference.Level = first.header.Level
	}
	if reflect.DeepEqual(first.header.Origin, second.header.Origin) {
		difference.Origin = first.header.Origin
	}
	err = difference.Write(sh.stdout, first.name, second.name, sh.width)

	if first.header.Origin != nil {
		return exitViolation, err
	}
	if first.header.Seed == second.header.Seed && first.header.Digest == second.header.Digest {
		a, knownA := first.program()
		b, knownB := second.program()
		if a == b || !knownA || !knownB {
			return exitNondeterministic, err
		}
	}
	return exitViolation, err
}
