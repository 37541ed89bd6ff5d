package goserver

import (
	"strings"
	"testing"

	"raftkv/sim/record"
)

func TestErrorsInCalls(t *testing.T) {
	const add = "add = 'POST x:{j}/{i}'"
	for keys, want := range map[string]string{
		"actions = 'POST x/y'":                          "a table of requests",
		"actions.'a b' = 'POST x/y'":                    "must be a word",
		"actions.a = 'Snapshot'":                        "function of the Go client",
		"actions.a = 'POST x/{key}'":                    "has no value here",
		"actions.a = 'LINE x:1 snapshot'":               "the key failed",
		"membership." + add:                             "needs args",
		"membership.args = '-x'":                        "needs add or add_learner",
		"membership.demote = 'POST x/{i}'":              "needs promote",
		"membership.remove = 'POST x/{j}'":              "lacks {i}",
		"membership.remov = 'POST x/{i}'":               `"remove"`,
		"membership = {args = ':{i}2380', " + add + "}": "{i}2380 is too high",

		"no_failover = true\nmembership.remove = 'POST x/{i}'": "without no_failover",
	} {
		_, err := parseDescription("d.toml", []byte(minimal+keys))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want one with %q", keys, err, want)
		}
	}
}

func TestClassifyCall(t *testing.T) {
	s := parse(t, minimal+"failed = 'oops'\nmembership = {remove = 'POST x/{i}', rejected = 'not the leader'}")
	for r, want := range map[*response]record.Outcome{
		{status: "200"}:                           record.OK,
		{status: "ok"}:                            record.OK,
		{status: "200", text: "oops"}:             record.Unknown,
		{status: "503", text: "leadership lost"}:  record.Unknown,
		{status: "error", text: "EOF"}:            record.Unknown,
		{status: "503", text: "not the leader"}:   record.Rejected,
		{status: "error", text: "not the leader"}: record.Rejected,
		{status: "unsent"}:                        record.Rejected,
	} {
		if got := s.classifyCall(*r); got != want {
			t.Errorf("%v has the outcome %v, want %v", r, got, want)
		}
	}
}
