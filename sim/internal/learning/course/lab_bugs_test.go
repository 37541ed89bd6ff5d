package course

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

func TestLab_DefaultSearchFindsFigure8(t *testing.T) {
	deeptest.Only(t, "the search takes several seconds")
	v := gradeLab(t, labSolution, "figure-8", len(LabParts), 0)
	if v.Failure == nil || v.Failure.Step != partLog || v.Failure.ID != "divergence" {
		t.Errorf("want a divergence in part %d:\n%s", partLog, v.Text(text.Width))
	}
}

// rejection returns the changes that replace VoteGranted with a field of the opposite meaning.
func rejection(field string) []string {
	return []string{
		"VoteGranted bool", field + " bool",
		"!reply.VoteGranted", "reply." + field,
		"isCurrent, lastTerm :=", "reply." + field + " = true; isCurrent, lastTerm :=",
		"reply.VoteGranted = args.CandidateId, true", "reply." + field + " = args.CandidateId, false",
	}
}

// TestLab_VotesAreCheckedInAnyReply runs each form of the reply with and without a lost vote.
func TestLab_VotesAreCheckedInAnyReply(t *testing.T) {
	deeptest.Only(t, "it compiles other modules")
	for name, changes := range map[string][]string{
		"third field": {
			"VoteGranted bool", "Voter int; VoteGranted bool",
			"isCurrent, lastTerm :=", "reply.Voter = rf.me; isCurrent, lastTerm :=",
		},
		"ok":       {"VoteGranted", "OK"},
		"success":  {"VoteGranted", "Success"},
		"rejected": rejection("Rejected"),
		"declined": rejection("Declined"),
	} {
		t.Run(name, func(t *testing.T) {
			dir := changedLab(t, changes)
			if m := findInPart(t, loadLabFrom(t, dir, "vote-not-saved"), partPersistence); m.ID != "two-votes" {
				t.Errorf("got %s, want two-votes:\n%s", m.ID, strings.Join(m.Lines, "\n"))
			}
			g := loadLabFrom(t, dir, "none")
			for seed := range uint64(5) {
				run := labRun{labScenario: labScenario{part: partPersistence, name: "votes"}, servers: 5, seed: seed}
				if r := g.run(run, nil); g.err != nil || isFailure(&r) {
					t.Errorf("without the bug, seed %d has violation %v, error %v", seed, r.Violation, g.err)
				}
			}
		})
	}
}

func TestLab_ReportSaysWhetherVotesWereChecked(t *testing.T) {
	deeptest.Only(t, "it compiles other modules")
	for field, isUnknown := range map[string]bool{"Vetoed": true, "Rejected": false} {
		v := gradeLab(t, changedLab(t, rejection(field)), "none", partElection, 3)
		report := strings.Join(strings.Fields(v.Text(text.Width)), " ")
		if v.Failure != nil || v.Passed != partElection || v.Lab.UncheckedVotes != isUnknown ||
			strings.Contains(report, "votes were not checked") != isUnknown {
			t.Errorf("%s: want a pass with unchecked votes = %v, got %+v:\n%s", field, isUnknown, v.Lab, report)
		}
	}
}

// TestLab_WithoutALeaderFailsPartA also replays the scenario that the report saves.
func TestLab_WithoutALeaderFailsPartA(t *testing.T) {
	deeptest.Only(t, "it compiles other modules")
	const majority = "rf.votes > len(rf.peers)/2"
	for name, c := range map[string]struct{ wins, run string }{
		"at the start":     {"rf.votes > len(rf.peers)", "1-basic"},
		"after the faults": {majority + " && rf.term < 3", "1-elections"},
	} {
		v := gradeLab(t, changedLab(t, []string{majority, c.wins}), "none", partElection, 3)
		if m := v.Failure; v.Passed != 0 || m == nil || m.ID != "no-leader" || !strings.HasPrefix(m.Run, c.run) {
			t.Fatalf("%s: want no-leader in %s:\n%s", name, c.run, v.Text(text.Width))
		}
		s, err := scenario.Parse("saved.toml", []byte(v.Failure.Scenario))
		if err != nil {
			t.Fatal(err)
		}
		if r := new(lab.Lab).Run(s, *s.Seed, nil); r.Status != lab.Unmet {
			t.Errorf("%s: the saved scenario has status %v, want %v", name, r.Status, lab.Unmet)
		}
	}
}

