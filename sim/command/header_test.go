package command

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/batch/campaign"
)

// TestIncompleteHeadersDoNotPanic omits or zeroes each field in the header of a results file, which
// keeps a correct checksum.
func TestIncompleteHeadersDoNotPanic(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "s.toml", "num_nodes = 1\nnum_clients = 1")
	run := func(line string) (code int, output string) {
		var out strings.Builder
		return sim(&shell{stdout: &out, stderr: &out}, strings.Fields(line)), out.String()
	}
	for kind, flags := range map[string]string{"sweep": "-seeds 1-2", "study": "-seeds 1-11 -vary num_clients=1,2"} {
		run(fmt.Sprintf("%s s.toml %s -resume %[1]s.jsonl", kind, flags))
		first, runs, _ := strings.Cut(contents(t, kind+".jsonl"), "\n")
		var header jsonObject
		if err := json.Unmarshal([]byte(first), &header); err != nil {
			t.Fatal(err)
		}
		delete(header, "checksum")
		delete(header, "format") // it must come first
		eachOmission(header, "", func(path string) {
			fields, _ := json.Marshal(header)
			line := fmt.Appendf(nil, `{"format":"raftkv-%s",%s`, kind, fields[1:])
			for _, command := range []string{"merge", "merge -json", kind + " -resume"} {
				writeFile(t, "edited.jsonl", string(campaign.AddChecksum(slices.Clone(line)))+runs)
				code, output := run(command + " edited.jsonl")
				hasPanicked := strings.Contains(output, "\ngoroutine ") // a void sweep has the same exit code
				if hasPanicked || (path == ".shard" && (code != exitInvalid || !strings.Contains(output, "shard"))) {
					t.Errorf("sim %s without %s of a %s: exit code %d\n%s", command, path, kind, code, output)
				}
			}
		})
	}
}

// eachOmission calls f while one field or element within value is missing. The decoder turns that
// into a zero value.
func eachOmission(value any, path string, f func(path string)) {
	switch value := value.(type) {
	case jsonObject:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			field := value[name]
			delete(value, name)
			f(path + "." + name)
			value[name] = field
			eachOmission(field, path+"."+name, f)
		}
	case []any:
		if len(value) > 0 {
			element := value[0]
			value[0] = nil
			f(path + "[0]")
			value[0] = element
			eachOmission(element, path+"[0]", f)
		}
	}
}
