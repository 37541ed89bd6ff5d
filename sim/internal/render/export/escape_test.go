package export

import "testing"

func TestEscaped_UsesCodePoints(t *testing.T) {
	if got, want := escaped("zürich;"), "z#252;rich#59;"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
