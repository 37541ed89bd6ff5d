package command

import (
	"io"

	"raftkv/sim/internal/apps/downtime"
	"raftkv/sim/internal/apps/importer"
	"raftkv/sim/internal/marker"
	"raftkv/sim/internal/results"
	"raftkv/sim/scenario"
)

var importKind = results.Kind{By: "sim import", Is: marker.IsImport}

// importOptions holds the flags of sim import.
type importOptions struct {
	setOptions
	system, version string
	file            string // -o
}

func (o *importOptions) flags() []flagDefinition {
	return []flagDefinition{
		{"system", "SYSTEM", &o.system, "", `whose settings they are, if none says it`},
		{"version", "N.N", &o.version, "",
			`the version of that system, such as 3.4; otherwise that of the image that a file names,
			or the newest`},
		{"set", "KEY=VALUE", &o.set, "",
			`a value of the scenario: -set num_nodes=5 if no file says how many servers there are`},
		{"o", "FILE", &o.file, "",
			`write the scenario to a file, in place of an earlier one of sim import; to stdout if
			not given`},
	}
}

// run turns the configuration of a real cluster into a scenario.
func (o *importOptions) run(sh *shell, operands []string) (int, error) {
	if code, err := try("-o", o.file, importKind); err != nil {
		return code, err
	}
	files, err := readSettings(sh, operands)
	if err != nil {
		return exitInvalid, err
	}
	cluster, err := importer.Read(files, o.system, o.version)
	if err != nil {
		return exitInvalid, err
	}
	set, err := o.assignments(sh)
	if err != nil {
		return exitInvalid, err
	}
	file := cluster.Name() + ".toml"
	in := scenario.Input{Name: file, Data: cluster.Scenario(nil), Set: set}
	if err := crashLeader(cluster, in); err != nil {
		return exitInvalid, cluster.Blame(file, err)
	}
	notes, next := cluster.Notes(set), "To go on:\n"
	printed := o.file == "" || o.file == "-"
	if printed {
		next += "  " + sh.name() + " " + lineOf(sh.args) + " -o " + file + "\n"
	} else {
		file = operandWord(o.file)
	}
	next += cluster.Next(sh.name(), file)
	err = sh.create("-o", o.file, importKind, func(w io.Writer) error {
		_, err := w.Write(cluster.File(notes, scenario.VersionLine(), next, set))
		return err
	})
	if err == nil && !printed {
		_, err = io.WriteString(sh.stdout, notes+"\n"+next)
	}
	return exitPass, err
}

// crashLeader finds out for how long nobody is answered then, as sim downtime does. Without a
// majority that is until the server is back.
func crashLeader(cluster *importer.Cluster, in scenario.Input) error {
	s, err := scenario.Read(in)
	if err != nil || s.Cluster.Founders().Voters.Len() < 3 {
		return err
	}
	in.Set = append(in.Set, downtime.Crash(s.Scenario)...)
	if s, err = scenario.Read(in); err != nil {
		return err
	}
	cluster.Outage, err = downtime.Failover(s.Scenario)
	return err
}

// readSettings reads files, those in folders, and stdin for "-".
func readSettings(sh *shell, operands []string) (files []importer.File, err error) {
	names, err := filesOf(operands, "settings")
	for _, name := range names {
		file := importer.File{Name: name}
		if name == "-" {
			file.Data, err = io.ReadAll(io.LimitReader(sh.stdin, scenario.MaxBytes))
		} else {
			file.Data, err = scenario.OpenFile(name)
		}
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, err
}
