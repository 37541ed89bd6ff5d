package lines

// finder looks for many fixed words at once, each of at least [least] bytes.
//
// It looks at the last three of every [least] bytes. If no word has those three near its beginning,
// it goes on by almost as many bytes: it reads about half of a text that has none of the words.
type finder struct {
	words []string
	// By the hash of three bytes: how much further on a word may begin that has them within its
	// first bytes. If it is 0, a word may begin here: that of first, or one of those that next
	// leads to.
	skip  [1 << hashBits]uint8
	first [1 << hashBits]uint16 // 1 more than the index of a word
	next  []uint16              // by the index of a word
}

const (
	least    = 8
	hashBits = 14
)

func hash(a, b, c byte) uint {
	return (uint(a)<<9 ^ uint(b)<<5 ^ uint(c)) & (1<<hashBits - 1)
}

func newFinder(words []string) *finder {
	f := &finder{words: words, next: make([]uint16, len(words))}
	for h := range f.skip {
		f.skip[h] = least - 2
	}
	for i := len(words) - 1; i >= 0; i-- {
		word := words[i]
		for end := 3; end <= least; end++ {
			h := hash(word[end-3], word[end-2], word[end-1])
			f.skip[h] = min(f.skip[h], uint8(least-end))
		}
		h := hash(word[least-3], word[least-2], word[least-1])
		f.next[i], f.first[h] = f.first[h], uint16(i+1)
	}
	return f
}

// find returns where the first of the words begins in text, from a place on; -1 if there is none.
func (f *finder) find(text []byte, from int) int {
	for end := from + least; end <= len(text); {
		skip := int(f.skip[hash(text[end-3], text[end-2], text[end-1])])
		if skip == 0 {
			if f.match(text[end-least:], 0) >= 0 {
				return end - least
			}
			skip = 1
		}
		end += skip
	}
	return -1
}

// match returns the first of the words, from an index on, with which text begins; -1 if there is
// none.
func (f *finder) match(text []byte, from int) int {
	h := hash(text[least-3], text[least-2], text[least-1])
	for i := f.first[h]; i > 0; i = f.next[i-1] {
		word := f.words[i-1]
		if int(i) > from && len(text) >= len(word) && string(text[:len(word)]) == word {
			return int(i - 1)
		}
	}
	return -1
}
