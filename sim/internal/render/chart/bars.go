package chart

// barRow is how high the row of a bar is, with its name above it.
const barRow place = 520

// drawBars draws settings that are names: each with its mean as a bar, and the interval around it.
func (p *plot) drawBars() {
	top := frameTop - 130
	p.height = top + barRow*place(len(p.Settings)) + 60
	s, _ := p.amounts(0, p.highest(), 0, pictureWidth, 4)
	for i := range p.Settings {
		p.bar(p.Keys[0].Values[i], &p.Settings[i], s, top+barRow*place(i))
		p.card(i, -40, top+barRow*place(i)+10, pictureWidth+40, top+barRow*place(i+1)-10)
	}
}

func (p *plot) bar(name string, one *Setting, s scale, top place) {
	value, class, opacity := one.Value, "cf-ink", 45
	if one.Taken {
		class, opacity = "cf-ink c-head", 99
	}
	if !one.Fits {
		value = one.Verdict
	}
	room := pictureWidth - roomFor(value, windows[1].letter) - 200
	p.fitted(class, 0, top+210, room, name)
	bottom := top + barRow - 90
	if !one.Fits {
		ink, _ := one.sign()
		p.text(ink+" c-end", pictureWidth, top+210, value)
		p.path("cs-line", level(bottom-65, 0, pictureWidth))
		return
	}
	p.text(class+" c-end", pictureWidth, top+210, value)
	p.rectangle("cf-answered", 0, bottom-130, max(s.at(one.Mean), 10), bottom, opacity)
	if one.High > one.Low {
		low, high := s.at(max(one.Low, 0)), s.at(one.High)
		whisker := level(bottom-65, low, high) + upright(low, bottom-95, bottom-35) +
			upright(high, bottom-95, bottom-35)
		p.path("cs-paper c-dots", whisker)
		p.path("cs-ink c-bold", whisker)
	}
}
