package inspect

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/record"
)

// printed returns the text that write produces on a printer of minimum width.
func printed(write func(*printer)) string {
	p := newPrinter(1)
	write(&p)
	return p.text.String()
}

func TestASheetLosesNothing(t *testing.T) {
	long := strings.Repeat("abcdefghij", 12)
	for _, test := range []struct {
		name  string
		write func(*printer)
		want  string
	}{
		{"a word longer than a line", func(p *printer) { p.wrap("  n1  ", "x "+long) }, `
  n1  x
      abcdefghijabcdefghijabcdefghijabcdefghijab
      cdefghijabcdefghijabcdefghijabcdefghijabcd
      efghijabcdefghijabcdefghijabcdefghij
`},
		{"a head longer than half of it", func(p *printer) {
			p.wrap("  "+strings.Repeat("n1 ", 20)+" ", "a=1 b=2")
		}, `
  n1 n1 n1 n1 n1 n1 n1 n1 n1 n1 n1 n1 n1 n1 n1
  n1 n1 n1 n1 n1
    a=1 b=2
`},
		{"a table whose last column is wide", func(p *printer) {
			p.table("l", [][]string{
				{"  7/1", "put a=1", "on n1 n3 n5 n7 n9 n11 n13 n15 n17 n19 n21"}, {"  8/1", "noop", "on n1"},
			})
		}, `
  7/1  put a=1  on n1 n3 n5 n7 n9 n11 n13 n15
                n17 n19 n21
  8/1  noop     on n1
`},
		{"a table of too many columns", func(p *printer) {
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
		if got := "\n" + printed(test.write); got != test.want {
			t.Errorf("%s: got%s", test.name, got)
		}
	}
}

// TestPeerTableWraps checks that a leader's table of peers continues in a second block if it is too
// wide.
func TestPeerTableWraps(t *testing.T) {
	s := Server{Name: 1, Term: 7, Votes: names(0).with(1)}
	for _, name := range []string{"n1", "n2", "n3", "n4", "n5"} {
		s.Peers = append(s.Peers, Peer{Name: name, Next: 1234567, Match: 1})
	}
	s.Peers[1].Replicating = true
	s.Peers[1].InFlight = 16
	world := State{Servers: []Server{s}}
	text := printed(world.writeLeaders)
	if strings.Count(text, "1234567") != len(s.Peers) || !strings.Contains(text, " 16") ||
		!strings.Contains(text, " n5\n") {
		t.Errorf("values are missing from\n%s", text)
	}
	golden.Printf(t, "%s", text)
}

func TestEndingText(t *testing.T) {
	for e := record.Settled; e <= record.Stormed; e++ {
		if got, want := endingText(e.String()), vocabulary.Ending(e); got != want {
			t.Errorf("endingText(%q) = %q, want %q", e, got, want)
		}
	}
}

func TestHowWideASheetIs(t *testing.T) {
	for _, test := range []struct{ asked, want int }{
		{0, 100}, {1, 48}, {48, 48}, {-3, 48}, {99, 99}, {250, 250},
	} {
		if p := newPrinter(test.asked); p.width != test.want {
			t.Errorf("of %d it is %d wide, want %d", test.asked, p.width, test.want)
		}
	}
}

// TestStoresThatDifferBeyondWhatIsTold checks that stores get separate lines even if they differ
// only in keys that are not printed.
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
	text := printed(world.writeStores)
	if !strings.Contains(text, "\n  n1 n2  0=1") || !strings.Contains(text, "\n  n3     0=1") {
		t.Errorf("it tells\n%s", text)
	}
}

// TestWhoIsGone checks that removed servers are named but have no rows in the tables.
func TestWhoIsGone(t *testing.T) {
	world := State{Servers: []Server{
		{Name: 1, State: stateGone}, {Name: 2, State: stateGone},
		{Name: 3, State: "running", Role: "follower", Last: Position{Index: 40, Term: 1}, Commit: 40},
	}}
	text := printed(func(p *printer) { world.writeServers(p); world.writeLogs(p) })
	if strings.Count(text, "n1") != 1 || !strings.Contains(text, "n1 n2") || !strings.Contains(text, " 39  40\n") {
		t.Errorf("it tells\n%s", text)
	}
	golden.Printf(t, "%s", text)
}
