package wasm_test

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/lab"
	"raftkv/sim/record"
)

func TestGoServersGenerateDifferentIDs(t *testing.T) {
	deeptest.Only(t, "it compiles a Go module")
	t.Setenv("GOOS", "wasip1")
	t.Setenv("GOARCH", "wasm")
	t.Setenv("GOFLAGS", gobuild.Flags) // as in sim course, so that the builds share the build cache
	module := buildModule(t, "testdata/ids", []string{"go"}, "go", "build", "-buildmode=c-shared", "-o")
	s := withModule(t, "default", module, "num_nodes=3", "duration=100ms", "settle=off")
	compared := 0
	r := new(lab.Lab).Run(s, 1, func(r *record.Record) {
		if r.Kind == record.Printed && r.Text == "unique" {
			compared++
		}
	})
	if compared != 3 {
		t.Errorf("%d of 3 servers found their IDs unique; violation %+v", compared, r.Violation)
	}
}

// ownGenerator is the example black box with a private generator. The macro SEED is the
// expression that seeds the generator while the module initializes.
const ownGenerator = `
#include "sim.h"
static uint64_t state;
SIM_EXPORT(_initialize) void initialize(void) { while (!state) state = SEED; }
static uint32_t next(void) { return (state = state * 6364136223846793005u + 1) >> 32; }
#define sim_random next
#include "blackbox.c"
`

// buildVariant compiles source, which may include blackbox.c.
func buildVariant(t *testing.T, source string) string {
	t.Helper()
	return buildC(t, map[string]string{"main.c": source, "blackbox.c": contents(t, "c/blackbox.c")})
}

func TestInitialize_SeedsGeneratorOfEachServer(t *testing.T) {
	s := withModule(t, "default", buildVariant(t, "#define SEED sim_random()"+ownGenerator))
	if r := new(lab.Lab).Run(s, 1, nil); r.Status != lab.Pass {
		t.Errorf("status %v, want a pass; violation %+v", r.Status, r.Violation)
	}
}

func TestInitialize_DrawsOtherBytesAtEachStart(t *testing.T) {
	module := buildVariant(t, emptyBlackBox+`
__attribute__((import_module("wasi_snapshot_preview1"), import_name("random_get")))
int random_get(char *, int);
static char id[17];
SIM_EXPORT(_initialize) void initialize(void) {
	random_get(id, 16);
	for (int i = 0; i < 16; i++) id[i] = 'a' + (id[i] & 15);
}
void sim_on_boot(const struct sim_boot *boot) { sim_print(id); }`)
	s := withModule(t, "default", module, "num_nodes=3", "duration=1s", "settle=off",
		`fault=[{at = "100ms", do = "crash", node = "n2", for = "100ms"}]`)
	idsOf := func(seed uint64) (ids []string) {
		new(lab.Lab).Run(s, seed, func(r *record.Record) {
			if r.Kind == record.Printed {
				ids = append(ids, r.Text)
			}
		})
		return ids
	}
	first := idsOf(1)
	all := slices.Concat(first, idsOf(2))
	slices.Sort(all)
	if got := len(slices.Compact(all)); got != 8 {
		t.Errorf("got %d distinct IDs in two runs with four starts each, want 8", got)
	}
	if again := idsOf(1); !slices.Equal(again, first) {
		t.Errorf("seed 1 gives the IDs %q after other runs, want %q", again, first)
	}
}

func TestVerdict_NamesSharedSeed(t *testing.T) {
	const (
		noRoles   = "#define sim_report_role(role, term) (void)(role)\n"
		noReplies = "#define sim_transmit(to, ...) if (*(u64 *)out.at == VOTE) " +
			"sim_transmit(to, __VA_ARGS__)\n"
	)
	for macros, want := range map[string]bool{
		"#define SEED sim_now()":                          true,
		noRoles + "#define SEED sim_now()":                true,
		noReplies + "#define SEED sim_random()":           false,
		noRoles + noReplies + "#define SEED sim_random()": false,
	} {
		s := withModule(t, "default", buildVariant(t, "#include \"sim.h\"\n"+macros+ownGenerator))
		r := new(lab.Lab).Run(s, 1, nil)
		r.Explain(s)
		var verdict strings.Builder
		r.WriteVerdict(&verdict, 100)
		got := strings.Contains(verdict.String(), "sim_random")
		if got != want || !r.LacksProgress() {
			t.Errorf("%s\ngot %v, hint %v; want no progress, hint %v", macros, r.Status, got, want)
		}
	}
}
