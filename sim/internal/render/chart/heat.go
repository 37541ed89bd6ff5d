package chart

import "raftkv/sim/internal/text"

const (
	heatRow       coord = 440
	heatLabelsMax coord = 2300 // maximum width of the row labels
)

// drawGrids draws heat maps for a comparison that varies several scenario keys. The value of the
// second-to-last key selects the row, and the value of the last key selects the column. Each
// combination of the other keys gets its own grid.
func (p *plot) drawGrids() {
	down := &p.Keys[len(p.Keys)-2]
	right := &p.Keys[len(p.Keys)-1]
	left := maxTextWidth(down.Name+" ↓", layouts[1].charWidth)
	for _, name := range down.Values {
		left = max(left, maxTextWidth(name, layouts[1].charWidth))
	}
	left = min(left, heatLabelsMax) + 100
	names := newLabels(right.Values, left, pictureWidth)

	perGrid := len(down.Values) * len(right.Values)
	top := frameTop - 100
	head := coord(300)
	if len(p.Keys) > 2 {
		head += 330
	}
	gridHeight := head + heatRow*coord(len(down.Values)) + names.height() + 200
	p.height = top + gridHeight*coord(len(p.Settings)/perGrid)

	for first := 0; first < len(p.Settings); first += perGrid {
		if len(p.Keys) > 2 {
			p.fittedText("cf-ink c-head", 0, top+200, pictureWidth, p.gridTitle(first/perGrid))
		}
		y := top + head - 80
		p.fittedText("cf-quiet c-end", left-100, y, left-100, down.Name+" ↓")
		p.fittedText("cf-quiet", left+10, y, pictureWidth-left, "→ "+right.Name)
		p.grid(first, top+head, names, down.Values)
		top += gridHeight
	}
}

// gridTitle formats the key values that all settings of a grid share.
func (p *plot) gridTitle(grid int) (title string) {
	for k := len(p.Keys) - 3; k >= 0; k-- {
		key := &p.Keys[k]
		pair := key.Name + " " + key.Values[grid%len(key.Values)]
		if title != "" {
			pair += ", "
		}
		title = pair + title
		grid /= len(key.Values)
	}
	return title
}

// grid draws one heat map, starting with the setting at index first.
func (p *plot) grid(first int, top coord, names *labels, rowNames []string) {
	names.highlighted = -1
	bottom := top + heatRow*coord(len(rowNames))
	for row, rowName := range rowNames {
		y := top + heatRow*coord(row)
		class := "cf-quiet c-end"
		for column := range names.names {
			i := first + row*len(names.names) + column
			x := names.left + names.width*coord(column)
			p.cell(&p.Settings[i], x+10, y+10, x+names.width-10, y+heatRow-10)
			p.card(i, x, y, x+names.width, y+heatRow)
			if p.Settings[i].Chosen {
				names.highlighted = column
				class = "cf-ink c-head c-end"
			}
		}
		p.fittedText(class, names.left-100, y+heatRow/2+50, names.left-100, rowName)
	}
	names.write(&p.drawing, bottom)
}

// cell draws the heat map cell of one setting. The higher the setting's mean, the more opaque the
// cell. Text remains readable at the highest opacity in both light and dark mode.
func (p *plot) cell(setting *Setting, left, top, right, bottom coord) {
	const faintest, strongest = 7, 50
	x := (left + right) / 2
	y := (top+bottom)/2 + 50
	if !setting.Acceptable {
		p.rectangle("cf-fault", left, top, right, bottom, 60)
		class, sign := setting.symbol()
		p.text(class+" c-mid", x, y, sign)
		return
	}

	low, high := p.rangeOfMeans()
	opacity := faintest
	if high > low {
		share := text.MulDiv(uint64(setting.Mean-low), strongest-faintest, uint64(high-low))
		opacity += int(share)
	}
	p.rectangle("cf-answered", left, top, right, bottom, opacity)

	class := "cf-ink c-mid"
	if setting.Chosen {
		class += " c-head"
		p.path("cs-ink c-thick", hLine(top, left, right)+"V"+bottom.text()+"H"+left.text()+"z")
	}
	for _, w := range layouts {
		if p.fitsBrief(right-left, w.charWidth) {
			p.text(class+" "+w.class, x, y, setting.Brief)
		}
	}
}

// rangeOfMeans returns the lowest and highest mean of the acceptable settings.
func (p *plot) rangeOfMeans() (low, high int64) {
	for i := range p.Settings {
		if s := &p.Settings[i]; s.Acceptable {
			if high == 0 {
				low = s.Mean
			}
			low = min(low, s.Mean)
			high = max(high, s.Mean)
		}
	}
	return low, high
}
