package zoo

import (
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Combine makes one bug of several, so that a single program can have any of them. The name of the
// folder from which the program is started chooses the bug by its number: /7/sim has bug 7. If no
// bug has that number, the program is correct. It takes hardly longer to build than a program with
// a single bug, and runs as fast.
//
// Only bugs that change nothing but the bodies of functions can be combined. Each such function
// then begins with its body from each bug, which runs if that bug is chosen. As with every bug,
// only copies of the source are changed. The numbers are by the names of the combined bugs.
func Combine(root string, bugs []Bug) (all Bug, numbers map[string]int, err error) {
	numbers = map[string]int{}
	var files sources
	for i := range bugs {
		changed, err := bugs[i].apply(root)
		if err == nil {
			files, err = files.with(root, changed, i+1)
		}
		if err == nil {
			numbers[bugs[i].Name] = i + 1
		}
	}
	all, err = files.bug(root)
	return all, numbers, err
}

// combined is the command with combined bugs.
type combined struct {
	program Program
	numbers map[string]int // of the bugs, by their names
}

// buildCombined builds the command with all bugs that can be combined. The folder must be empty,
// and is the program's from then on.
func buildCombined(
	ctx context.Context, root string, bugs []Bug, folder string,
) (c combined, err error) {
	all, numbers, err := Combine(root, bugs)
	if err != nil {
		return c, err
	}
	c.numbers = numbers
	c.program, err = Build(ctx, root, &all, folder)
	return c, err
}

// build returns a program with one bug, in a folder below the given one, which must be empty. If
// the bug is not among the combined ones, that is a program of its own.
func (c *combined) build(ctx context.Context, root string, b *Bug, folder string) (Program, error) {
	number, has := c.numbers[b.Name]
	if !has {
		return Build(ctx, root, b, folder)
	}
	p := c.program
	p.folder = filepath.Join(folder, strconv.Itoa(number))
	if err := os.Mkdir(p.folder, 0o755); err != nil {
		return p, err
	}
	return p, os.Link(filepath.Join(c.program.folder, programName),
		filepath.Join(p.folder, programName))
}

// numberOfBug is added to each package that has bugs. Its imports stand before the file's own.
const (
	importsOfNumber = "\nimport (\n\tbugOS \"os\"\n\tbugPath \"path/filepath\"\n" +
		"\tbugNumbers \"strconv\"\n)\n"
	numberOfBug = "\nvar bugNumber, _ = bugNumbers.Atoi(bugPath.Base(bugPath.Dir(bugOS.Args[0])))\n"
)

// sources are files with many bugs, by their paths from the root.
type sources map[string]string

// bug returns all of them as one.
func (s sources) bug(root string) (Bug, error) {
	all := Bug{Name: "combined bugs"}
	numbered := map[string]bool{}
	for _, file := range slices.Sorted(maps.Keys(s)) {
		original, err := readSource(root, file)
		if err != nil {
			return all, err
		}
		text := s[file]
		if folder := filepath.Dir(file); !numbered[folder] {
			numbered[folder] = true
			clause := "\npackage " + filepath.Base(folder) + "\n"
			text = strings.Replace("\n"+text, clause, clause+importsOfNumber, 1) + numberOfBug
		}
		all.Changes = append(all.Changes, Change{file, original, text})
	}
	return all, nil
}

// with returns the files with one more bug, which has changed some. It is an error if more has
// changed there than what functions do.
func (s sources) with(root string, changed map[string]string, number int) (sources, error) {
	all := maps.Clone(s)
	if all == nil {
		all = sources{}
	}
	for file, text := range changed {
		original, err := readSource(root, file)
		if err != nil {
			return s, err
		}
		was, is := functionsOf(original), functionsOf(text)
		if was.rest != is.rest {
			return s, fmt.Errorf("%s has changes outside function bodies", file)
		}
		if all[file] == "" {
			all[file] = original
		}
		all[file] = addBodies(all[file], was.bodies, is.bodies, number)
	}
	return all, nil
}

func readSource(root, file string) (string, error) {
	text, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(file)))
	return string(text), err
}

// addBodies lets each function whose body differs begin with the other one, for runs with that bug.
func addBodies(text string, was, is []body, number int) string {
	now := functionsOf(text).bodies
	for i := range slices.Backward(now) {
		if was[i].text == is[i].text {
			continue
		}
		other := is[i].text
		if !is[i].results {
			other += "\nreturn"
		}
		begin := now[i].begin + len("{")
		text = fmt.Sprintf("%s\nif bugNumber == %d {\n%s\n}\n%s", text[:begin], number, other,
			text[begin:])
	}
	return text
}

// functions has the functions of a file, in their order, and the rest of it.
type functions struct {
	bodies []body
	rest   string
}

type body struct {
	text    string // with its braces
	begin   int    // in the file
	results bool   // it returns something
}

func functionsOf(source string) (f functions) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", source, parser.SkipObjectResolution)
	if err != nil {
		return functions{rest: source} // the compiler will say it better
	}
	offset := func(p token.Pos) int { return files.File(p).Offset(p) }
	end := 0
	for _, d := range file.Decls {
		if function, is := d.(*ast.FuncDecl); is && function.Body != nil {
			begin := offset(function.Body.Pos())
			f.rest += source[end:begin]
			end = offset(function.Body.End())
			results := function.Type.Results != nil
			f.bodies = append(f.bodies, body{source[begin:end], begin, results})
		}
	}
	f.rest += source[end:]
	return f
}
