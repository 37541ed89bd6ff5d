package course

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// borrowed returns the failure of a submission in which a file belongs to another submission.
func borrowed(file, owner string) *Failure {
	return &Failure{ID: "foreign-code", Name: "uses another submission's code", Lines: []string{
		fmt.Sprintf("%s belongs to %s.", file, owner),
		"A submission must contain its own code, and not link to or import another solution's.",
	}}
}

// findBorrowed returns a failure if one of the files of the lab solution at path is outside path
// and part of another solution. Other files may be anywhere, as labrpc is beside package raft.
func findBorrowed(path string, files []string) *Failure {
	own := realPath(path)
	if info, err := os.Stat(own); err == nil && !info.IsDir() {
		own = filepath.Dir(own)
	}
	for _, file := range files {
		dir := filepath.Dir(realPath(file))
		for ; !contains(own, dir) && !contains(dir, own); dir = filepath.Dir(dir) {
			if IsLab(dir) {
				return borrowed(file, dir)
			} else if dir == filepath.Dir(dir) { // on another volume
				break
			}
		}
	}
	return nil
}

// FindLink returns a failed verdict if the submission at path, or a file in it, is a symbolic link
// to another of a class's submissions.
func FindLink(path string, class []string, asked int) (v Verdict, found bool) {
	files := slices.Concat(filesOf(path, ".go"), filesOf(path, ".c"), filesOf(path, ".wasm"))
	own := realPath(path)
	for _, other := range class {
		theirs := realPath(other)
		isLinked := func(file string) bool {
			return !contains(own, realPath(file)) && contains(theirs, realPath(file))
		}
		if linksTo(path, other) {
			v.Failure = borrowed(path, other)
		} else if i := slices.IndexFunc(files, isLinked); i >= 0 {
			v.Failure = borrowed(files[i], other)
		}
	}
	v.Name = path
	v.UpTo = asked
	return v, v.Failure != nil
}

// linksTo reports whether path leads to other, or to a directory above or below other, only because
// of a symbolic link in path. Such a link leads from the branch of path into that of other.
func linksTo(path, other string) bool {
	own := realPath(path)
	theirs := realPath(other)
	if !contains(own, theirs) && !contains(theirs, own) {
		return false
	}
	from := branch(path, other)
	to := branch(other, path)
	escapes := !contains(realPath(from), own) || (isLink(from) && !isLink(to))
	return escapes && contains(realPath(to), own)
}

// branch returns the outermost directory of path that does not contain other, or else path itself.
// It does not follow symbolic links.
func branch(path, other string) string {
	path, _ = filepath.Abs(path)
	other, _ = filepath.Abs(other)
	for dir := filepath.Dir(path); dir != path && !contains(dir, other); dir = filepath.Dir(dir) {
		path = dir
	}
	return path
}

func isLink(path string) bool {
	_, err := os.Readlink(filepath.Clean(path))
	return err == nil
}

// realPath returns the absolute path of a file, without symbolic links if the file exists.
func realPath(path string) string {
	path, _ = filepath.Abs(path)
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	return path
}

// contains reports whether path is dir or lies below it.
func contains(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(rel)
}
