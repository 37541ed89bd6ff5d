package wasmbuild

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"raftkv/sim/internal/system/gobuild"
)

// A failure is a package that cannot be loaded or compiled.
type failure struct {
	*goPackage
	messages string
}

// A compileError lists the packages that failed in one attempt to build a program.
type compileError struct{ failures []failure }

func (e *compileError) Error() (text string) {
	for _, f := range e.failures {
		text += f.messages
	}
	return text
}

// loadFailures returns the errors that go list has reported, or nil.
func loadFailures(packages []*goPackage) *compileError {
	var failures []failure
	for _, p := range packages {
		if p.Error != nil {
			message := strings.TrimPrefix(p.Error.Pos+": "+p.Error.Err, ": ")
			failures = append(failures, failure{p, message + "\n"})
		}
	}
	if failures == nil {
		return nil
	}
	return &compileError{failures}
}

// withFailures returns a [*compileError] if err is from go build and names packages, or else err.
func (b *builder) withFailures(err error) error {
	if failed, ok := errors.AsType[*gobuild.Error](err); ok {
		if failures := b.compileFailures(failed.Stderr); failures != nil {
			return failures
		}
	}
	return err
}

// compileFailures divides the output of go build among the packages, in the order of b.packages. It
// returns nil if the output names none.
func (b *builder) compileFailures(output string) *compileError {
	var failures []failure
	for _, p := range b.packages {
		if _, rest, ok := strings.Cut("\n"+output, "\n# "+p.ImportPath+"\n"); ok {
			messages, _, _ := strings.Cut(rest, "\n# ")
			failures = append(failures, failure{p, b.originalPaths(messages) + "\n"})
		}
	}
	if failures == nil {
		return nil
	}
	return &compileError{failures}
}

// originalPaths rewrites the compiler's messages so that they do not refer to temporary files.
func (b *builder) originalPaths(messages string) string {
	for path, actual := range b.overlay {
		if actual != "" && isBelow(b.work, actual) {
			relative, _ := filepath.Rel(b.Dir, actual)
			messages = strings.NewReplacer(relative, path, actual, path).Replace(messages)
		}
	}
	return strings.ReplaceAll(messages, portSuffix+":", ".go:")
}

// importsOf returns the packages that p imports.
func (b *builder) importsOf(p *goPackage) []*goPackage {
	return slices.DeleteFunc(slices.Clone(b.packages), func(q *goPackage) bool {
		return !slices.Contains(p.Imports, q.ImportPath)
	})
}

// messagesMax is the number of lines of compiler output that an error shows.
const messagesMax = 10

// explain returns the error for a package that no port has fixed, with a remedy.
func (b *builder) explain(f failure) error {
	lines := strings.Split(strings.TrimSpace(f.messages), "\n")
	messages := "\n\t" + strings.Join(lines[:min(len(lines), messagesMax)], "\n\t")
	if p := b.needsCgo(f); p != nil {
		remedy := b.remedy(p, "use a release that builds with CGO_ENABLED=0")
		return fmt.Errorf("package %s needs cgo, which WebAssembly does not support%s%s%s",
			p.ImportPath, b.importChain(p), messages, remedy)
	}
	switch {
	case isClient(f.goPackage):
		name := filepath.Base(b.Client) // see [client.importable]
		messages = strings.ReplaceAll(messages, "\t/"+name+":", "\t"+name+":")
		return fmt.Errorf("%s does not compile:%s", b.clientName(f.goPackage), messages)
	case f.Dir == "":
		return fmt.Errorf("cannot find package %s%s%s%s", f.ImportPath, b.importChain(f.goPackage),
			messages, b.remedy(f.goPackage, "add its module to go.mod, or generate its files"))
	}
	return fmt.Errorf("package %s does not compile for WebAssembly (GOOS=wasip1)%s%s%s",
		f.ImportPath, b.importChain(f.goPackage), messages, b.remedy(f.goPackage,
			"fix the package, or use a replace directive to select a copy without this code"))
}

// mayBeOfLinker reports whether an error of go build names no package but the main one.
func (b *builder) mayBeOfLinker(err error) bool {
	failed, ok := errors.AsType[*compileError](b.withFailures(err))
	return !ok || failed.failures[0].goPackage == b.main()
}

// explainLDFlags returns the error for a build that fails only with b.LDFlags.
func (b *builder) explainLDFlags(err error) error {
	first, _, _ := strings.Cut(b.withFailures(err).Error(), "\n") // the linker lists all its flags
	return fmt.Errorf("the program does not link with ldflags = %q: %s\n\tremedy: write the flags "+
		"as for go build -ldflags, such as -X main.version=1.2", b.LDFlags, first)
}

// remedy returns a line that suggests a build tag that excludes p, or else the given remedy.
func (b *builder) remedy(p *goPackage, otherwise string) string {
	if tag := b.excludingTag(p); tag != "" {
		return fmt.Sprintf("\n\tremedy: the build tag %s excludes this package", tag)
	}
	return "\n\tremedy: " + otherwise
}

// clientName describes a package for which isClient is true.
func (b *builder) clientName(p *goPackage) string {
	if p.Name == clientDir {
		return "the built-in client (use a Go client instead)"
	}
	return "the client " + b.Client
}

// needsCgo returns the package whose cgo files a failed package lacks, or nil.
func (b *builder) needsCgo(f failure) *goPackage {
	if f.Error == nil && !strings.Contains(f.messages, "undefined") {
		return nil // nothing is missing
	}
	for _, p := range b.suspects(f) {
		if len(b.usingCgo(p.ImportPath)) > 0 {
			return p
		}
	}
	return nil
}

// importChain returns a line for each import that leads from the main package to p.
func (b *builder) importChain(p *goPackage) (lines string) {
	for _, importer := range b.importers(p) {
		if isClient(importer) {
			return lines + "\n\timported by " + b.clientName(importer)
		}
		lines += "\n\timported by " + importer.ImportPath
	}
	return lines
}

// importers returns a chain of packages, each of which imports the one before. It starts with an
// importer of p, and ends with the main package.
func (b *builder) importers(p *goPackage) (chain []*goPackage) {
	// The last importer is the closest to the main package.
	for _, q := range slices.Backward(b.packages[slices.Index(b.packages, p)+1:]) {
		if slices.Contains(q.Imports, p.ImportPath) {
			return append([]*goPackage{q}, b.importers(q)...)
		}
	}
	return nil
}
