package page_test

import (
	"fmt"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/firefox"
)

// TestFirefox_ShowsTheReport opens a link to an event, and follows the link to the violation.
func TestFirefox_ShowsTheReport(t *testing.T) {
	deeptest.Only(t, "it starts Firefox")
	path, result := pageOf(t, "lost-reply-no-session", 1, 0)
	got := firefox.Eval[struct{ Opens, Violation, Colors, Entries, Lines int }](t, path, "#event=20", `
		const opens = page.event, count = selector => document.querySelectorAll(selector).length;
		document.querySelector("section.violation a").click();
		await until(() => $("event").value > opens);
		return {
			opens, violation: Number($("event").value), colors: `+fmt.Sprintf(countColors, "timeline")+`,
			entries: count("#logs .entry"), lines: count("#story li"),
		};`)
	if got.Opens != 20 || got.Violation != int(result.Violation.Event) {
		t.Errorf("the links lead to events %d and %d, want 20 and %d", got.Opens, got.Violation, result.Violation.Event)
	}
	if got.Colors < 5 || got.Entries == 0 || got.Lines == 0 {
		t.Errorf("the diagram, the logs, or the timeline is empty: %+v", got)
	}
}
