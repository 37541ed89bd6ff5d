package goserver_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/record"
)

// wordyClient is a Go client whose errors are only text, which begins with the variable PREFIX.
const wordyClient = `package client

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"
)

func Put(ctx context.Context, server int, key, value string) error {
	_, err := do(ctx, "PUT", server, key, value)
	return err
}

func Get(ctx context.Context, server int, key string) (string, error) {
	body, err := do(ctx, "GET", server, key, "")
	return strings.TrimSuffix(strings.TrimPrefix(body, "{\"value\": \""), "\"}"), err
}

var client = http.Client{
	Timeout:       2 * time.Second,
	Transport:     &http.Transport{DisableKeepAlives: true},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

func do(ctx context.Context, method string, server int, key, value string) (string, error) {
	url := fmt.Sprintf("http://localhost:800%d/%s", server, key)
	request, _ := http.NewRequestWithContext(ctx, method, url, strings.NewReader(value))
	response, err := client.Do(request)
	if err != nil {
		return "", fmt.Errorf("%sno luck", os.Getenv("PREFIX"))
	}
	defer response.Body.Close()
	switch body, _ := io.ReadAll(response.Body); response.StatusCode {
	case 200:
		return string(body), nil
	case 404:
		return "", nil
	}
	return "", fmt.Errorf("%snot the primary", os.Getenv("PREFIX"))
}
`

// TestWordingDecidesNothing checks that a backup's reply does not depend on the text of an error.
func TestWordingDecidesNothing(t *testing.T) {
	t.Parallel()
	client := filepath.Join(t.TempDir(), "client.go")
	if err := os.WriteFile(client, []byte(wordyClient), 0o666); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		bug, prefix, violated string
		reply                 record.Reply
	}{
		{"none", "", "", record.Responded},
		{"none", "timed out: ", "", record.Responded},
		{"none", "not serving: ", "", record.Responded},
		{"deaf-backup", "", "liveness", record.Unreached},
		{"deadlock", "", "liveness", record.Silent},
	} {
		description := describe(t, "-bug "+c.bug, fmt.Sprintf("put = \nenv.PREFIX = %q", c.prefix))
		edit(t, description, "put = ", fmt.Sprintf("client = %q", client))
		var last record.Reply
		r := new(lab.Lab).Run(load(t, description, strings.Replace(small(), ", delete = 1", "", 1)), 1,
			func(r *record.Record) {
				if r.Kind == record.Answered && r.Server == 2 {
					last = r.Reply
				}
			})
		if violated(&r) != c.violated || (c.violated == "" && r.Status != lab.Pass) || last != c.reply {
			t.Errorf("%+v: status %v, violation %v, last reply %v", c, r.Status, r.Violation, last)
		}
	}
}

func TestARejectedWriteHasNoEffect(t *testing.T) {
	for bug, symptom := range map[string]string{
		"none": "", "no-delete": "", "false-rejection": "unwritten value",
		"rejection-poisons": "stale read or lost write",
	} {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			text := strings.Replace(small(), "mix = {write = 2, get = 2,",
				"keys = {count = 5}, mix = {write = 2, get = 1,", 1)
			for keys, want := range map[string]string{"": "", "rejected = '^(409|503)'": symptom} {
				r := new(lab.Lab).Run(load(t, describe(t, "-bug "+bug, keys), text), 1, nil)
				if r.Symptom != want || (want == "" && r.Status != lab.Pass) {
					t.Errorf("keys %q: status %v, symptom %q, want %q", keys, r.Status, r.Symptom, want)
				}
			}
		})
	}
}

func TestViolationQuotesTheLastResponse(t *testing.T) {
	t.Parallel()
	r := new(lab.Lab).Run(load(t, describe(t, "-bug behind", "every_server = true"), small()), 1, nil)
	if violated(&r) != "liveness" || !strings.Contains(r.Violation.Message, "n2: 503 behind") {
		t.Errorf("got the violation %v, want one of liveness with the response of n2", r.Violation)
	}
}

func TestSlowAction(t *testing.T) {
	t.Parallel()
	description := describe(t, "", "actions.compact = 'POST localhost:800{i}/compact'")
	s := load(t, description, small(`{do = "action", at = "0.5s", call = "compact", node = "n1"}`))
	r := new(lab.Lab).Run(s, 1, nil)
	if want := (lab.RequestCount{Kind: "actions.compact", Sent: 1, Succeeded: 1}); r.Requests[3] != want {
		t.Errorf("got %v, want %v", r.Requests[3], want)
	}
}
