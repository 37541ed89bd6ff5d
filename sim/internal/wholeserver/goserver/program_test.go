package goserver

import (
	"slices"
	"strings"
	"testing"
)

func TestInvisibleCharactersInArguments(t *testing.T) {
	s := parse(t, minimal+`args = "-id\u00a0{i} -name 'caf\u00e9 1'"`)
	if got, want := s.suspectWords(), []string{"-id\u00a0{i}"}; !slices.Equal(got, want) {
		t.Errorf("got %+q, want %+q", got, want)
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	for text, want := range map[string]string{
		"```toml\n" + minimal + "```": "Markdown", `package = "."`: "the file is missing",
	} {
		_, err := parseDescription("s.toml", []byte(text))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s\ngot error %v, want one line with %q", text, err, want)
		}
	}
}
