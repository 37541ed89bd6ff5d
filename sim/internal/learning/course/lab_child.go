package course

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"raftkv/sim/internal/learning/labbuild"
)

// GradeLabInChild is like [GradeLab], but runs in a separate process, so that the memory of one
// submission affects no other. The running binary must be the sim command.
func GradeLabInChild(ctx context.Context, path string, asked int, o LabOptions) (Verdict, error) {
	self, err := os.Executable()
	abs, absErr := filepath.Abs(path)
	if err = errors.Join(err, absErr); err != nil {
		return Verdict{}, err
	}

	labbuild.WarnOfRelease(ctx, abs)
	cmd := child{program: self, module: abs}.command(ctx, asked)
	cmd.Args = append(cmd.Args, "-rounds", strconv.Itoa(o.Seeds))
	for _, a := range o.Set {
		cmd.Args = append(cmd.Args, "-set", a.Key+"="+a.Value)
	}

	var diagnostics strings.Builder
	cmd.Stderr = &diagnostics
	out, err := cmd.Output()

	var v Verdict
	_, exited := errors.AsType[*exec.ExitError](err)
	switch {
	case json.Unmarshal(out, &v) == nil && v.Lab != nil:
	case err != nil && !exited:
		return v, err
	case cmd.ProcessState.ExitCode() == exitInvalid &&
		!crashLines.MatchString(diagnostics.String()):
		reason := strings.TrimSpace(string(out) + diagnostics.String())
		return v, errors.New(strings.TrimPrefix(reason, "sim: "))
	default:
		v = Verdict{UpTo: min(asked, len(LabParts)), Lab: new(LabInfo), Failure: &Failure{
			ID: "no-verdict", Name: "the process ended without a verdict",
			Lines: lastLines(fmt.Sprintf("%s%v", diagnostics.String(), cmd.ProcessState)),
		}}
	}

	v.Name = path
	return v, nil
}

// exitInvalid is the exit code of sim if its arguments or the machine are at fault. The Go runtime
// uses the same code for a crash.
const exitInvalid = 2
