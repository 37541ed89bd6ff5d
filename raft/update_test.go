package raft_test

import "flag"

func init() {
	flag.BoolFunc("update", "rewrite the output in the transcripts", func(value string) error {
		return flag.Set("rewrite", value) // the flag of package datadriven
	})
}
