package scenario

import (
	"strings"

	"raftkv/sim/internal/encoding/toml"
)

// Reference returns, for people, every key of a scenario file: its default, what it says and what
// it may be. It is made of the same tables by which files are read.
func Reference() string {
	var b toml.Reference
	b.WriteString(`A scenario is a TOML file. Every key has a default; two are a whole scenario:

    num_nodes = 5
    num_clients = 3

Durations are strings with a unit: ns, us, ms, s, m, h. The default stands behind the key. Where
{min, max} can stand, "120ms..240ms" is short for {min = "120ms", max = "240ms"}.
`)
	b.Table("", "above all headers", toml.FormOf(schema).Members)
	b.WriteString("\nWhat a fault can do\n")
	for _, v := range verbTable {
		b.Entry(v.String(), v.about)
	}
	b.WriteString("\nDistributions of durations\n")
	b.Entry(`"10ms"`, "always that")
	b.Entry(`"1ms..10ms"`, "a uniform one, in short")
	for _, d := range distributions {
		name := "dist = " + toml.Quote(d.shape.String())
		b.Entry(strings.Replace(toml.Braces(d.Members), "dist", name, 1), d.about)
	}
	return b.String()
}
