package engine

import "testing"

func TestReseed(t *testing.T) {
	for _, c := range []struct{ text, seed, own, reseeded string }{
		{"num_nodes = 3\n", "1", "", ""},
		{"[storage]\nseed = 2\n", "1", "", ""},
		{"seed = 42\n", "0x2a", "", ""},
		{"seed = -1\n", "1", "", ""},
		{"seed = [\n", "1", "", ""},
		{"seed = 42 # mine\n", "7", "42", "seed = \"7\" # mine\n"},
		{"seed = \"0x2a\"\nunknown = 1\n", "7", "0x2a", "seed = \"7\"\nunknown = 1\n"},
		{"seed = 42\n", "4x", "42", "seed = 42\n"},
	} {
		if own, reseeded := Reseed(c.text, c.seed); own != c.own || reseeded != c.reseeded {
			t.Errorf("Reseed(%q, %q) = %q, %q, want %q, %q", c.text, c.seed, own, reseeded, c.own, c.reseeded)
		}
	}
}

func TestValidRange(t *testing.T) {
	patches := []string{"num_nodes = 0", "num_nodes = 2", "num_nodes = 3", "num_nodes = 4", "num_nodes = 999"}
	for text, want := range map[string][2]int{
		"": {1, 3},
		`fault = [{at = "1s", do = "crash", node = "n4"}]`: {3, 3},
		`fault = [{at = "1s", do = "crash", node = "n5"}]`: {-1, -1},
		"num_nodes = [": {-1, -1},
	} {
		if first, last := ValidRange("small.toml", text, patches); [2]int{first, last} != want {
			t.Errorf("%q: got %d to %d, want %v", text, first, last, want)
		}
	}
}
