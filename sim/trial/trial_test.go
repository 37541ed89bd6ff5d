package trial_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/testutil/golden"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/watchdog"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
	"raftkv/sim/trial"
)

// liar is a scenario with disks that lie now and then, and a power loss: with some seeds a judge convicts it.
const liar = `num_nodes = 3
num_clients = 3
storage.lie_sync = 0.0003
workload = {requests_per_client = 20, think_time = "50ms"}
expect = {min_leaders = 2}
[[fault]]
at = "500ms"
do = "crash"
nodes = ["n1", "n2", "n3"]
for = "200ms"
`

// TestOfSomebody is a test that the others run in a process and a folder of its own: the variable has
// the first and the last seed, and the scenarios.
func TestOfSomebody(t *testing.T) {
	words := strings.Fields(os.Getenv(variable))
	if len(words) == 0 {
		t.Skip("it is a part of other tests")
	}
	var first, last uint64
	if _, err := fmt.Sscan(strings.Join(words[:2], " "), &first, &last); err != nil {
		t.Fatal(err)
	}
	if tested = t; len(words) > 2 && words[2] == "idle.toml" {
		watchdog.Limit = 100 * time.Millisecond
	}
	trial.Run(t, trial.Seeds(first, last), words[2:]...)
}

// tested is the test that the guest hasty fails in its first step.
var tested *testing.T

func init() {
	for name, step := range map[string]func(){
		"hasty": func() { tested.Fatal("not yet") }, "idle": func() { select {} },
	} {
		guest.Register(guest.Protocol{Name: name, Start: func(*guest.Start, *raft.Output) guest.Guest {
			return stepper{step: step}
		}})
	}
}

// stepper is a guest whose steps are all the same.
type stepper struct {
	guest.Guest
	step func()
}

func (s stepper) Step(*raft.Input, *raft.Output) { s.step() }
func (s stepper) View() guest.View {
	return guest.View{Role: raft.Follower, First: 1, Membership: raft.Membership{Voters: raft.Servers(5)}}
}

// TestAStepThatDoesNotReturn: the seed is told and saved, even if a guest fails the test itself.
func TestAStepThatDoesNotReturn(t *testing.T) {
	for protocol, want := range map[string]string{
		"hasty": "VIOLATION: hasty", "idle": "UNDECIDED: idle",
	} {
		file := protocol + ".toml"
		output, passed := somebody(t, folderWith(t, file, "protocol = \""+protocol+"\"\n"), "7 9 "+file)
		if passed {
			t.Errorf("%s passes:\n%s", protocol, output)
		}
		expect(t, output, want, " "+filepath.FromSlash(saved+"/"+protocol+"-7.toml")+"\n")
	}
}

const (
	variable = "RAFTKV_TRIAL"
	saved    = "testdata/trial/TestOfSomebody"
)

// somebody runs that test in the folder, and returns what it prints.
func somebody(t *testing.T, folder, words string, environment ...string) (output string, passed bool) {
	t.Helper()
	test := exec.Command(os.Args[0], "-test.v", "-test.run=^TestOfSomebody$")
	test.Dir = folder
	test.Env = append(append(os.Environ(), variable+"="+words), environment...)
	text, err := test.CombinedOutput()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return string(text), err == nil
}