// TestLab_SilentLeaderIsShownAsElected has leaders that neither send nor save anything after they win.
func TestLab_SilentLeaderIsShownAsElected(t *testing.T) {
	deeptest.Only(t, "it compiles another module")
	dir := changedLab(t, []string{
		"rf.role = leader", `rf.role = leader; log.Printf("wins term %d", rf.term)`,
		"func (rf *Raft) broadcast() {", "func (rf *Raft) broadcast() { if len(rf.log) == 1 { return }",
	})
	g := loadLabFrom(t, dir, "none")
	for _, name := range []string{"basic", "elections"} {
		var winners, shown []raft.ServerID
		run := labRun{labScenario: labScenario{part: partElection, name: name}, servers: 3, seed: 1}
		r := g.run(run, func(r *record.Record) {
			if r.Kind == record.BecameLeader {
				shown = append(shown, r.Server)
			} else if strings.Contains(r.Text, "wins term") {
				winners = append(winners, r.Server)
			}
		})
		if g.err != nil || len(winners) < 3 || !slices.Equal(shown, winners) || int(r.Elections) != len(winners) {
			t.Errorf("%s: got %d elections of %v, want those of %v; error %v", name, r.Elections, shown, winners, g.err)
		}
	}

	v := gradeLab(t, dir, "none", partElection, 1)
	if v.Failure == nil || v.Passed != 0 {
		t.Fatalf("want the first part to fail:\n%s", v.Text(text.Width))
	}
	s, err := scenario.Parse("saved.toml", []byte(v.Failure.Scenario))
	if err != nil {
		t.Fatal(err)
	}
	if r := new(lab.Lab).Run(s, *s.Seed, nil); r.Status != lab.Unmet {
		t.Errorf("the saved scenario has status %v, want %v", r.Status, lab.Unmet)
	}
}

// changedLab returns the directory of a copy of the test solution. changes holds pairs of old and new text.
func changedLab(t *testing.T, changes []string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(labSolution)); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "raft.go")
	source, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(changes); i += 2 {
		if !strings.Contains(string(source), changes[i]) {
			t.Fatalf("the solution has no %q", changes[i])
		}
	}
	write(t, path, strings.NewReplacer(changes...).Replace(string(source)))
	return dir
}

// TestLab_ReportEndsWithTheCausingRPC has leaders that panic at a reply, and name its sender and its request.
func TestLab_ReportEndsWithTheCausingRPC(t *testing.T) {
	deeptest.Only(t, "the search takes several seconds")
	cause := regexp.MustCompile(`(n\d) accepts &\{(Term:\d+ PrevLogIndex:\d+ PrevLogTerm:\d+ LeaderCommit:\d+)`)
	dir := changedLab(t, []string{
		"var reply Reply", "var reply Reply; sent := time.Now()",
		"case rf.term != term:", `case rf.term != term:
		case reply.Success && (bug == "overtaken" && last < rf.matchIndex[peer] ||
			bug == "late" && time.Since(sent) > 1500*time.Millisecond):
			log.Panicf("n%d accepts %+v", peer+1, args)`,
	})
	for bug, part := range map[string]int{"overtaken": partLog, "late": partElection} {
		m := findInPart(t, loadLabFrom(t, dir, bug), part)
		report := strings.Join(m.Lines, "\n")
		want := cause.FindStringSubmatch(strings.Join(strings.Fields(report), " "))
		_, list, found := strings.Cut(report, "Last RPCs")
		if want == nil || !found {
			t.Fatalf("%s: the report lacks the panic or the RPCs:\n%s", bug, report)
		}
		list, _, _ = strings.Cut(list, "\n\n")
		starts := regexp.MustCompile(`(?m)^ *\d+\.\d+s`).FindAllStringIndex(list, -1)
		last := strings.Join(strings.Fields(list[starts[len(starts)-1][0]:]), " ")
		reply, request, _ := strings.Cut(last, "its request was sent at")
		if !strings.Contains(reply, want[1]) || !strings.Contains(reply, "Success:true") ||
			strings.Contains(reply, "returned late") != (bug == "late") || !strings.Contains(request, want[2]) {
			t.Errorf("%s: the last RPC is %q, want the reply of %s to %s:\n%s", bug, last, want[1], want[2], report)
		}
	}
}
