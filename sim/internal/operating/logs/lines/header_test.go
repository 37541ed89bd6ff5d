package lines

import (
	"fmt"
	"strings"
	"testing"
)

// TestHosts checks which text around a record names its host.
func TestHosts(t *testing.T) {
	const fact = "1a became leader at term 2"
	const record = plain + "I | raft: " + fact
	for line, want := range map[string]string{
		"[pod/etcd-0/etcd] " + fact:                  "etcd-0",
		"n1[7 " + record:                             "n1[7",
		"[n1] " + record:                             "n1",
		"[n1]: " + record:                            "n1",
		"n1[7]) " + record:                           "n1[7",
		`n1":2 ` + record:                            "",
		"<30>1 " + hclog + "n1 etcd 100 - - " + fact: "n1",
		"n1T " + record:                              "n1T",
		"02-03T " + record:                           "",
		`"n1 ` + record:                              "",
		"{n1 | " + fact:                              "",
		"n1 done" + record:                           "",
		"n1 done!" + record:                          "",
		record + "\t17":                              "",
		plain + "[n1] raft: " + fact:                 "",
		plain + "etcd: raft: " + fact:                "",
		plain + "04:05:06Z etcd: " + fact:            "",
		"\n[n1 restarted]\n" + record:                "",
		"\nbrew(1)\n" + record:                       "",
		"\nServer 2:\n" + record:                     "Server-2",
		"Feb 03 04:05:06 n1 etcd[7]: " + fact:        "n1",
	} {
		if got := read(t, line+"\n").Streams; len(got) != 1 || got[0].Name != want {
			t.Errorf("%q gives the streams %+v, want one named %q", line, got, want)
		}
	}
}

func TestLevels(t *testing.T) {
	for line, want := range map[string]Level{
		plain + "[WA":                                    0,
		plain + "see Ex| tea":                            0,
		"fatal error: out of tea":                        Fatal,
		"SIGTERM was sent":                               0,
		"error, the teapot is empty":                     Unleveled,
		"etcd[7]: cannot brew tea":                       Unleveled,
		"note[a]: it failed":                             0,
		"step1: it failed":                               0,
		plain + "failed until " + hclog:                  Unleveled,
		`level=warn msg="2 cups failed"`:                 Warn,
		`{"level":"error","message":"tea: no such pot"}`: Error,
	} {
		if got, _ := levelOf([]byte(line)); got != want {
			t.Errorf("%q has the level %q, want %q", line, got, want)
		}
	}
}

// TestJoinedLines checks which lines continue the record before them.
func TestJoinedLines(t *testing.T) {
	const info, fatal = plain + "I | tea: a line that is as wide as the terminal", plain + "C | tea: " +
		"a line that is as wide as the terminal"
	for _, test := range []struct {
		first, second string
		joined        bool
	}{
		{info, "and its rest", true},
		{info, "20", true},
		{info, ": a cause", true},
		{fatal, strings.Repeat("X", len(fatal)), true},
		{info, "2021-02-0", false},
		{info + " key=", "and a remark", false},
		{strings.Replace(info, "I |", "W |", 1), "wal: another line", false},
		{fatal, "and a remark", false},
		{`{"level":"info","ts":"`, `2021-02-03T04:05:06Z","msg":"tea"}`, true},
		{`{"level":"info","ts":"`, `2021-02-03T04:05:06Z`, true},
		{`{"level":"info","ts":"`, `2021-02-03T04:05:06Z [INFO] tea`, false},
	} {
		text := []byte(test.first + "\n" + test.second + "\n")
		r := Reader{newline: '\n', rest: text}
		if _, size := r.next(text, true); (size == len(text)) != test.joined {
			t.Errorf("%q: the first record has %d bytes, want joined = %v", text, size, test.joined)
		}
	}
}

func TestStackTraceIsNoRemark(t *testing.T) {
	for _, line := range []string{"goroutine 1 [running]:", "runtime stack:", "main.brew(0x1, 2)", "created by x"} {
		if isSentence([]byte(line)) {
			t.Errorf("%q is taken for a remark", line)
		}
	}
}

// TestManyHostsAndGroups checks that the numbers of streams, Raft groups, and addresses are bounded.
func TestManyHostsAndGroups(t *testing.T) {
	var text strings.Builder
	for i := range 2*maxStreams + 20 {
		fmt.Fprintf(&text, "n%d | %s1a became leader at term 2 channel=c%[1]d\n", i/2, plain)
	}
	log := read(t, text.String())
	if len(log.Streams) != maxStreams+1 || len(log.Groups) != maxStreams || log.Groups[1] != "c1" {
		t.Errorf("got %d streams and the groups %q", len(log.Streams), log.Groups)
	}
	names := interner{known: map[string]string{}, addresses: map[string]string{}}
	for i := range maxInterned + 1 {
		names.addAddress(fmt.Sprint(i), []byte("a:1"))
	}
	if len(names.addresses) != maxInterned {
		t.Errorf("got %d addresses, want %d", len(names.addresses), maxInterned)
	}
}
