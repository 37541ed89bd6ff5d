package inspect

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

// sheetText returns what is written on a sheet as wide as one is at least.
func sheetText(write func(*sheet)) string {
	p := sheetOf(1)
	write(&p)
	return p.text.String()
}

func TestASheetLosesNothing(t *testing.T) {
	long := strings.Repeat("abcdefghij", 12)
	for _, test := range []struct {
		name  string
		write func(*sheet)
		want  string
	}{
		{"a word longer than a line", func(p *sheet) { p.words("  n1  ", "x "+long) }, `
  n1  x
      abcdefghijabcdefghijabcdefghijabcdefghijab
      cdefghijabcdefghijabcdefghijabcdefghijabcd
      efghijabcdefghijabcdefghijabcdefghij
`},
		{"a head longer than half of it", func(p *sheet) {
			p.words("  "+strings.Repeat("n1 ", 20)+" ", "a=1 b=2")
		}, `
  n1 n1 n1 n1 n1 n1 n1 n1 n1 n1 n1 n1 n1 n1 n1
  n1 n1 n1 n1 n1
    a=1 b=2
`},
		{"a table whose last column is wide", func(p *sheet) {
			p.table("l", [][]string{
				{"  7/1", "put a=1", "on n1 n3 n5 n7 n9 n11 n13 n15 n17 n19 n21"}, {"  8/1", "noop", "on n1"},
			})
		}, `
  7/1  put a=1  on n1 n3 n5 n7 n9 n11 n13 n15
                n17 n19 n21
  8/1  noop     on n1
`},
		{"a table of too many columns", func(p *sheet) {
			p.records("lr", [][]string{
				{"servers", "state", "leader", "commit", "durable"},
				{"  n1", "running", "n1", "123456789012", "123456789012/1, term 7"},
			})
		}, `
servers
  n1  state running, leader n1,
      commit 123456789012,
      durable 123456789012/1, term 7
`},
	} {
		if got := "\n" + sheetText(test.write); got != test.want {
			t.Errorf("%s: got%s", test.name, got)
		}
	}
}

// A leader's table of peers continues in a second block if it is too wide.
func TestPeerTableWraps(t *testing.T) {
	s := Server{Name: 1, Term: 7, Votes: names(0).with(1)}
	for _, name := range []string{"n1", "n2", "n3", "n4", "n5"} {
		s.Peers = append(s.Peers, Peer{Name: name, Next: 1234567, Match: 1})
	}
	s.Peers[1].Replicating, s.Peers[1].InFlight = true, 16
	world := State{Servers: []Server{s}}
	text := sheetText(world.tellLeaders)
	if strings.Count(text, "1234567") != len(s.Peers) || !strings.Contains(text, " 16") ||
		!strings.Contains(text, " n5\n") {
		t.Errorf("values are missing from\n%s", text)
	}
	golden.Printf(t, "%s", text)
}

func TestEndingText(t *testing.T) {
	for e := record.Settled; e <= record.Stuck; e++ {
		if got, want := endingText(e.String()), vocabulary.Ending(e); got != want {
			t.Errorf("endingText(%q) = %q, want %q", e, got, want)
		}
	}
}

func TestHowWideASheetIs(t *testing.T) {
	for _, test := range []struct{ asked, want int }{
		{0, 100}, {1, 48}, {48, 48}, {-3, 48}, {99, 99}, {250, 250},
	} {
		if p := sheetOf(test.asked); p.width != test.want {
			t.Errorf("of %d it is %d wide, want %d", test.asked, p.width, test.want)
		}
	}
}

// TestStoresThatDifferBeyondWhatIsTold are told apart.
func TestStoresThatDifferBeyondWhatIsTold(t *testing.T) {
	one := Server{Name: 1, Role: "follower"}
	for i := range pairsMax + 1 {
		one.Store = append(one.Store, Pair{Key: decimal(uint64(i)), Value: "1"})
	}
	same, other := one, one
	same.Name, other.Name = 2, 3
	other.Store = slices.Clone(one.Store)
	other.Store[pairsMax].Value = "2"
	world := State{Servers: []Server{one, same, other}}
	text := sheetText(world.tellStores)
	if !strings.Contains(text, "\n  n1 n2  0=1") || !strings.Contains(text, "\n  n3     0=1") {
		t.Errorf("it tells\n%s", text)
	}
}

// TestWhoIsGone is named, and takes no room in the tables.
func TestWhoIsGone(t *testing.T) {
	world := State{Servers: []Server{
		{Name: 1, State: gone}, {Name: 2, State: gone},
		{Name: 3, State: "running", Role: "follower", Last: Position{Index: 40, Term: 1}, Commit: 40},
	}}
	text := sheetText(func(p *sheet) { world.tellServers(p); world.tellLogs(p) })
	if strings.Count(text, "n1") != 1 || !strings.Contains(text, "n1 n2") || !strings.Contains(text, " 39  40\n") {
		t.Errorf("it tells\n%s", text)
	}
	golden.Printf(t, "%s", text)
}
