package lines

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"strings"
	"testing"
)

func TestUnsupportedFileTypes(t *testing.T) {
	var archive bytes.Buffer
	z := gzip.NewWriter(&archive)
	w := tar.NewWriter(z)
	if err := errors.Join(w.WriteHeader(&tar.Header{Name: "n1.log"}), w.Close(), z.Close()); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ name, start string }{
		{"tar", archive.String()},
		{"zip", "PK\x03\x04\x14\x00"},
		{"xz", "\xfd7zXZ\x00"},
		{"zstd", "\x28\xb5\x2f\xfd\x04"},
		{"bzip2", "BZh91AY&SY"},
		{"journal", "LPKSHHRH\x00"},
		{"UTF-16", "2\x000\x002\x001\x00"},
		{"UTF-32", "\xff\xfe\x00\x00a\x00\x00\x00"},
	} {
		var r Reader
		err := r.Read("n1", strings.NewReader(test.start))
		if !errors.Is(err, ErrEncoding) || !strings.Contains(err.Error(), test.name) {
			t.Errorf("%s: got the error %v", test.name, err)
		}
	}
}
