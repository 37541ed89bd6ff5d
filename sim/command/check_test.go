package command

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

// TestExitCodesOfCheck checks the exit codes of sim check, which scripts rely on.
func TestExitCodesOfCheck(t *testing.T) {
	request := func(fields string, at int) string {
		return fmt.Sprintf(`{%s,"invoked_ns":%d,"returned_ns":%d}`, fields, at, at+1)
	}
	const header = `{"format":"raftkv-history","version":1,"operations":1,"omitted":1}`
	write := request(`"action":"write","value":1`, 1)
	read := request(`"action":"get","read":1`, 3)
	for history, want := range map[string]int{
		write + read: exitPass, read: exitViolation, "": exitInvalid, header + read: exitUndecided,
	} {
		sh := shell{stdin: strings.NewReader(history), stdout: new(bytes.Buffer), stderr: new(bytes.Buffer)}
		if code := sim(&sh, []string{"check", "-"}); code != want {
			t.Errorf("%s: exit code %d, want %d", history, code, want)
		}
	}
}
