package chart

import (
	"slices"
	"strings"
)

// ink is a colour by what it stands for. A page may set each: --chart-paper, --chart-answered, and
// so on. Those that stand for data are of Okabe and Ito's palette, which all eyes tell apart.
type ink struct {
	name        string
	light, dark string
}

var inks = []ink{
	{"paper", "#fff", "#14171a"},
	{"ink", "#222", "#e4e4e4"},
	{"quiet", "#666", "#a0a4a8"},   // what names things
	{"line", "#c8c8c8", "#4a5057"}, // what guides the eye
	{"fault", "#ebebeb", "#2b3036"},
	{"answered", "#0072b2", "#56b4e9"},
	{"refused", "#e69f00", "#e69f00"},
	{"unknown", "#d55e00", "#f0793a"},
	{"term", "#fff", "#14171a"}, // on bars of the ink "answered"
}

// shapes is how things look but for their colour. All is drawn 720 units wide, and text grows as
// the window becomes narrow: 20 units are 11 pixels on a telephone. Lines and points keep their
// width at any size.
const shapes = `.chart{font:12px system-ui,sans-serif;color-scheme:light dark}
.chart path{fill:none;stroke-width:1;vector-effect:non-scaling-stroke}
.chart .c-head{font-weight:600}
.chart .c-end{text-anchor:end}
.chart .c-mid{text-anchor:middle}
.chart .c-halo{paint-order:stroke;stroke-width:3px;stroke-linejoin:round}
.chart .c-area{fill-opacity:.3}
.chart .c-bold{stroke-width:1.5}
.chart .c-thick{stroke-width:2;stroke-linejoin:round}
.chart .c-fine{stroke-width:2;stroke-linecap:round}
.chart .c-dots{stroke-width:4;stroke-linecap:round}
.chart .c-marks{stroke-width:7;stroke-linecap:round}
.chart .c-narrow{display:none}
@media(max-width:600px){.chart{font-size:20px}
.chart .c-dots{stroke-width:3}
.chart .c-wide{display:none}
.chart .c-narrow{display:inline}}
@media(min-width:1000px){.chart{font-size:10px}}
`

// style is the same in all pictures, so that several may stand in one page. An ink is cf-NAME for
// what is filled with it and cs-NAME for what is drawn. Each is there twice: programs that know no
// variables take the first.
func style(more []ink) string {
	var light, dark, classes strings.Builder
	for _, i := range slices.Concat(inks, more) {
		variable := "--c-" + i.name + ":var(--chart-" + i.name + ","
		light.WriteString(variable + i.light + ");\n")
		dark.WriteString(variable + i.dark + ");\n")
		rule := func(class, property string) {
			classes.WriteString(".chart ." + class + i.name + "{" + property + ":" + i.light + ";" +
				property + ":var(--c-" + i.name + ")}\n")
		}
		rule("cf-", "fill")
		rule("cs-", "stroke")
	}
	return ".chart{" + light.String() + "background:var(--c-paper)}\n" +
		"@media(prefers-color-scheme:dark){.chart{" + dark.String() + "}}\n" +
		shapes + classes.String()
}
