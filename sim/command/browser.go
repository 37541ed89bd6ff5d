package command

import (
	"net/url"
	"os/exec"
	"path/filepath"
	"runtime"
)

// browse prints the address of a page and, at a terminal, opens it in the browser if there is one.
func (sh *shell) browse(page string) {
	path, err := filepath.Abs(page)
	if err != nil {
		path = page
	}
	path = filepath.ToSlash(path)
	if path[0] != '/' {
		path = "/" + path // C:/ and so on
	}
	address := (&url.URL{Scheme: "file", Path: path}).String()
	sh.tell("open %s", address)
	if !sh.paints {
		return
	}
	opener := []string{"xdg-open"}
	switch runtime.GOOS {
	case "darwin":
		opener = []string{"open"}
	case "windows":
		opener = []string{"rundll32", "url.dll,FileProtocolHandler"}
	}
	_ = exec.Command(opener[0], append(opener[1:], address)...).Start()
}
