package text

import "testing"

func TestJSONKeepsInvalidBytes(t *testing.T) {
	const want = `["\udcff","` + "\ufffd" + `\udcc3\"\u0000"]`
	if got := string(JSON([]Bytes{"\xff", "\ufffd\xc3\"\x00"})); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestPrefixKeepsInvalidBytes(t *testing.T) {
	for limit, want := range []string{"", "\xff", "\xff", "\xff\u00e9", "\xff\u00e9\x80", "\xff\u00e9\x80"} {
		if got := Prefix("\xff\u00e9\x80", limit); got != want {
			t.Errorf("limit %d: got %q, want %q", limit, got, want)
		}
	}
	if Data("\xff") == Data(`\xff`) {
		t.Error("a byte looks like its escape")
	}
}
