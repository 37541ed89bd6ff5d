package scenarios_test

import "flag"

// go test ./... -update passes the flag to every package.
var _ = flag.Bool("update", false, "rewrite golden files; this package has none")
