package command

import (
	"errors"
	"fmt"
	"strings"

	"raftkv/sim/internal/apps/disks"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/export"
)

// disksFormat is the only format that is a directory, and that needs more than a run's records.
var disksFormat = export.Format{Name: "disks", Focused: true, WholeRun: true}

// exportFormats returns the names of the formats of sim export.
func exportFormats() []string { return append(export.Names(), disksFormat.Name) }

// exportDisks implements sim export disks.
func (o *exportOptions) exportDisks(sh *shell, name string) (int, error) {
	if err := o.checkDisks(name); err != nil {
		return exitInvalid, err
	}
	source := scenarioOptions{setOptions: setOptions{set: o.set}}
	s, saved, err := source.findRun(new(shell), name) // without the environment
	if err != nil {
		return exitInvalid, err
	}
	stop := o.at
	if o.event != 0 {
		stop = lab.AfterEvent(uint64(o.event))
	}
	defer sh.during("exporting")()
	taken, err := disks.Take(s, stop)
	if err != nil {
		return exitInvalid, err
	}
	saved.warnIfChanged(sh, &taken.Result)
	if err := taken.Write(o.file); err != nil {
		return exitOutput, fmt.Errorf("-o: nothing was exported: %w", err)
	}
	_, err = fmt.Fprint(sh.stdout, taken.Summary(o.file))
	return exitPass, err
}

func (o *exportOptions) checkDisks(name string) error {
	switch {
	case o.file == "-" || o.file == "":
		return errors.New("the disks format needs a directory; add -o DIR")
	case strings.HasSuffix(name, ".jsonl"):
		return errors.New("a trace file does not contain the disks; give a scenario and seed, " +
			"or the directory of a saved run")
	}
	if err := disks.CheckDir(o.file); err != nil {
		return fmt.Errorf("-o: %w", err)
	}
	return o.checkPart(disksFormat)
}
