package command

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"raftkv/scenarios"
	_ "raftkv/sim/guest/multipaxos" // as in sim
	_ "raftkv/sim/guest/wasm"
	"raftkv/sim/internal/testutil/deeptest"
)

// TestMain is the command sim in processes that are called so, and tests it in others.
func TestMain(m *testing.M) {
	if strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe") == "sim" {
		Main()
	}
	testscript.Main(m, map[string]func(){"./sim": Main}) // a file sim, and no sim in scripts: they have inProcess
}

// TestCommand runs the scripts of testdata/script, each one behaviour of the command. They find the
// built-in scenarios in the folder scenarios, and files that no script can hold beside it. There sim runs in the
// process of the test, which takes a third of the time, and "exec sim" in one of its own.
func TestCommand(t *testing.T) {
	variables := forPrograms(t)
	root := repository(t)
	testscript.Run(t, testscript.Params{
		Dir:  filepath.Join(root, "testdata", "script"),
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"sim": inProcess},
		Condition: func(name string) (bool, error) {
			switch name {
			case "deep":
				return deeptest.Deep, nil
			case "repository":
				_, missing := os.Stat(filepath.Join(root, ".git")) // as in an archive of the sources
				return missing == nil, nil
			}
			return false, fmt.Errorf("there is no condition %s", name)
		},
		Setup: func(env *testscript.Env) error {
			env.Vars = append(env.Vars, variables...)
			return layOutScenarios(env, root)
		},
	})
}

// folder is held by the script whose working directory is that of this process.
var folder sync.Mutex

// inProcess is the command sim of scripts. Of the environment it has what stands in for flags, and for the index of
// a job.
func inProcess(ts *testscript.TestScript, fails bool, args []string) {
	folder.Lock()
	defer folder.Unlock()
	before, err := os.Getwd()
	ts.Check(err)
	ts.Check(os.Chdir(ts.MkAbs(".")))
	defer os.Chdir(before)
	sh := &shell{stdin: strings.NewReader(""), stdout: ts.Stdout(), stderr: ts.Stderr(), program: "sim"}
	for _, name := range environmentNames() {
		sh.environment = append(sh.environment, name+"="+ts.Getenv(name))
	}
	if code := sim(sh, args); (code != exitPass) != fails {
		ts.Fatalf("exit code %d", code)
	}
}

// repository returns the path of the top of the repository.
func repository(t *testing.T) string {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// forPrograms returns the variables that a script needs to build a program that imports this module.
func forPrograms(t *testing.T) []string {
	variables := []string{"ROOT=" + repository(t), "PLATFORM=" + runtime.GOOS + "-" + runtime.GOARCH}
	for _, name := range []string{"GOCACHE", "GOMODCACHE"} {
		value, _ := exec.Command("go", "env", name).Output() // without the go tool no script asks for it
		variables = append(variables, name+"="+strings.TrimSpace(string(value)))
	}
	return variables
}

func layOutScenarios(env *testscript.Env, root string) error {
	dir := filepath.Join(env.WorkDir, "scenarios")
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	for _, name := range scenarios.Names() {
		data, _ := scenarios.Read(name)
		if err := os.WriteFile(filepath.Join(dir, name+".toml"), data, 0o644); err != nil {
			return err
		}
	}
	schema, err := os.ReadFile(filepath.Join(root, "scenarios", "schema.json"))
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "schema.json"), schema, 0o644); err != nil {
		return err
	}
	module, err := os.ReadFile(filepath.Join(root, "sim", "guest", "wasm", "c", "raft.wasm"))
	if err != nil {
		return err
	}
	for name, data := range map[string]string{
		"raft.wasm":    string(module),
		"other.wasm":   string(module) + "\x00\x03\x01ab", // the same, and a section that does nothing
		"windows.toml": "\ufeffnum_nodes = 5\r\nnum_clients = 3\r\n",
		"utf16.toml":   "\xff\xfen\x00u\x00m\x00",
		"thesis.txt":   "years of work", // without the end of a line, as no script can hold it
		"latin1.toml":  "name = \"caf\xe9\"\n",
		"long.toml":    "# a long story",
	} {
		if err := os.WriteFile(filepath.Join(env.WorkDir, name), []byte(data), 0o644); err != nil {
			return err
		}
	}
	return os.Truncate(filepath.Join(env.WorkDir, "long.toml"), 20<<20) // which takes no room on the disk
}
