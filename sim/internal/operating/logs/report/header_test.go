package report

import (
	"strings"
	"testing"
)

func TestTable_MayHaveAnyNamesInItsHeader(t *testing.T) {
	r := loadRecording(t, "two-of-three-killed")
	for _, header := range []string{
		"Event Time,Server Name,Log Text", "Time (UTC),Pod,Log", "event-time,pod,log",
		"TimeGenerated [UTC],Computer,LogEntry",
	} {
		write := asCSV(header, func(l exportedLine) []string { return []string{l.time, l.host, l.text} })
		r.checkRightOrRefused(t, write(r.lines))
	}
}

func TestRefusal_HidesATokenThatIsTakenForAName(t *testing.T) {
	const token = "9f8e7d6c5b4a39281706f5e4d3c2b1a0"
	for _, file := range []string{token + ",admin,admin\nx,y,z\n", `{"` + token + `":"root"}`} {
		if _, err := readOrRefuse(file); err == nil || strings.Contains(err.Error(), token) {
			t.Errorf("%q: got %v, want a refusal without the token", file, err)
		}
	}
}

func TestTable_MayHaveOneColumn(t *testing.T) {
	r := loadRecording(t, "vault")
	rows := order{direction: "newest", ties: "shuffled"}.arrange(r.lines)
	for _, name := range []string{"Line", "@message", "log", "entry"} {
		t.Run(name, func(t *testing.T) { r.checkRightOrRefused(t, shape{container: ",", line: name}.write(rows)) })
	}
}

func TestLoki_IsRefusedAlsoAfterRenaming(t *testing.T) {
	const file = `{"data":{"result":[{"stream":{"pod":"m1"},"line":[["1","raft2021/02/03 04:05:06 INFO: ` +
		`8e9e05c52164694d became leader at term 2"]]}]}}`
	if _, err := readOrRefuse(file); err == nil {
		t.Error("got a report, want a refusal, because the field holds many lines")
	}
}
