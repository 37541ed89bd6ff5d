package command

import (
	"embed"
	"fmt"
	"io"
	"strings"

	"raftkv/sim/internal/text"
)

// shells lists the shells that sim completion supports. Each script gets its candidates by running
// sim with [completionCommand].
var shells = []string{"bash", "zsh", "fish"}

//go:embed completion
var scripts embed.FS

// completionCommand is the hidden command that the completion scripts call.
const completionCommand = "__complete"

// completion implements sim completion.
func completion(sh *shell, operands []string) (int, error) {
	script, err := scripts.ReadFile("completion/sim." + operands[0])
	if err != nil {
		return exitInvalid, fmt.Errorf("unsupported shell %s: want %s",
			text.ShellQuote(operands[0]), text.JoinOr(shells))
	}
	_, err = sh.stdout.Write(script)
	return exitPass, err
}

// complete prints the candidates for a completion script. The first argument is the name of the
// shell.
//
// The zsh and fish scripts pass the words up to the cursor, and read one line per candidate: the
// word, a tab, and a description. The bash script passes two arguments: the text that a candidate
// will replace (possibly only part of a word), and the command line.
func complete(sh *shell, args []string) (int, error) {
	if len(args) < 2 || (args[0] == "bash" && len(args) != 3) {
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
	} else if words, quote := text.ShellSplit(args[2]); len(words) > 1 {
		last := len(words) - 1
		for _, s := range suggest(words[1:last], words[last]) {
			b.WriteString(args[1] + text.ShellEscape(s.word[len(words[last]):], quote))
			if quote == "" && !s.isPartial() {
				b.WriteByte(' ')
			}
			b.WriteByte('\n')
		}
	}
	_, err := io.WriteString(sh.stdout, b.String())
	return exitPass, err
}
