package lines

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestWarningsInEachFormat(t *testing.T) {
	const want = "the flux capacitor overheated"
	for _, test := range []struct {
		format string
		level  Level
	}{
		{`{"level":"warn","ts":"2021-02-03T04:05:06Z","caller":"a.go:1","msg":"%s"}`, Warn},
		{`{"@level":"error","@message":"%s","@timestamp":"2021-02-03T04:05:06Z"}`, Error},
		{`{"log":"2021-02-03 04:05:06 E | wal: %s\n","stream":"stderr","time":"2021-02-03T04:05:06Z"}`, Error},
		{`{"log":"{\"level\":\"panic\",\"ts\":\"2021-02-03T04:05:06Z\",\"msg\":\"%s\"}\n"}`, Fatal},
		{`time="2021-02-03T04:05:06Z" level=fatal msg="%s"`, Fatal},
		{"2021-02-03 04:05:06.000 C | etcdmain: %s", Fatal},
		{"raft2021/02/03 04:05:06 WARN: %s", Warn},
		{"2021/02/03 04:05:06 [ERR] raft: %s", Error},
		{"2021-02-03T04:05:06Z\twarn\ta.go:1\t%s", Warn},
		{"Feb 03 04:05:06 n1 k3s[1]: E0203 04:05:06.000 1 a.go:1] %s", Error},
		{"Feb 03 04:05:06 n1 etcd[1]: cannot start: %s", Unleveled},
		{"Feb 03 04:05:06 n1 etcd[1]: key not found: %s", Unleveled},
		{"Feb 03 04:05:06 n1 etcd[1]: the flag must be set: %s", Unleveled},
		{"Feb 03 04:05:06 n1 etcd[1]: the flags are mutually exclusive: %s", Unleveled},
		{"Feb 03 04:05:06 n1 etcd[1]: panic: %s", Fatal},
		{"2021-02-03T04:05:06Z [ERROR] core: join failed:\n  error=\n  | * %s", Error},
		{"2021-02-03T04:05:06Z [INFO]  core: no error: %s [WARN]", 0},
		{`{"level":"info","time":"2021-02-03T04:05:06Z","log":{"msg":"panic: %s"}}`, Fatal},
		{`{"severity":"ERROR","textPayload":"2021/02/03 04:05:06 [WARN] raft: %s","zone":"b"}`, Warn},
		{`{"level":"error","time":"2021-02-03T04:05:06Z","message":"[INFO] raft: %s"}`, 0},
		{`2021-02-03 04:05:06.000 I | embed: rejected connection (error "%s")`, Info},
		{"It failed because %s.", 0},
	} {
		line := fmt.Sprintf(test.format, want) + "\n"
		groups := read(t, line+line+line).Warnings
		if test.level == 0 && len(groups) == 0 {
			continue
		}
		if len(groups) != 1 {
			t.Errorf("%s: got %d groups", line, len(groups))
			continue
		}
		g := groups[0]
		if quote, _ := g.Last.Quote(); g.Count != 3 || g.Last.Level != test.level || !strings.Contains(quote, want) ||
			strings.Contains(quote, "04:05") || g.Last.At.Format(time.TimeOnly) != "04:05:06" {
			t.Errorf("%s: got %+v with the quote %q", line, g, quote)
		}
	}
}

func TestGrouping(t *testing.T) {
	for _, test := range []struct {
		one, other string
		same       bool
	}{
		{"dial tcp 10.0.0.1:80: refused", "dial tcp 10.9.9.9:8300: refused", true},
		{"dial tcp 10.0.0.1:80: refused", "dial tcp 10.0.0.1:80: timeout", false},
		{`request "key:\"a b\"" took 1s`, `request "key:\"c\"" took 20ms`, true},
		{`failed: peer="{Voter oak}" name=oak`, `failed: peer="{Voter elm}" name=elm`, true},
		{`failed: error="disk is full"`, `failed: error="disk is gone"`, false},
		{`failed: reason="disk is full"`, `failed: reason="disk is gone"`, false},
		{"open /var/oak failed", "open /srv/elm failed", true},
	} {
		groups := read(t, hclog+"[WARN] "+test.one+"\n"+hclog+"[WARN] "+test.other+"\n").Warnings
		if len(groups) == 1 != test.same {
			t.Errorf("%q and %q form %d groups", test.one, test.other, len(groups))
		}
	}
}

