package lab

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
)

// TestAMarginIsWhatServersCanDo: whichever links are cut and servers are down, somebody leads in the end if the margin
// is not below 0, and nobody does if it is. All logs are equal, and disks work: what else there can be is told with
// tracker.Servers.Margin.
func TestAMarginIsWhatServersCanDo(t *testing.T) {
	var l Lab
	seen := map[int]int{}
	for seed := range deeptest.Of[uint64](300, 3000) {
		chance := rand.New(rand.NewPCG(seed, 0))
		count := 2 + chance.IntN(5)
		text := fmt.Sprintf("num_nodes = %d\nduration = \"12s\"\nsettle = \"off\"\nnum_clients = 0\n", count)
		for from := 1; from <= count; from++ {
			if chance.IntN(5) == 0 {
				text += fmt.Sprintf("[[fault]]\nat = \"1s\"\ndo = %q\nnode = \"n%d\"\n",
					[]string{"crash", "pause", "isolate"}[chance.IntN(3)], from)
			}
			for to := 1; to < from; to++ {
				if chance.IntN(3) == 0 {
					text += "[[fault]]\nat = \"1s\"\ndo = \"cut\"\n" +
						fmt.Sprintf("link = {between = [\"n%d\", \"n%d\"]}\n", from, to)
				}
			}
		}
		r := l.Run(parse(t, "f", text), seed, nil)
		margins, gaps := r.Numbers.Margins, r.Numbers.Leaderless
		last := margins[len(margins)-1]
		seen[last.More]++
		all, _ := r.Numbers.WithoutLeader()
		leads := len(gaps) == 0 || all < 9*vtime.Second
		if leads != (last.More >= 0) {
			t.Errorf("seed %d: a margin of %d, but without a leader for %v\n%s", seed, last.More, gaps, text)
		}
	}
	if seen[-1] < 20 || seen[0] < 20 {
		t.Errorf("too few runs had a low margin: %v", seen)
	}
}

// TestMarginInWords: a verdict tells of the margin where there are faults, and each level with its time.
func TestMarginInWords(t *testing.T) {
	crash := func(at, lasts, nodes string) string {
		return fmt.Sprintf("[[fault]]\nat = %q\ndo = \"crash\"\nnodes = [%s]\nfor = %q\n", at, nodes, lasts)
	}
	const (
		five = "num_nodes = 5\nduration = \"9s\"\n"
		slow = five + "workload = {requests_per_client = 150, think_time = \"50ms\", value_size = \"1KB\"}\n" +
			"network.bandwidth = \"50KB\"\n"
		stall = "num_nodes = 3\nworkload.think_time = \"1s\"\n" +
			"[[fault]]\nat = \"1s\"\ndo = \"stall_store\"\nfor = \"1s\"\n"
	)
	for _, test := range []struct{ text, want string }{
		{five, ""},
		{five + crash("1s", "2s", `"n1"`), "2 more servers may fail; only 1 from 1 s to 3 s"},
		{five + crash("1s", "2s", `"n1", "n2"`), "2 more servers may fail; none from 1 s to 3 s"},
		{five + crash("1s", "3s", `"n1", "n2"`) + crash("2s", "1s", `"n3"`),
			"2 more servers may fail; none for 2 s in all, first from 1 s to 2 s; " +
				"a standstill from 2 s to 3 s"},
		{five + crash("1s", "1s", `"n1"`) + crash("3s", "1s", `"n2"`),
			"2 more servers may fail; only 1 for 2 s in all, first from 1 s to 2 s"},
		// Who is back, but has yet to catch up, is no spare; nor is a store that stands still.
		{slow + crash("1s", "4s", `"n1"`) + crash("5s", "2s", `"n2"`),
			"2 more servers may fail; only 1 for 4.81 s in all, first from 1 s to 5 s; none from 5 s to 6.19 s"},
		{five + crash("1s", "4s", `"n1"`) + crash("5s", "2s", `"n2"`),
			"2 more servers may fail; only 1 from 1 s to 7 s"},
		{stall + "node = \"leader\"", "1 more server may fail; a standstill from 1 s to 2 s"},
		{stall + "node = \"follower\"", "1 more server may fail; none from 1 s to 2 s"},
		{"num_nodes = 3\n[[fault]]\nat = \"1s\"\ndo = \"slow_disk\"\nnode = \"n1\"\nby = \"1ms\"\nfor = \"1s\"\n",
			"1 more server may fail at any time"},
	} {
		r := new(Lab).Run(parse(t, "f", test.text), 1, nil)
		if got := r.marginInWords(); got != test.want {
			t.Errorf("%s\n%q, want %q", strings.TrimSpace(test.text), got, test.want)
		}
	}
}
