//go:build unix

package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/operating/importer"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/scenario"
)

const validationFile = "../../../docs/validation.md"

// resultRow matches a row of the table in validationFile. A row holds this program's measurement
// and the simulator's prediction.
var resultRow = regexp.MustCompile(
	`(?m)^(\| ([\w-]+) \| (\w+) \| \d+ \| ([\d.]+) \(.*\) \|) ?([\d.]*) \|$`)

// faults maps each event to the faults that simulate it. The faults begin after about three seconds
// of load.
var faults = map[string]string{
	"kill": `[{when = "returned #150", do = "crash", node = "leader"}]`,
	"stop": `[{when = "returned #150", do = "pause", node = "leader"}]`,
	"term": `[{when = "returned #150", do = "crash", node = "leader", planned = true}]`,
	"rolling": `[{at = "1s", do = "restart", node = "n1", for = "1s"},
		{at = "3s", do = "restart", node = "n2", for = "1s"},
		{at = "5s", do = "restart", node = "n3", for = "1s"}]`,
	"remove": `[{when = "returned #150", do = "remove_node", node = "leader"}]`,
	"add":    `[{at = "3s", do = "add_node"}, {at = "3020ms", do = "crash", node = "follower"}]`,
}

// versions holds the versions of the servers that were measured.
var versions = map[string]string{"etcd.yaml": "3.4.23", "consul.hcl": "1.7.3", "nats.conf": "2.9.10"}

// configOf returns the configuration file of a setup's first server. NATS is a special case,
// because this program has no setup for it.
func configOf(t *testing.T, name string) importer.File {
	if name == "nats" {
		return importer.File{Name: "nats.conf", Data: []byte("jetstream { store_dir: data }\n" +
			`cluster { name: c, routes: ["nats://a:6222", "nats://b:6222", "nats://c:6222"] }`)}
	}
	s, known := setupNamed(name)
	if !known {
		t.Fatalf("unknown setup %q", name)
	}
	return importer.File{Name: s.system.configName, Data: []byte(s.system.config(0, *basePort, "data") + s.settings)}
}

// predict returns the median unavailability, in seconds, of the imported scenario with the event's faults.
func predict(t *testing.T, setup, event string) float64 {
	file := configOf(t, setup)
	cluster, err := importer.Read([]importer.File{file}, "", versions[file.Name])
	if err != nil {
		t.Fatal(err)
	}
	s, err := scenario.Read(scenario.Input{
		Name: setup + ".toml", Data: cluster.Scenario(nil),
		Set: []scenario.Assignment{{Key: "fault", Value: faults[event]}},
	})
	if err != nil {
		t.Fatal(err)
	}
	l := lab.Lab{Blind: true, Unread: lab.Unread{Hash: true, Marks: true}}
	outages := make([]vtime.Duration, 101)
	for i := range outages {
		r := l.Run(s.Scenario, uint64(i+1), nil)
		if r.Violation != nil || len(r.NeverBegun) > 0 {
			t.Fatalf("%s %s, seed %d: violation %v, faults not injected %v",
				setup, event, i+1, r.Violation, r.NeverBegun)
		}
		outages[i] = r.Unavailable
	}
	slices.Sort(outages)
	return float64(outages[len(outages)/2]) / float64(vtime.Second)
}

// TestPredictions checks that the published predictions are current, and that each is within 25% or 0.3s of the
// measured median. With -update, it rewrites the predictions. Without RAFTKV_DEEP, it covers every third row.
func TestPredictions(t *testing.T) {
	page, err := os.ReadFile(validationFile)
	if err != nil {
		t.Fatal(err)
	}
	rows := 0
	updated := resultRow.ReplaceAllStringFunc(string(page), func(line string) string {
		if rows++; rows%3 != 1 && !deeptest.Deep && !golden.Update() {
			return line
		}
		row := resultRow.FindStringSubmatch(line)
		predicted := predict(t, row[2], row[3])
		measured, err := strconv.ParseFloat(row[4], 64)
		if err != nil || max(predicted-measured, measured-predicted) > max(0.25*measured, 0.3) {
			t.Errorf("%s %s: predicted %.2fs, measured %ss", row[2], row[3], predicted, row[4])
		}
		return fmt.Sprintf("%s %.2f |", row[1], predicted)
	})
	if rows < len(setups) {
		t.Errorf("%s has %d results, want at least one for each setup", validationFile, rows)
	}
	golden.File(t, validationFile, updated)
}
