package main

// stubs holds replacements for packages, by the last element of their import paths. They let a
// submission that consists only of package raft build.
var stubs = map[string]string{
	"labrpc": `package labrpc

type ClientEnd struct{ _ byte } // a nonzero size gives each one its own address

func (*ClientEnd) Call(string, any, any) bool { return false }
`,
	"labgob": `package labgob

import "encoding/gob"

type (
	LabEncoder = gob.Encoder
	LabDecoder = gob.Decoder
)

var (
	NewEncoder, NewDecoder = gob.NewEncoder, gob.NewDecoder
	Register, RegisterName = gob.Register, gob.RegisterName
)
`,
	"raftapi": `package raftapi

type Raft interface {
	GetState() (int, bool)
	Start(any) (int, int, bool)
	Snapshot(int, []byte)
}

type ApplyMsg struct {
	CommandValid                bool
	Command                     any
	CommandIndex                int
	SnapshotValid               bool
	Snapshot                    []byte
	SnapshotTerm, SnapshotIndex int
}
`,
	"tester1": "package tester\n" + persisterStub + "func Annotate(_, _, _ string) {}\n",
	"go-deadlock": `package deadlock

import (
	"io"
	"sync"
	"time"
)

type (
	Mutex     = sync.Mutex
	RWMutex   = sync.RWMutex
	Cond      = sync.Cond
	Locker    = sync.Locker
	Map       = sync.Map
	Once      = sync.Once
	Pool      = sync.Pool
	WaitGroup = sync.WaitGroup
)

var NewCond = sync.NewCond

var Opts struct {
	Disable, DisableLockOrderDetection, PrintAllCurrentGoroutines bool

	DeadlockTimeout     time.Duration
	OnPotentialDeadlock func()
	MaxMapSize          int
	LogBuf              io.Writer
}
`,
}

// persisterStub has the methods of all years.
const persisterStub = `
type Persister struct{ raftstate, snapshot []byte }

func MakePersister() *Persister { return new(Persister) }

func (p *Persister) Save(state, snapshot []byte) {
	p.raftstate, p.snapshot = append([]byte(nil), state...), append([]byte(nil), snapshot...)
}

func (p *Persister) SaveStateAndSnapshot(state, snapshot []byte) { p.Save(state, snapshot) }
func (p *Persister) SaveRaftState(state []byte)                  { p.Save(state, p.snapshot) }

func (p *Persister) ReadRaftState() []byte { return append([]byte{}, p.raftstate...) }
func (p *Persister) ReadSnapshot() []byte  { return append([]byte{}, p.snapshot...) }
func (p *Persister) RaftStateSize() int    { return len(p.raftstate) }
func (p *Persister) SnapshotSize() int     { return len(p.snapshot) }
`
