package timeline

import (
	"cmp"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
)

// A Store describes the store of one server at the end of a run. The records have only its digest.
// The zero value means that no store is known.
type Store struct {
	AllDown bool // no server has a store, and the other fields are zero
	Server  raft.ServerID
	Applied raft.Index
	Keys    int
	Pairs   []string // results of [Pair], sorted by key; nil if there are more than PairsMax
}

// PairsMax is an upper bound on the number of keys that fit in a line.
const PairsMax = defaultWidth / len(" a=1")

// PrintStore prints the contents of a store, or the number of its keys if they do not fit in one
// line. It prints nothing unless the timeline has shown the end of the run.
func (s *Printer) PrintStore(store Store) {
	if s.finished && store.AllDown {
		s.print(clusterRow("all", "are down, so there is no store to show"))
	}
	if !s.finished || store.Server == raft.None {
		return
	}
	head := pick(store.Applied == 0, "store: ", s.sprintf("store after %v: ", store.Applied))
	owed := indexRange{store.Applied + 1, min(s.committed, s.servers[store.Server].Log.Last)}
	if !owed.empty() {
		head = s.sprintf("store, with %v yet to be applied: ", owed)
	}
	contents := cmp.Or(strings.Join(store.Pairs, " "), "empty")
	fits := len(head)+len(contents) <= s.out.lastColumnWidth(s.roles())
	if len(store.Pairs) < store.Keys || !fits {
		contents = text.Count(store.Keys, "key")
	}
	s.printServer(store.Server, head+contents)
}

// Pair formats a key and its value.
func Pair(key, value string) string { return storeWord(key) + "=" + storeWord(value) }

// storeWord formats a key or a value. It is quoted if its end would otherwise be ambiguous.
func storeWord(word string) string {
	word = vocabulary.Clip(word)
	return pick(word == "" || strings.ContainsAny(word, " ="), `"`+word+`"`, word)
}