func TestMessageStartsWithQuotation(t *testing.T) {
	if got := read(t, hclog+`[WARN]"tea" is gone`+"\n").Warnings; len(got) != 1 {
		t.Errorf("got %d groups, want 1", len(got))
	}
}

func TestWarningsOfInterleavedHosts(t *testing.T) {
	var log strings.Builder
	for _, host := range []string{"n1", "n1", "n2", "n2", "n1"} {
		fmt.Fprintf(&log, "Feb 03 04:05:06 %s etcd[1]: %sW | wal: slow\n", host, plain)
	}
	g := read(t, log.String()).Warnings
	if len(g) != 2 || g[0].Host != "n1" || g[0].Count != 3 || g[0].Last.Line != 5 || g[1].Count != 2 {
		t.Errorf("got %+v", g)
	}
}

// Distinct warnings fill neither memory nor the places of fatal and frequent ones.
func TestEviction(t *testing.T) {
	const frequent, fatal = plain + "W | wal: slow\n", plain + "C | wal: broken\n"
	noise := distinct(4<<20, distinctJSON)
	log := read(t, frequent+frequent+fatal+string(noise))
	total := log.Evicted
	for _, g := range log.Warnings {
		total += g.Count
	}
	if len(log.Warnings) > tableSets*tableWays || total != 3+bytes.Count(noise, []byte("\n")) ||
		log.Warnings[0].Count != 2 || log.Warnings[1].First.Level != Fatal {
		t.Errorf("got %d groups for %d lines, starting with %+v", len(log.Warnings), total, log.Warnings[:2])
	}
}

// Warnings that repeat do not evict an error that was logged once.
func TestEvictionKeepsError(t *testing.T) {
	log := []byte(plain + "E | wal: the teapot is empty\n")
	for line := range bytes.Lines(distinct(2<<20, distinctJSON)) {
		log = append(append(log, line...), line...)
	}
	if got := read(t, string(log)); got.Evicted == 0 || got.Warnings[0].First.Level != Error {
		t.Errorf("%d lines were evicted, and the first group is %+v; want the error", got.Evicted, got.Warnings[0])
	}
}

// TestQuoteOfDamagedRecord checks that a quote has only whole fields, and that a bare header is no warning.
func TestQuoteOfDamagedRecord(t *testing.T) {
	const header = `{"level":"warn","ts":"2021-02-03T04:05:06Z","msg":"no tea"`
	for line, want := range map[string]string{
		header + `,"cups":2}`:                    "no tea cups=2",
		header + `,"cups":2x}`:                   "no tea",
		header + `,"cups":,}`:                    "no tea",
		header + `cups":2}`:                      "no tea",
		`n1 | {"level":"warn","ts":"2021-02-03T`: "",
		"msg=" + strconv.Quote(header+"}"):       "no tea",
	} {
		got := ""
		for _, g := range read(t, line+"\n").Warnings {
			quote, fields := g.First.Quote()
			got += strings.Join(append([]string{quote}, fields...), " ")
		}
		if got != want {
			t.Errorf("%s\nis quoted as %q, want %q", line, got, want)
		}
	}
}

func TestWarningsWithTrailingHosts(t *testing.T) {
	const warning = plain + "W | wal: slow\t"
	if g := read(t, warning+"n1\n"+warning+"n2\n").Warnings; len(g) != 2 || g[1].Host != "n2" {
		t.Errorf("got %+v, want a group for each host", g)
	}
}
