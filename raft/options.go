package raft

import (
	"cmp"
	"fmt"
)

// resolved returns the options with zeros replaced by defaults.
func resolved(o Options) Options {
	if min(o.BatchMax, o.InflightMax, o.InflightBytes, o.ProposalsMax, o.SnapshotChunk,
		o.TrailingEntries, o.RetainedMax) < 0 {
		panic(fmt.Sprintf("raft: a limit below 0 in %+v", o))
	}

	o.BatchMax = cmp.Or(o.BatchMax, DefaultBatchMax)
	o.InflightMax = cmp.Or(o.InflightMax, DefaultInflightMax)
	o.ProposalsMax = cmp.Or(o.ProposalsMax, DefaultProposalsMax)
	o.SnapshotChunk = cmp.Or(o.SnapshotChunk, DefaultSnapshotChunk)
	o.RetainedMax = cmp.Or(o.RetainedMax, DefaultRetainedMax)

	if o.LeaseReads && !o.CheckQuorum {
		panic("raft: LeaseReads without CheckQuorum: voters could depose a leader during its lease")
	}
	return o
}
