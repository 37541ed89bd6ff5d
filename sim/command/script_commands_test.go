package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"raftkv/sim/internal/testutil/reader"
)

// scriptCommands are documented at the top of script_test.go.
var scriptCommands = map[string]func(*testscript.TestScript, bool, []string){
	"sim":      scriptSim,
	"exit":     scriptExit,
	"json":     scriptJSON,
	"jsonenv":  scriptJSONEnv,
	"contains": scriptContains,
	"golden":   scriptGolden,
	"reader":   scriptReader,
}

func scriptReader(ts *testscript.TestScript, _ bool, _ []string) {
	for _, variable := range reader.Env() {
		name, value, _ := strings.Cut(variable, "=")
		ts.Setenv(name, value)
	}
}

func scriptSim(ts *testscript.TestScript, negated bool, args []string) {
	if negated {
		ts.Fatalf("use exit CODE sim instead of ! sim")
	}
	scriptExit(ts, false, append([]string{"0", "sim"}, args...))
}

func scriptExit(ts *testscript.TestScript, negated bool, args []string) {
	const usage = "usage: exit CODE sim ARG..., or exit CODE exec PROGRAM ARG..."
	if negated || len(args) < 2 {
		ts.Fatalf(usage)
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	var last scriptRun
	switch {
	case args[1] == "sim":
		last = simInProcess(ts, args[1:])
	case args[1] == "exec" && len(args) > 2:
		last = runScriptProgram(ts, args[2:])
	default:
		ts.Fatalf(usage)
	}
	transcriptOf(ts).last = last
	if last.code != want {
		ts.Fatalf("exit code %d, want %d", last.code, want)
	}
}

// A scriptRun is a command that a script has run.
type scriptRun struct {
	line           string
	code           int
	stdout, stderr string
}

// scriptDirectory guards the process's working directory, which parallel scripts share.
var scriptDirectory sync.Mutex

// simInProcess runs a command line that starts with sim, without starting a process.
func simInProcess(ts *testscript.TestScript, args []string) scriptRun {
	scriptDirectory.Lock()
	defer scriptDirectory.Unlock()
	before, err := os.Getwd()
	ts.Check(err)
	ts.Check(os.Chdir(ts.MkAbs(".")))
	defer os.Chdir(before)
	var stdout, stderr strings.Builder
	sh := &shell{stdin: strings.NewReader(""), stdout: &stdout, stderr: &stderr, program: "sim"}
	for _, name := range environmentNames() {
		sh.environment = append(sh.environment, name+"="+ts.Getenv(name))
	}
	code := sim(sh, args[1:])
	fmt.Fprint(ts.Stdout(), &stdout)
	fmt.Fprint(ts.Stderr(), &stderr)
	return scriptRun{scriptLine(ts, args), code, stdout.String(), stderr.String()}
}

func runScriptProgram(ts *testscript.TestScript, args []string) scriptRun {
	code := 0
	err := ts.Exec(args[0], args[1:]...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		code = exit.ExitCode()
	} else {
		ts.Check(err)
	}
	return scriptRun{scriptLine(ts, args), code, ts.ReadFile("stdout"), ts.ReadFile("stderr")}
}

// scriptLine formats a command line, preceded by the variables that sim reads.
func scriptLine(ts *testscript.TestScript, args []string) string {
	var words []string
	for _, name := range environmentNames() {
		if value := ts.Getenv(name); value != "" {
			words = append(words, name+"="+quoteScriptWord(value))
		}
	}
	for _, arg := range args {
		words = append(words, quoteScriptWord(arg))
	}
	return strings.Join(words, " ")
}

func quoteScriptWord(word string) string {
	if word != "" && !strings.ContainsAny(word, " \t'#$") {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", "''") + "'"
}

func scriptContains(ts *testscript.TestScript, negated bool, args []string) {
	if len(args) < 2 {
		ts.Fatalf("usage: contains FILE TEXT...")
	}
	contents := ts.ReadFile(args[0])
	for _, phrase := range args[1:] {
		if found := containsPhrase(contents, phrase); found == negated {
			ts.Fatalf("%s contains %q: %v, want %v", args[0], phrase, found, !found)
		}
	}
}

// containsPhrase reports whether s contains the whole words of phrase, separated by any white space.
func containsPhrase(s, phrase string) bool {
	words := strings.Fields(regexp.QuoteMeta(phrase))
	pattern := strings.Join(words, `\s+`)
	if regexp.MustCompile(`^[\w-]`).MatchString(phrase) {
		pattern = `(^|\W)` + pattern
	}
	if regexp.MustCompile(`\w$`).MatchString(phrase) {
		pattern += `\b`
	}
	return regexp.MustCompile(pattern).MatchString(s)
}

func scriptJSON(ts *testscript.TestScript, negated bool, args []string) {
	if negated || len(args) < 2 {
		ts.Fatalf("usage: json FILE PATH=VALUE... PATH~REGEXP...")
	}
	document, err := decodeExactJSON(ts.ReadFile(args[0]))
	ts.Check(err)
	for _, assertion := range args[1:] {
		if err := checkJSONField(document, assertion); err != nil {
			ts.Fatalf("%s: %v", assertion, err)
		}
	}
}

func scriptJSONEnv(ts *testscript.TestScript, negated bool, args []string) {
	if negated || len(args) != 3 {
		ts.Fatalf("usage: jsonenv NAME FILE PATH")
	}
	document, err := decodeExactJSON(ts.ReadFile(args[1]))
	ts.Check(err)
	value, err := selectJSON(document, strings.Split(args[2], "."))
	ts.Check(err)
	ts.Setenv(args[0], fmt.Sprint(value))
}

// decodeExactJSON decodes exactly one JSON value without rounding its numbers.
func decodeExactJSON(s string) (value any, err error) {
	if !json.Valid([]byte(s)) {
		return nil, fmt.Errorf("not one JSON value: %.80q", s)
	}
	decoder := json.NewDecoder(strings.NewReader(s))
	decoder.UseNumber()
	return value, decoder.Decode(&value)
}

// checkJSONField checks an assertion of the form PATH=VALUE or PATH~REGEXP.
func checkJSONField(document any, assertion string) error {
	i := strings.IndexAny(assertion, "=~")
	if i < 0 {
		return errors.New("want PATH=VALUE or PATH~REGEXP")
	}
	got, err := selectJSON(document, strings.Split(assertion[:i], "."))
	if err != nil {
		return err
	}
	encoded, _ := json.Marshal(got)
	var ok bool
	if assertion[i] == '=' {
		var want any
		want, err = decodeExactJSON(assertion[i+1:])
		ok = reflect.DeepEqual(got, want)
	} else if s, isString := got.(string); isString {
		ok, err = regexp.MatchString(assertion[i+1:], s)
	} else {
		ok, err = regexp.Match(assertion[i+1:], encoded)
	}
	if err == nil && !ok {
		return fmt.Errorf("got %s", encoded)
	}
	return err
}

// selectJSON returns the part of value at path. A missing field is an error, not null.
func selectJSON(value any, path []string) (any, error) {
	if len(path) == 0 {
		return value, nil
	}
	object, _ := value.(map[string]any)
	if field, ok := object[path[0]]; ok {
		return selectJSON(field, path[1:])
	}
	array, isArray := value.([]any)
	switch i, err := strconv.Atoi(path[0]); {
	case err == nil && 0 <= i && i < len(array):
		return selectJSON(array[i], path[1:])
	case isArray && path[0] == "length":
		return selectJSON(json.Number(strconv.Itoa(len(array))), path[1:])
	case isArray && path[0] == "*":
		selected := make([]any, len(array))
		for i, element := range array {
			if selected[i], err = selectJSON(element, path[1:]); err != nil {
				return nil, err
			}
		}
		return selected, nil
	}
	return nil, fmt.Errorf("no field %q", path[0])
}

func TestScriptJSON(t *testing.T) {
	document, err := decodeExactJSON(`{"s":"1","n":18446744073709551615,"z":null,"a":[{"k":1},{"k":2}]}`)
	if err != nil {
		t.Fatal(err)
	}
	for assertion, want := range map[string]bool{
		`s="1"`: true, `s=1`: false, `s~^1$`: true, `s~2`: false, `s~(`: false, `s`: false,
		`n=18446744073709551615`: true, `n=18446744073709551614`: false, `n~^1`: true,
		`z=null`: true, `missing=null`: false, `z.k=null`: false, `z=nil`: false,
		`a.1.k=2`: true, `a.2.k=2`: false, `a.length=2`: true, `a.*.k=[1,2]`: true, `a.*.x=[]`: false,
	} {
		if err := checkJSONField(document, assertion); (err == nil) != want {
			t.Errorf("%s: error %v, want success = %v", assertion, err, want)
		}
	}
	if _, err := decodeExactJSON("{}\n{}\n"); err == nil {
		t.Error("two values were accepted as one")
	}
}

func TestScriptContains(t *testing.T) {
	for phrase, want := range map[string]bool{
		"-seeds 1-20": true, "-seeds 1-2": false, "-seed": false, "a.toml": true, "a.t.ml": false,
		"im": false, "-o": false, "(x)": true,
	} {
		if got := containsPhrase("sim a.toml -seeds\n    1-20, no-o f(x)", phrase); got != want {
			t.Errorf("containsPhrase(%q) = %v, want %v", phrase, got, want)
		}
	}
}
