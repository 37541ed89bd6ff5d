package generator_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/internal/apps/generator"
	"raftkv/sim/internal/lab"
	"raftkv/sim/scenario"
)

func generatorWith(t *testing.T, settings string) *generator.Generator {
	t.Helper()
	var set []scenario.Assignment
	for text := range strings.FieldsSeq(settings) {
		a, _ := scenario.ParseAssignment(text, "test")
		set = append(set, a)
	}
	g, err := generator.New(set...)
	if err != nil {
		t.Fatal(err)
	}
	g.Linearizable = true
	return g
}

func TestRestoreAcceptsWhatWasDrawn(t *testing.T) {
	all := []string{
		"", "num_nodes=3 workload.mix={put=1,get=1}", "protocol=multipaxos", "raft={pre_vote=false}", "raft.reads=any",
		"network.loss={min=0.0,max=0.2} raft.batch_max=1..9 heal=random", "raft.roles=random raft.pre_vote=random",
		"nemesis.kinds={crash=1,cut=1,add_node=1,replace_node=1,pause=1}", "nemesis.kinds={churn=1,power_loss=1}",
		"nemesis.max_down=minority", "nemesis.start=300ms nemesis.stop=900ms", "nemesis={every='200ms'}", "fault=[]",
		"fault=[{at='1ms..9ms',do='crash',node='n1',for='1s'}]", "client_faults=false expect.max_leaders=99",
		"checks.liveness=false workload.arrivals.rate=50", "num_nodes=5 num_nodes=3", "workload.keys.count=3",
		"workload.script=[{at='9ms',client='c1',get='a',expect='ok'}]", "server=[{name='n1',fsync='2ms'}]",
		"workload.mix.put=5 raft.election_timeout.max=1s", "regions={n1='a'} name=mine",
	}
	generators := map[string]*generator.Generator{}
	for _, settings := range all {
		generators[settings] = generatorWith(t, settings)
	}
	path := filepath.Join(t.TempDir(), "saved.toml")
	rapid.Check(t, func(t *rapid.T) {
		g := generators[rapid.SampledFrom(all).Draw(t, "settings")]
		s, _ := g.Draw(t)
		if err := os.WriteFile(path, new(lab.Lab).Drawn(s, 7).Seeded(7).Record(scenario.Saved{}), 0o666); err != nil {
			t.Fatal(err)
		}
		if _, err := g.Restore(path); err != nil {
			t.Fatal(err)
		}
	})
}

func TestRestoreRejectsOtherSettings(t *testing.T) {
	const crash = `fault = [{at = "1s", do = "crash", nodes = ["n1", "n2", "n3", "c1"]}]`
	for _, c := range []struct{ saved, settings string }{
		{"num_nodes = 4", "num_nodes=3"}, {"", "raft={pre_vote=false}"}, {"", "seed=2"}, {"", "protocol=multipaxos"},
		{`protocol = "multipaxos"`, ""}, {`raft.reads = "stale"`, ""}, {"", "workload.mix={get=1}"},
		{crash, "nemesis.kinds={pause=1}"}, {crash, "nemesis.max_down=minority"}, {crash, "nemesis.start=2s"},
		{"", "server=[{name='n1',fsync='2ms'}]"},
		{crash, "client_faults=false"}, {crash, "fault=[{at='2s',do='crash',node='n1'}]"},
	} {
		path := filepath.Join(t.TempDir(), "generated.toml")
		if err := os.WriteFile(path, []byte("seed = 1\n"+c.saved), 0o666); err != nil {
			t.Fatal(err)
		}
		if _, err := generatorWith(t, c.settings).Restore(path); err == nil {
			t.Errorf("the settings %q accept %q", c.settings, c.saved)
		}
	}
}
