package trial_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
)

func TestKnownFailures(t *testing.T) {
	deeptest.Only(t, "loads a server in several processes")
	testdata, _ := filepath.Abs("../internal/wholeserver/goserver/testdata")
	edits := strings.NewReplacer("./server", filepath.ToSlash(testdata)+"/server", "-id", "-bug no-sync -id")
	dir := t.TempDir()
	for _, c := range []struct {
		node, known string
		passes      bool
		files       int
	}{
		{"random", "lost write", true, 0},
		{"n1", "lost write", false, 0}, // no run passes
		{"random", "stale read", false, 1},
		{"random", "lost write", true, 1}, // the saved failure has become known
	} {
		write(t, dir+"/server.toml",
			edits.Replace(read(t, testdata+"/server.toml"))+fmt.Sprintf("known_failures = [%q]", c.known))
		write(t, dir+"/case.toml", fmt.Sprintf(`protocol = "server.toml"
num_nodes = 2
duration = "3s"
workload = {requests_per_client = 10, mix = {write = 2, get = 2}}
fault = [{do = "power_loss", at = "2.9s", node = %q, for = "50ms"}]`, c.node))
		output, passed := runUserTest(t, dir, "1 6 case.toml")
		if files, _ := os.ReadDir(filepath.Join(dir, saved)); passed != c.passes || len(files) != c.files {
			t.Errorf("%+v: passed = %v with the files %v\n%s", c, passed, files, output)
		}
	}
}
