package stacks

import (
	"path"
	"slices"
	"strings"
)

// standardTrees lists the directories of the standard library whose packages are not listed singly.
var standardTrees = []string{"crypto", "internal", "runtime", "testing", "vendor"}

// standardPackages lists the other packages, except internal ones. The first element of a path does
// not suffice, because a user's module may have a name such as database.
var standardPackages = strings.Fields(`
	archive/tar archive/zip bufio bytes cmp compress/bzip2 compress/flate compress/gzip
	compress/lzw compress/zlib container/heap container/list container/ring context crypto
	database/sql database/sql/driver debug/buildinfo debug/dwarf debug/elf debug/gosym
	debug/macho debug/pe debug/plan9obj embed encoding encoding/ascii85 encoding/asn1
	encoding/base32 encoding/base64 encoding/binary encoding/csv encoding/gob encoding/hex
	encoding/json encoding/json/jsontext encoding/json/v2 encoding/pem encoding/xml errors expvar
	flag fmt go/ast go/build go/build/constraint go/constant go/doc go/doc/comment go/format
	go/importer go/parser go/printer go/scanner go/token go/types go/version hash hash/adler32
	hash/crc32 hash/crc64 hash/fnv hash/maphash html html/template image image/color
	image/color/palette image/draw image/gif image/jpeg image/png index/suffixarray io io/fs
	io/ioutil iter log log/slog log/syslog maps math math/big math/bits math/cmplx math/rand
	math/rand/v2 mime mime/multipart mime/quotedprintable net net/http net/http/cgi
	net/http/cookiejar net/http/fcgi net/http/httptest net/http/httptrace net/http/httputil
	net/http/pprof net/mail net/netip net/rpc net/rpc/jsonrpc net/smtp net/textproto net/url os
	os/exec os/signal os/user path path/filepath plugin reflect regexp regexp/syntax runtime
	slices sort strconv strings structs sync sync/atomic syscall text/scanner
	text/tabwriter text/template text/template/parse time time/tzdata unicode unicode/utf16
	unicode/utf8 unique unsafe uuid weak`)

// IsStandard reports whether a call in a traceback belongs to the standard library.
func IsStandard(function, file string) bool {
	root, _, _ := strings.Cut(file, "/")
	pkg, _, _ := strings.Cut(path.Dir(file)+"/", "/internal/")
	return !strings.HasPrefix(function, "main.") && (slices.Contains(standardTrees, root) ||
		slices.Contains(standardPackages, strings.TrimSuffix(pkg, "/")))
}
