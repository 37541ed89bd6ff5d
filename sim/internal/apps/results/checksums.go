package results

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"raftkv/sim/internal/encoding/marker"
	"raftkv/sim/internal/names/claims"
)

// checksumLine returns the line of [ChecksumsFile] for a file in dir, as sha256sum prints it.
func checksumLine(dir, name string) ([]byte, error) {
	file, err := os.Open(filepath.Join(dir, name))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	return fmt.Appendf(nil, "%x  %s\n", sum.Sum(nil), name), err
}

// writeChecksums writes the checksums of the files in dir to w.
func writeChecksums(w io.Writer, dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.Name() == ChecksumsFile {
			continue
		}
		line, err := checksumLine(dir, e.Name())
		if err == nil {
			_, err = w.Write(line)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isOriginal reports whether a file in dir is as the saved run has written it.
func (f *SavedRun) isOriginal(dir, name string) bool {
	sums, err := os.ReadFile(filepath.Join(dir, ChecksumsFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return f.seemsOriginal(dir, name)
	case name == ChecksumsFile, name == ScenarioFile: // the scenario may be reformatted
		return true
	}
	line, err := checksumLine(dir, name)
	return err == nil && bytes.Contains(sums, line)
}

// seemsOriginal is like isOriginal for a run from a release that wrote no checksums. It examines
// only the files with names that a user might choose too.
func (f *SavedRun) seemsOriginal(dir, name string) bool {
	build, _ := os.ReadFile(filepath.Join(dir, BuildFile))
	isWhole := marker.IsFormat(claims.BuildFormat)(build)
	var current claims.Provenance
	if f.Scenario.Scenario != nil {
		current = claims.ProvenanceOf(f.Scenario.Cluster.Server.Protocol)
	}
	switch name {
	case BuildFile, GoroutinesFile:
		return isWhole
	case WorkloadFile: // every run that has one also has checksums
		return false
	case DescriptionFile:
		return isWhole && isUntouchedCopy(dir, name, current.Description.Data)
	case ClientFile:
		return isWhole && isUntouchedCopy(dir, name, current.Client.Data)
	}
	return true
}

// isUntouchedCopy reports whether a file in dir equals its source, or is no newer than the HTML
// report, which was written after it.
func isUntouchedCopy(dir, name string, source []byte) bool {
	path := filepath.Join(dir, name)
	if data, err := os.ReadFile(path); err == nil && bytes.Equal(data, source) {
		return true
	}
	copied, err := os.Stat(path)
	page, pageErr := os.Stat(filepath.Join(dir, PageFile))
	return err == nil && pageErr == nil && !copied.ModTime().After(page.ModTime())
}