// folderWith returns a new folder with the scenario in it.
func folderWith(t *testing.T, name, text string) string {
	t.Helper()
	folder := t.TempDir()
	write(t, filepath.Join(folder, name), text)
	return folder
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// firstToFail returns the first seed with which the scenario fails, one after the other.
func firstToFail(t *testing.T, text string) uint64 {
	t.Helper()
	s, err := scenario.Parse("liar.toml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	for seed := uint64(1); seed <= 200; seed++ {
		if r := new(lab.Lab).Run(s, seed, nil); r.Status != lab.Pass {
			return seed
		}
	}
	t.Fatal("no seed fails")
	return 0
}

// messages returns what a test logged, without source positions and the path of its directory.
func messages(output, dir string) string {
	output = regexp.MustCompile(`(?m)^( *--- .*|=== .*|FAIL|PASS)\n|\w+\.go:\d+: `).ReplaceAllString(output, "")
	return filepath.ToSlash(strings.ReplaceAll(output, dir, "DIR"))
}

func expect(t *testing.T, output string, all ...string) {
	t.Helper()
	for _, text := range all {
		if !strings.Contains(output, text) {
			t.Errorf("%q is missing in\n%s", text, output)
		}
	}
}

// The test reports the first seed that fails, on any number of cores, in words, and saves its run as a file that fails
// by itself.
func TestTheFirstFailureIsToldAndSaved(t *testing.T) {
	seed := firstToFail(t, liar)
	for _, cores := range []string{"GOMAXPROCS=1", "GOMAXPROCS=5"} {
		folder := folderWith(t, "liar.toml", liar)
		output, passed := somebody(t, folder, "1 200 liar.toml", cores)
		file := fmt.Sprintf("%s/liar-%d.toml", saved, seed)
		if passed {
			t.Errorf("%s: the test passes:\n%s", cores, output)
		}
		path := filepath.Join(folder, filepath.FromSlash(file))
		expect(t, output, "    trial_test.go:", ": VIOLATION: liar", " durability ", " "+filepath.FromSlash(file)+"\n",
			" go run -mod=mod raftkv/sim -scenario "+path+"\n", " go run -mod=mod raftkv/sim replay "+path+" -event ")
		if cores == "GOMAXPROCS=1" {
			golden.Printf(t, "%s", messages(output, folder))
		}
		s, err := scenario.Load(path)
		if err != nil {
			t.Fatal(err)
		}
		if r := new(lab.Lab).Run(s.Scenario, *s.Seed, nil); *s.Seed != seed || r.Status != lab.Violated {
			t.Errorf("%s: seed %d, %s", cores, *s.Seed, r.Status)
		}
		if s.Expect.MinLeaders != 0 {
			t.Errorf("the run is held to have %d leaders, though the judges alone convict it", s.Expect.MinLeaders)
		}
	}
}

// Saved runs come before any seed, and alone while one fails. When they pass, their files stay.
func TestWhatIsSavedRunsFirst(t *testing.T) {
	folder := folderWith(t, "liar.toml", liar)
	somebody(t, folder, "1 200 liar.toml")
	files, err := os.ReadDir(filepath.Join(folder, saved))
	if err != nil || len(files) != 1 {
		t.Fatalf("%d files are saved, want 1: %v", len(files), err)
	}
	name := strings.TrimSuffix(files[0].Name(), ".toml")

	output, passed := somebody(t, folder, "1 200 default")
	if got := ended(output); passed || !slices.Equal(got, []string{"FAIL", "FAIL /" + name}) {
		t.Errorf("got %q from\n%s", got, output)
	}

	// As if the disks had been mended.
	path := filepath.Join(folder, saved, files[0].Name())
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	mended := strings.Replace(string(text), "lie_sync = 0.0003", "lie_sync = 0", 1)
	write(t, path, mended)
	output, passed = somebody(t, folder, "1 200 default")
	if got := ended(output); !passed || !slices.Equal(got, []string{"PASS", "PASS /" + name, "PASS /default"}) {
		t.Errorf("got %q from\n%s", got, output)
	}

	// The same seed fails otherwise: its run has a file of its own.
	output, _ = somebody(t, folder, "1 200 liar.toml")
	expect(t, output, " "+filepath.Join(filepath.FromSlash(saved), name+"-2.toml")+"\n")
	if still, err := os.ReadFile(path); string(still) != mended {
		t.Errorf("the file was changed: %v", err)
	}
}

// ended returns what became of the test and its sub-tests, in the order in which they ran.
func ended(output string) (all []string) {
	for line := range strings.Lines(output) {
		fields := strings.Fields(line)
		if len(fields) == 4 && fields[0] == "---" {
			_, name, isSub := strings.Cut(fields[2], "/")
			status := strings.TrimSuffix(fields[1], ":")
			if isSub {
				status += " /" + name
			}
			all = append(all, status)
		}
	}
	return all
}

// A test that passes leaves nothing behind.
func TestAPassLeavesNoFile(t *testing.T) {
	folder := t.TempDir()
	if output, passed := somebody(t, folder, "1 20 default cold-start"); !passed {
		t.Errorf("it fails:\n%s", output)
	}
	if files, err := os.ReadDir(folder); len(files) != 0 || err != nil {
		t.Errorf("%v, %v", files, err)
	}
}

// Mistakes are reported before anything runs.
func TestMistakes(t *testing.T) {
	folder := folderWith(t, "wrong.toml", "num_nodes = 3\nnetwork.loss = 1.4\n")
	if err := os.MkdirAll(filepath.Join(folder, saved), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ words, want string }{
		{"1 9 default wrong.toml", "wrong.toml:2:16: network.loss = 1.4"},
		{"1 9 kaos", `"chaos"`},
		{"9 1 default", ""},
		{"1 9", ""},
	} {
		output, passed := somebody(t, folder, c.words)
		if got := ended(output); passed || !slices.Equal(got, []string{"FAIL"}) {
			t.Errorf("%s: got %q from\n%s", c.words, got, output)
		}
		expect(t, output, c.want)
		golden.Printf(t, "%s\n%s", c.words, messages(output, folder))
	}
	write(t, filepath.Join(folder, saved, "seedless.toml"), "num_nodes = 3\n")
	output, passed := somebody(t, folder, "1 9 default")
	if got := ended(output); passed || !slices.Equal(got, []string{"FAIL", "FAIL /seedless"}) {
		t.Errorf("got %q from\n%s", got, output)
	}
	expect(t, output, "seedless.toml")
	golden.Printf(t, "a saved run without a seed\n%s", messages(output, folder))
}

// The lines to paste work where they are printed: in a module that requires this one, and whose go.mod knows
// what the test needs, but not what the command needs.
func TestTheLinesWorkInAnotherModule(t *testing.T) {
	if testing.Short() {
		t.Skip("it builds the command")
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	folder := folderWith(t, "liar.toml", liar)
	write(t, filepath.Join(folder, "go.sum"), read(t, "../../go.sum")) // so that it works offline
	write(t, filepath.Join(folder, "go.mod"), "module example.com/mine\n\ngo 1.26.0\n\n"+
		"require raftkv v0.0.0\n\nreplace raftkv => "+strconv.Quote(root)+"\n")
	write(t, filepath.Join(folder, "my_test.go"), "package mine\n\n"+
		"import (\n\t\"testing\"\n\n\t\"raftkv/sim/trial\"\n)\n\n"+
		"func TestMyRaft(t *testing.T) { trial.Run(t, trial.Seeds(1, 200), \"liar.toml\") }\n")
	s, err := scenario.Parse("liar.toml", []byte(liar))
	if err != nil {
		t.Fatal(err)
	}
	violation := new(lab.Lab).Run(s, firstToFail(t, liar), nil).Violation
	output := run(t, folder, "go", "test", "-mod=mod", ".")
	for _, argument := range []string{"-scenario", "replay"} {
		command := strings.Fields(regexp.MustCompile(`go run .* ` + argument + ` .*`).FindString(output))
		if len(command) == 0 {
			t.Fatalf("there is no command with %s in\n%s", argument, output)
		}
		expect(t, run(t, folder, command[0], command[1:]...), "durability", violation.Message[:20])
	}
}

// run runs a program in a folder, and returns what it prints, whether it fails or not.
func run(t *testing.T, folder, program string, arguments ...string) string {
	t.Helper()
	command := exec.Command(program, arguments...)
	command.Dir = folder
	text, err := command.CombinedOutput()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return string(text)
}

// The page of this folder and the documentation show a test that is one: that of example_test.go.
func TestTheExampleIsShown(t *testing.T) {
	example := read(t, "example_test.go")
	example = example[strings.Index(example, "func TestMyRaft"):]
	if readme := read(t, "README.md"); !strings.Contains(readme, example) {
		t.Errorf("the page does not have\n%s", example)
	}
	documented := strings.ReplaceAll(read(t, "trial.go"), "\n//\t", "\n")
	if !strings.Contains(documented, example) {
		t.Errorf("the documentation does not have\n%s", example)
	}
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// A WebAssembly module stands trial by its path.
func TestModule(t *testing.T) {
	trial.Set("protocol=../guest/wasm/c/raft.wasm").Run(t, trial.Seeds(1, 10), "default")
}

// A saved failure that passes is not taken for fixed while a similar run fails.
func TestSimilarRunsOfASavedFailure(t *testing.T) {
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, saved), 0o755); err != nil {
		t.Fatal(err)
	}
	const header = "simulation_version = 2\nrecorded_failure = \"durability\"\nseed = 1\n"
	drifted := filepath.Join(dir, saved, "drifted.toml")
	write(t, drifted, header+liar)
	for range 2 { // the second time saves no further file
		output, passed := somebody(t, dir, "1 1 default")
		files, _ := filepath.Glob(filepath.Join(dir, saved, "*.toml"))
		if passed || len(files) != 2 || !slices.Contains(ended(output), "FAIL /drifted") {
			t.Fatalf("passed = %v with the files %q:\n%s", passed, files, output)
		}
	}

	// The same holds for a scenario that the test names.
	dir = folderWith(t, "drifted.toml", header+liar)
	if output, passed := somebody(t, dir, "1 1 drifted.toml"); passed {
		t.Errorf("it passes:\n%s", output)
	}

	dir = folderWith(t, "fixed.toml", header+"num_nodes = 1\n")
	output, passed := somebody(t, dir, "1 1 fixed.toml")
	if !passed {
		t.Errorf("it fails:\n%s", output)
	}
	expect(t, output, " 2000 ")
	golden.Printf(t, "%s", messages(output, dir))
}
