package command

import "errors"

// explainOptions holds the flags of sim explain.
type explainOptions struct {
	scenarioOptions
}

func (o *explainOptions) flags() []flagDefinition {
	return []flagDefinition{
		o.scenarioFlag(),
		o.seedFlag(),
		o.setFlag(),
	}
}

// run prints a scenario with its defaults filled in.
func (o *explainOptions) run(sh *shell, operands []string) (int, error) {
	o.useOperand(operands)
	resolved, err := o.load(sh)
	if err != nil && !errors.Is(err, errTooLarge) {
		return exitInvalid, err
	}
	_, err = sh.stdout.Write(resolved.Explain())
	return exitPass, err
}
