package raft

import "time"

const callTimeout = 3 * time.Second

type config struct{}

func (*config) start1() {
	rf := newNode(7, ends, i, saved, applyCh)
	applierSnap(rf, ingestSnap)
}
