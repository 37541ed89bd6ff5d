// Package linked holds the source of a package that registers itself. Package fingerprint cannot
// import such a package, because that would link it into every binary.
package linked

import "io/fs"

// Wasm holds the source of raftkv/sim/guest/wasm. It is nil if the binary lacks that package.
var Wasm fs.FS
