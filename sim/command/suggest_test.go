package command

import (
	"strings"
	"testing"
)

func TestErrorsNameTheFix(t *testing.T) {
	t.Chdir(t.TempDir())
	mustWrite(t, "mine.toml", `fault = [{at = "1s", do = "crash", node = ["n1", "n2"]}]`)
	mustWrite(t, "key.toml", `workload.script = [{at = "1s", client = "c1", put = 1, value = "a"}]`)
	for line, want := range map[string]string{
		"replay default@1 -at 1s": `"-until"`,
		"default@1 -o out":        `"-out"`,
		"shrink canary@1 -out f":  `"-o"`,
		"default -seeds 1-10":     `"sim sweep"`,
		"default -x":              "-x;",
		"mine":                    `"mine.toml"`,
		"sweep mine":              `"mine.toml"`,
		"mine.toml":               "use nodes",
		"key.toml":                "put = 1",
	} {
		code, _, stderr := typed(line)
		if code != exitInvalid || !strings.Contains(stderr, want) || strings.Count(stderr, "\n") != 1 {
			t.Errorf("sim %s: exit code %d and %q, want one error with %s", line, code, stderr, want)
		}
	}
}
