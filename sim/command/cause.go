package command

import (
	"bufio"
	"errors"
	"fmt"

	"raftkv/sim/internal/apps/cause"
	"raftkv/sim/internal/apps/shrink"
)

// runCause is sim cause.
func runCause(sh *shell, o *options, operands []string) (int, error) {
	if code, err := try("-o", o.file, caseKind); err != nil {
		return code, err
	}
	r := shrinkFlags{o}
	stop := newStopping(r.budget / 2) // the other half is for the causes
	defer stop.release()
	_, small, unkept := r.shrink(sh, operands[0], stop)
	if small == nil {
		return exitInvalid, unkept
	}
	if stop.caught() == 0 {
		stop = newStopping(r.budget / 2)
		defer stop.release()
	}
	code, err := r.tellCauses(sh, small, stop)
	return code, errors.Join(unkept, err)
}

// tellCauses finds out why a case fails, and prints it.
func (r *shrinkFlags) tellCauses(
	sh *shell, small *shrink.Case, stop *stopping,
) (code int, err error) {
	causes, _ := cause.Find(small.Scenario, small.Seed, cause.Options{
		GoOn: stop.goesOn,
		Tell: func(part string) { sh.tell("tries without: %s", part) },
	})
	out := bufio.NewWriter(sh.stdout)
	if r.file == "" {
		fmt.Fprintln(out) // after the case
	}
	err = causes.Write(out, 100)
	if r.file != "" {
		fmt.Fprintf(out, "\nsim replay %s -event %d\n", operandWord(r.file), causes.Event)
	}
	if caught := stop.caught(); caught != 0 {
		code = exitSignal + int(caught)
	}
	return code, errors.Join(err, out.Flush())
}
