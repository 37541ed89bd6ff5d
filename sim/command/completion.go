package command

import (
	"embed"
	"fmt"
	"io"
	"strings"

	"raftkv/sim/internal/text"
)

// shells are the shells that sim completion has a script for. Each script asks sim for the possible
// next words, with the command [completionCommand].
var shells = []string{"bash", "zsh", "fish"}

//go:embed completion
var scripts embed.FS

// completionCommand is the command by which the scripts ask. It is for no one else.
const completionCommand = "__complete"

// completion is sim completion.
func completion(sh *shell, operands []string) (int, error) {
	script, err := scripts.ReadFile("completion/sim." + operands[0])
	if err != nil {
		return exitInvalid, fmt.Errorf("unsupported shell %s: want %s",
			text.Word(operands[0]), text.Either(shells))
	}
	_, err = sh.stdout.Write(script)
	return exitPass, err
}

// complete answers the script of a shell. The scripts of zsh and fish give the words of the line up
// to the cursor, and get lines with a word, a tab and the meaning of the word. The script of bash
// gives the text that an answer will replace, which may be only a part of a word, and the line.
func complete(sh *shell, args []string) (int, error) {
	if len(args) < 2 || args[0] == "bash" && len(args) != 3 {
		return exitOutput, fmt.Errorf("%s is an internal command used by the scripts that sim "+
			"completion prints",
			completionCommand)
	}
	var b strings.Builder
	if args[0] != "bash" {
		last := len(args) - 1
		for _, s := range suggest(args[1:last], args[last]) {
			fmt.Fprintf(&b, "%s\t%s\n", s.word, s.about)
		}
	} else if words, quote := text.Words(args[2]); len(words) > 1 {
		last := len(words) - 1
		for _, s := range suggest(words[1:last], words[last]) {
			b.WriteString(args[1] + text.Quoted(s.word[len(words[last]):], quote))
			if quote == "" && !s.goesOn() {
				b.WriteByte(' ')
			}
			b.WriteByte('\n')
		}
	}
	_, err := io.WriteString(sh.stdout, b.String())
	return exitPass, err
}
