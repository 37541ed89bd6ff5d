package chart

// barRow is the height of a row in a bar chart, including the label above the bar.
const barRow coord = 520

// drawBars draws the settings of a categorical key as a bar chart. Each bar shows a mean and its
// confidence interval.
func (p *plot) drawBars() {
	top := frameTop - 130
	p.height = top + barRow*coord(len(p.Settings)) + 60
	s, _ := p.valueAxis(0, p.highest(), 0, pictureWidth, 4)
	for i := range p.Settings {
		p.bar(p.Keys[0].Values[i], &p.Settings[i], s, top+barRow*coord(i))
		p.card(i, -40, top+barRow*coord(i)+10, pictureWidth+40, top+barRow*coord(i+1)-10)
	}
}

func (p *plot) bar(name string, setting *Setting, s scale, top coord) {
	value := setting.Value
	class := "cf-ink"
	opacity := 45
	if setting.Chosen {
		class = "cf-ink c-head"
		opacity = 99
	}
	if !setting.Acceptable {
		value = setting.Verdict
	}

	width := pictureWidth - maxTextWidth(value, layouts[1].charWidth) - 200
	p.fittedText(class, 0, top+210, width, name)

	bottom := top + barRow - 90
	if !setting.Acceptable {
		color, _ := setting.symbol()
		p.text(color+" c-end", pictureWidth, top+210, value)
		p.path("cs-line", hLine(bottom-65, 0, pictureWidth))
		return
	}

	p.text(class+" c-end", pictureWidth, top+210, value)
	p.rectangle("cf-answered", 0, bottom-130, max(s.at(setting.Mean), 10), bottom, opacity)
	if setting.High > setting.Low {
		low := s.at(max(setting.Low, 0))
		high := s.at(setting.High)
		whisker := hLine(bottom-65, low, high) + vLine(low, bottom-95, bottom-35) +
			vLine(high, bottom-95, bottom-35)
		p.path("cs-paper c-dots", whisker)
		p.path("cs-ink c-bold", whisker)
	}
}
