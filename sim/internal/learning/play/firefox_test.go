package play_test

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/firefox"
)

// TestFirefox_RunsThePlayground checks the worker, a menu, and a link.
func TestFirefox_RunsThePlayground(t *testing.T) {
	deeptest.Only(t, "it starts Firefox")
	path := pageOf(t, "leader-crash", 42)
	got := firefox.Eval[struct{ First, Second, Text, Link string }](t, path, "", `
		const first = $("hash").textContent;
		page.goToMoment(500);
		$("servers").children[1].click();
		await until(() => $("menu").matches(":popover-open"));
		$("menu").querySelector("button").click();
		await page.running;
		return { first, second: $("hash").textContent, text: $("text").value, link: location.hash };`)
	if want := hashOf(t, textOf(t, "leader-crash"), 42); got.First != want {
		t.Errorf("the page has trace %s, sim has %s", got.First, want)
	}
	want := hashOf(t, got.Text, 42)
	if got.Second != want || !strings.HasSuffix(got.Text, faultAt("500ms", "crash", "n2")) {
		t.Errorf("after a crash of n2, the page has trace %s, and sim has %s for\n%s", got.Second, want, got.Text)
	}
	linked := firefox.Eval[[]string](t, path, got.Link, `return [$("hash").textContent, $("text").value];`)
	if want := []string{got.Second, got.Text}; !slices.Equal(linked, want) {
		t.Errorf("the link opens %q, want %q", linked, want)
	}
}
