// Package zoo embeds the bugs and scenarios of "sim zoo", so that the command works outside a
// checkout.
package zoo

import "embed"

// Source holds the bugs, their scenarios, and this file.
//
//go:embed source.go [^.]*.toml [^.]*/[^.]*.toml
var Source embed.FS
