package random

// LongTail makes some of many spans longer: messages, or syncs of a disk. Each draws for itself.
// The zero value makes none longer.
type LongTail struct {
	Rate Ratio        // how many of them
	By   Distribution // what that adds, in the caller's units
}

// Draw gives what the tail adds to the span of an occasion: 0 for most. The two purposes are
// whether it adds anything, and how much.
func (t *LongTail) Draw(draw Occasion, whether, much Purpose) int64 {
	if t.Rate == 0 || !t.Rate.Hit(draw.Draw(whether)) {
		return 0
	}
	return t.By.Draw(draw.Draw(much))
}
