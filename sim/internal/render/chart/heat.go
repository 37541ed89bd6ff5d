package chart

import "raftkv/sim/internal/text"

const (
	heatRow      place = 440
	heatNamesMax place = 2300 // for the names of rows
)

// drawGrids draws settings of several keys: the last but one goes down, the last to the right, and
// each combination of the others has a grid of its own.
func (p *plot) drawGrids() {
	down, right := &p.Keys[len(p.Keys)-2], &p.Keys[len(p.Keys)-1]
	left := roomFor(down.Name+" ↓", windows[1].letter)
	for _, name := range down.Values {
		left = max(left, roomFor(name, windows[1].letter))
	}
	left = min(left, heatNamesMax) + 100
	names := newLabels(right.Values, left, pictureWidth)
	each := len(down.Values) * len(right.Values)
	top, head := frameTop-100, place(300)
	if len(p.Keys) > 2 {
		head += 330
	}
	deep := head + heatRow*place(len(down.Values)) + names.depth() + 200
	p.height = top + deep*place(len(p.Settings)/each)
	for first := 0; first < len(p.Settings); first += each {
		if len(p.Keys) > 2 {
			p.fitted("cf-ink c-head", 0, top+200, pictureWidth, p.others(first/each))
		}
		y := top + head - 80
		p.fitted("cf-quiet c-end", left-100, y, left-100, down.Name+" ↓")
		p.fitted("cf-quiet", left+10, y, pictureWidth-left, "→ "+right.Name)
		p.grid(first, top+head, names, down.Values)
		top += deep
	}
}

// others names the values that all settings of a grid have.
func (p *plot) others(grid int) (words string) {
	for k := len(p.Keys) - 3; k >= 0; k-- {
		key := &p.Keys[k]
		one := key.Name + " " + key.Values[grid%len(key.Values)]
		if words != "" {
			one += ", "
		}
		words = one + words
		grid /= len(key.Values)
	}
	return words
}

// grid draws the settings from the first on.
func (p *plot) grid(first int, top place, names *labels, rowNames []string) {
	names.taken = -1
	bottom := top + heatRow*place(len(rowNames))
	for row, rowName := range rowNames {
		y, class := top+heatRow*place(row), "cf-quiet c-end"
		for column := range names.names {
			i := first + row*len(names.names) + column
			x := names.left + names.width*place(column)
			p.cell(&p.Settings[i], x+10, y+10, x+names.width-10, y+heatRow-10)
			p.card(i, x, y, x+names.width, y+heatRow)
			if p.Settings[i].Taken {
				names.taken, class = column, "cf-ink c-head c-end"
			}
		}
		p.fitted(class, names.left-100, y+heatRow/2+50, names.left-100, rowName)
	}
	names.write(&p.drawing, bottom)
}

// cell draws a setting: the stronger its colour, the greater its mean. The strongest still leaves
// its text readable, in light and in dark.
func (p *plot) cell(one *Setting, left, top, right, bottom place) {
	const faintest, strongest = 7, 50
	x, y := (left+right)/2, (top+bottom)/2+50
	if !one.Fits {
		p.rectangle("cf-fault", left, top, right, bottom, 60)
		class, sign := one.sign()
		p.text(class+" c-mid", x, y, sign)
		return
	}
	low, high := int64(0), int64(0)
	for i := range p.Settings {
		if s := &p.Settings[i]; s.Fits {
			if high == 0 {
				low = s.Mean
			}
			low, high = min(low, s.Mean), max(high, s.Mean)
		}
	}
	opacity := faintest
	if high > low {
		share := text.Scaled(uint64(one.Mean-low), strongest-faintest, uint64(high-low))
		opacity += int(share)
	}
	p.rectangle("cf-answered", left, top, right, bottom, opacity)
	class := "cf-ink c-mid"
	if one.Taken {
		class += " c-head"
		p.path("cs-ink c-thick", level(top, left, right)+"V"+bottom.text()+"H"+left.text()+"z")
	}
	for _, w := range windows {
		if p.fitsBrief(right-left, w.letter) {
			p.text(class+" "+w.class, x, y, one.Brief)
		}
	}
}
