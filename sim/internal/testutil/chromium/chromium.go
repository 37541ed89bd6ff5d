// Package chromium is a browser for tests of pages.
package chromium

import (
	"context"
	"iter"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/chromedp"
)

// Tab is a tab of a browser without a window, in which nothing may go wrong.
type Tab struct {
	testing.TB
	Context context.Context // of chromedp
	console iter.Seq2[chromedp.ConsoleMessage, error]
}

// timeout is how long a page may take on a machine that has much else to do, before the test gives
// it up.
const timeout = 5 * time.Minute

// shared is the browser of all tests in this process, nil if there is none here, and stop ends it.
var (
	shared = sync.OnceValues(start)
	stop   = func() {}
)

func start() (context.Context, error) {
	program := ""
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome", "chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			program = path
			break
		}
	}
	if program == "" {
		return nil, nil
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(program), chromedp.NoSandbox, chromedp.WindowSize(1280, 900),
		chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-quic", true))
	root, end := chromedp.NewExecAllocator(context.Background(), options...)
	stop = end
	all, _ := chromedp.NewContext(root)
	return all, chromedp.Do(all)
}

// Main runs the tests of a package, and then ends the browser.
func Main(m *testing.M) {
	code := m.Run()
	stop()
	os.Exit(code)
}

// Open opens a tab that shares nothing with others, and skips the test where there is no browser.
// Tests wait for their pages side by side.
func Open(t testing.TB) *Tab {
	t.Helper()
	if test, ok := t.(*testing.T); ok {
		test.Parallel()
	}
	all, err := shared()
	if err != nil {
		t.Fatal(err)
	}
	if all == nil {
		t.Skip("there is no Chromium here")
	}
	limited, giveUp := context.WithTimeout(all, timeout)
	t.Cleanup(giveUp)
	tab, closeTab := chromedp.NewContext(limited, chromedp.WithNewBrowserContext())
	t.Cleanup(closeTab)
	b := &Tab{t, tab, chromedp.Console(tab)}
	t.Cleanup(b.listen)
	return b
}

// listen hears what pages have complained of, until it hears itself.
func (b *Tab) listen() {
	const enough = "that is all"
	b.Do(chromedp.Evaluate[chromedp.Void]("console.log('" + enough + "')"))
	for message, err := range b.console {
		if err != nil {
			b.Fatal(err)
		}
		if message.Text == enough {
			return
		}
		b.Errorf("the page says to the console: %v", message)
	}
}

// Do takes steps, which must succeed.
func (b *Tab) Do(steps ...chromedp.Action[chromedp.Void]) {
	b.Helper()
	if err := chromedp.Do(b.Context, steps...); err != nil {
		b.Fatal(err)
	}
}

// Visit opens a page, and waits until it is drawn.
func (b *Tab) Visit(path, address string) {
	b.Helper()
	b.Do(chromedp.Navigate("about:blank"), chromedp.Navigate("file://"+path+address),
		chromedp.WaitReady("html[data-ready]"))
}

// Saves has what pages save go to a folder.
func (b *Tab) Saves(folder string) {
	b.Helper()
	b.Do(chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, browser.SetDownloadBehavior, browser.SetDownloadBehaviorParams{
			Behavior: browser.SetDownloadBehaviorBehaviorAllow, DownloadPath: folder,
			BrowserContextID: chromedp.FromContext(ctx).BrowserContextID,
		})
		return err
	}))
}

// Press presses keys, one after the other.
func (b *Tab) Press(keys string) {
	b.Helper()
	b.Do(chromedp.KeyEvent(keys))
}

// Ask returns what an expression comes to on the page, once it does.
func Ask[T any](b *Tab, expression string) T {
	b.Helper()
	answer, err := chromedp.Run(b.Context,
		chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	if err != nil {
		b.Fatalf("%s: %v", expression, err)
	}
	return answer
}
