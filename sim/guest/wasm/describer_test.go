package wasm_test

import (
	"encoding/binary"
	"testing"

	"raftkv/sim/guest"
)

func TestDescriber(t *testing.T) {
	p, err := guest.File("c/blackbox.wasm")
	if err != nil {
		t.Fatal(err)
	}
	d := p.NewDescriber(nil)
	defer d.Close()
	vote, _ := binary.Append(nil, binary.LittleEndian, [6]uint64{0, 12, 30, 4})
	for range 2 {
		if got, want := d.Describe("Vote", string(vote)), "term=12 index=30 log_term=4"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestDescriberSurvivesFailures(t *testing.T) {
	p, err := guest.File(buildC(t, map[string]string{"main.c": emptyBlackBox + `
void sim_on_boot(const struct sim_boot *boot) {}
void sim_on_describe(const char *name, uint32_t name_size, const void *data, uint32_t size) {
	if (size == 1) __builtin_trap();
	if (size == 2) sim_sync();
	if (size == 3) sim_fail("name", "message");
	sim_print(name);
}`}))
	if err != nil {
		t.Fatal(err)
	}
	d := p.NewDescriber(nil)
	defer d.Close()
	for size, want := range []string{"Vote", "", "", "", "Vote"} {
		if got := d.Describe("Vote", "data"[:size]); got != want {
			t.Errorf("%d bytes: got %q, want %q", size, got, want)
		}
	}
}
