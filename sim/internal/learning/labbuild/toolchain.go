package labbuild

import (
	"context"
	"encoding/json"
	"fmt"
	"go/version"
	"path/filepath"
	"slices"
	"strings"

	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/system/gorelease"
)

// selectedGo returns the version of Go that the go command selects for the solution in or below
// dir. If the solution requires a version that the go command cannot use, selectedGo returns
// the reason. The installed Go may still be able to compile the solution.
func selectedGo(ctx context.Context, dir string) (selected string, unavailable error) {
	raft, ok := Find(dir)
	if !ok || gobuild.CheckInstalled() != nil {
		return "", nil // the build reports the error
	}
	file := readModFile(ctx, raft, "mod")
	env := []string{"GOFLAGS=" + gobuild.Flags}
	// The go command rejects a workspace that omits the module, or that is older than the module.
	work := readModFile(ctx, raft, "work")
	if work.uses(file.path) && version.Compare("go"+work.Go, "go"+file.Go) >= 0 {
		file = work
	} else {
		env = append(env, "GOWORK=off")
	}
	selected, err := gobuild.Go(ctx, raft, env, "env", "GOVERSION")
	wanted := slices.MaxFunc([]string{"go" + file.Go, file.Toolchain}, version.Compare)
	if err != nil && !version.IsValid(wanted) {
		return "", nil // the build reports any error that concerns it
	}
	language := version.Lang("go" + file.Go)
	if err != nil || (version.IsValid(selected) && version.Compare(selected, language) < 0) {
		return "", fmt.Errorf("%s selects %s, which the go command cannot use (install it, or "+
			"let GOTOOLCHAIN=auto download it)", file.path, wanted)
	}
	return selected, nil
}

// A modFile is the part of a go.mod or go.work file that selects a toolchain.
type modFile struct {
	Go, Toolchain string
	Use           []struct{ DiskPath string }

	path string
}

// readModFile reads the go.mod or go.work file of dir, given "mod" or "work". A solution needs
// neither, so a file that is missing or invalid has no contents.
func readModFile(ctx context.Context, dir, kind string) (f modFile) {
	env := []string{"GOFLAGS=" + gobuild.Flags, "GOTOOLCHAIN=local"}
	f.path, _ = gobuild.Go(ctx, dir, env, "env", "GO"+strings.ToUpper(kind))
	text, _ := gobuild.Go(ctx, dir, env, kind, "edit", "-json")
	_ = json.Unmarshal([]byte(text), &f)
	return f
}

// uses reports whether a workspace includes the module of a go.mod file.
func (work modFile) uses(goMod string) bool {
	return slices.ContainsFunc(work.Use, func(use struct{ DiskPath string }) bool {
		if !filepath.IsAbs(use.DiskPath) {
			use.DiskPath = filepath.Join(filepath.Dir(work.path), use.DiskPath)
		}
		return filepath.Join(use.DiskPath, "go.mod") == goMod
	})
}

// fallbackWarning describes the effect of building a solution without the Go that it selects.
func fallbackWarning(unavailable error) string {
	return unavailable.Error() + ". The solution is built with the installed Go, for which build " +
		"constraints may select other files"
}

// WarnOfRelease tells the user if the release of Go for the solution in or below dir is unavailable
// or not tested. [Build] does that too, but the user does not see the output of a child process.
func WarnOfRelease(ctx context.Context, dir string) {
	selected, unavailable := selectedGo(ctx, dir)
	if unavailable != nil {
		gobuild.Warn(fallbackWarning(unavailable))
	}
	gorelease.Warn(selected)
}
