package inspect_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/scenarios"
	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// logPosition matches a Raft log position in the form index/term.
var logPosition = regexp.MustCompile(`\d+/\d+`)

// TestAcceptedValuesStandApart checks a Paxos State against the trace. For each server, the State
// must list the ballot and value of every acceptance not yet known to be chosen.
func TestAcceptedValuesStandApart(t *testing.T) {
	data, _ := scenarios.Read("leader-crash")
	s, err := scenario.Parse("leader-crash", append([]byte("protocol = \"multipaxos\"\n"), data...))
	if err != nil {
		t.Fatal(err)
	}
	type slot struct {
		server string
		index  uint64
	}
	var open, volatile, down int
	for event := lab.AfterEvent(300); event.Event < 700; event.Event += 7 {
		accepted := map[slot]raft.Term{}
		stopped := new(lab.Lab).RunUntil(s, 3, event, func(r *record.Record) {
			if r.Kind == record.Accepted {
				accepted[slot{r.Server.String(), uint64(r.Index)}] = r.Term
			}
		})
		var text strings.Builder
		if err := stopped.World.WriteText(&text, 100); err != nil {
			t.Fatal(err)
		}
		var messages []string
		for _, v := range stopped.World.Servers {
			known := v.Last.Index
			for _, a := range v.Accepted {
				if a.Index <= known || accepted[slot{v.Name.String(), a.Index}] != raft.Term(a.Ballot) {
					t.Errorf("event %d: %s says that it has accepted %+v", event.Event, v.Name, a)
				}
				delete(accepted, slot{v.Name.String(), a.Index})
				if !a.Durable {
					volatile++
				}
			}
			for key := range accepted {
				if key.server == v.Name.String() && key.index > known && v.State == "running" {
					t.Errorf("event %d: %s says nothing of slot %d", event.Event, v.Name, key.index)
				}
			}
			open += len(v.Accepted)
			if v.State == "down" {
				down += len(v.Accepted)
			}
			n := len(v.Accepted)
			if n > 0 && !strings.Contains(text.String(), fmt.Sprint(v.Accepted[n-1].Ballot, "?")) {
				t.Errorf("event %d: no cell for the last value that %s accepted:\n%s", event.Event, v.Name, &text)
			}
			for _, h := range v.Held {
				messages = append(messages, h.Text)
			}
		}
		for _, m := range stopped.World.Messages {
			messages = append(messages, m.Text)
		}
		for _, m := range messages {
			if logPosition.MatchString(m) || strings.Contains(m, vocabulary.Of("").Agrees) {
				t.Errorf("event %d: message %q compares logs, which acceptors do not", event.Event, m)
			}
		}
	}
	if open == 0 || volatile == 0 || down == 0 {
		t.Errorf("%d values are accepted, %d not on disk, %d on servers that are down", open, volatile, down)
	}
}
