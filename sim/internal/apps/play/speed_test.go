package play_test

import (
	"fmt"
	"testing"
	"time"

	"raftkv/sim/internal/testutil/chromium"
)

// changed is what a page does from a click to the picture of the new run. The click is undone.
const changed = `(async at => {
	const drawn = () => new Promise(done => requestAnimationFrame(() => setTimeout(done)));
	const told = new Promise(done => new MutationObserver(done).observe($("hash"), { childList: true }));
	const begin = performance.now();
	const running = page.add({ lines: faultAt(at + "ms", "crash", { node: quoted("n2"), for: quoted("1s") }) });
	await told;
	await drawn();
	const took = performance.now() - begin;
	await running;
	await page.go(-1);
	return took;
})(%d)`

// BenchmarkChange tells how long it takes from a click until the new run is drawn, on a page at which somebody has
// looked for a while.
func BenchmarkChange(b *testing.B) {
	for _, name := range []string{"default", "leader-crash", "partition", "chaos"} {
		b.Run(name, func(b *testing.B) {
			tab := chromium.Open(b)
			tab.Visit(pageOf(b, name, 42), "")
			time.Sleep(3 * time.Second)
			took, n := 0.0, 0
			for b.Loop() {
				n++
				took += chromium.Ask[float64](tab, fmt.Sprintf(changed, 2000+n))
			}
			b.ReportMetric(took/float64(n), "ms/change")
		})
	}
}

// BenchmarkOpen tells how long it takes until a page that is opened shows its run.
func BenchmarkOpen(b *testing.B) {
	tab, path := chromium.Open(b), pageOf(b, "leader-crash", 42)
	took, n := 0.0, 0
	for b.Loop() {
		n++
		tab.Visit(path, "")
		took += chromium.Ask[float64](tab, `performance.getEntriesByName("shown")[0].startTime`)
	}
	b.ReportMetric(took/float64(n), "ms/page")
}

// pasted is what a page does from the moment at which 20 MB of a log are pasted until they are told, and the longest
// for which it does nothing else meanwhile.
const pasted = `(async text => {
	const told = new Promise(done => new MutationObserver(done).observe($("told"), { childList: true }));
	const begin = performance.now();
	let last = begin, longest = 0, isTold = false;
	const tick = () => {
		const now = performance.now();
		[last, longest] = [now, Math.max(longest, now - last)];
		if (!isTold) setTimeout(tick);
	};
	tick();
	const running = (%s)(text.repeat(20e6 / text.length));
	await told;
	const took = performance.now() - begin;
	isTold = true;
	await running;
	await page.go(-1);
	return [took, longest];
})(%s)`

// BenchmarkPaste tells how long a large log takes.
func BenchmarkPaste(b *testing.B) {
	tab := chromium.Open(b)
	tab.Visit(pageOf(b, "default", 42), "")
	_, texts := logsOf(b, "etcd-3.6")
	took, longest, n := 0.0, 0.0, 0
	for b.Loop() {
		n++
		times := chromium.Ask[[]float64](tab, fmt.Sprintf(pasted, paste, quoted(texts[0])))
		took, longest = took+times[0], max(longest, times[1])
	}
	b.ReportMetric(took/float64(n), "ms/paste")
	b.ReportMetric(longest, "ms/pause")
}
