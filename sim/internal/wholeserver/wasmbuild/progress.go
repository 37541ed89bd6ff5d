package wasmbuild

import (
	"fmt"
	"strings"
	"time"

	"raftkv/sim/internal/system/gobuild"
)

// progressInterval is the least time between two lines about the progress of a build.
const progressInterval = 10 * time.Second

// goBuild runs go build with the overlay, and reports the progress of a long build.
func (b *builder) goBuild(args ...string) error {
	args, err := b.goArgs("build", append([]string{"-v"}, args...))
	if err != nil {
		return err
	}
	isPackage := map[string]bool{}
	for _, p := range b.packages {
		isPackage[p.ImportPath] = true
	}
	reported := time.Now()
	// With -v, the go command prints the path of each package that it does not find in its cache.
	return gobuild.GoFiltered(b.ctx, b.goEnv.GOROOT, b.Dir, b.env(), args, func(line string) bool {
		if !isPackage[strings.TrimSpace(line)] {
			return true
		}
		b.compiled++
		if time.Since(reported) >= progressInterval {
			reported = time.Now()
			gobuild.Progress(fmt.Sprintf("sim: compiled %d of at most %d packages",
				b.compiled, max(b.compiled, len(b.packages))))
		}
		return false
	})
}

// slowLoad is the time after which the loading of a large module is announced.
var slowLoad = 5 * time.Second

// WatchLoad announces the translation of a module of the given size to machine code, unless the
// module is small or the caller soon calls end. That step may take longer than the build.
func WatchLoad(size int) (end func() bool) {
	const megabyte, largeModule = 1_000_000, 30
	return time.AfterFunc(slowLoad, func() {
		if size/megabyte >= largeModule {
			gobuild.Progress(fmt.Sprintf("sim: loading %d MB of WebAssembly; unless its machine "+
				"code is cached, that can take minutes", size/megabyte))
		}
	}).Stop
}
