// Package firefox runs a script on an HTML page in a headless Firefox. It needs no driver: the
// script is appended to a copy of the page, and prints its result to the browser's standard output.
package firefox

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// timeout limits the lifetime of a browser. It is long enough for a heavily loaded machine.
const timeout = 3 * time.Minute

// preferences enable the function dump, and keep the browser off the network.
const preferences = `user_pref("browser.dom.window.dump.enabled", true);
user_pref("network.dns.disabled", true);
user_pref("network.trr.mode", 5);
user_pref("network.proxy.type", 0);
user_pref("network.captive-portal-service.enabled", false);
user_pref("network.connectivity-service.enabled", false);
user_pref("datareporting.policy.dataSubmissionEnabled", false);
user_pref("browser.startup.homepage_override.mstone", "ignore");
`

// prefix marks the line of output that has the result.
const prefix = "result of the page: "

// harness runs the body of a function once the page is ready. The first error ends the test. The
// body can wait for a condition with until.
const harness = `<script>{
	const report = result => dump("\n` + prefix + `" + JSON.stringify(result) + "\n");
	const until = async condition => {
		while (!condition()) await new Promise(done => setTimeout(done, 20));
	};
	addEventListener("error", ({ message }) => report({ error: message }));
	addEventListener("unhandledrejection", ({ reason }) => report({ error: String(reason) }));
	until(() => document.documentElement.dataset.ready)
		.then(async () => { %s }).then(value => report({ value }));
}</script>`

// Eval opens the HTML file at path in a new browser, with suffix appended to its URL. It runs the
// body of an async JavaScript function there, and returns the result. It skips the test if Firefox
// is not installed.
func Eval[T any](t testing.TB, path, suffix, body string) T {
	t.Helper()
	binary, err := exec.LookPath("firefox-esr")
	if err != nil {
		t.Skip("firefox-esr is not installed")
	}
	page, err := os.ReadFile(path)
	must(t, err)
	dir := t.TempDir()
	path = filepath.Join(dir, "page.html")
	must(t, os.WriteFile(path, fmt.Appendf(page, harness, body), 0o666))
	must(t, os.WriteFile(filepath.Join(dir, "user.js"), []byte(preferences), 0o666))

	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary,
		"--headless", "--no-remote", "--profile", dir, "file://"+path+suffix)
	cmd.Env = append(cmd.Environ(), "HOME="+dir, "MOZ_DISABLE_NONLOCAL_CONNECTIONS=1")
	var result struct {
		Value T
		Error string
	}
	must(t, json.Unmarshal([]byte(resultOf(t, cmd, cancel)), &result))
	if result.Error != "" {
		t.Fatalf("the page fails in Firefox: %s", result.Error)
	}
	return result.Value
}

// resultOf runs the browser until it prints a result, and then stops it with cancel.
func resultOf(t testing.TB, cmd *exec.Cmd, cancel func()) (result string) {
	t.Helper()
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	// The output ends when all of the browser's processes have exited, and no longer use its files.
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if line, found := strings.CutPrefix(lines.Text(), prefix); found && result == "" {
			result = line
			cancel()
		}
	}
	if err := cmd.Wait(); result == "" {
		t.Fatalf("Firefox printed no result: %v", err)
	}
	return result
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
