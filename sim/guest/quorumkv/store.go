package main

import (
	"encoding/json"
	"os"
	"sync"
)

// A record is one version of a key. Version 0 means that the key is missing.
type record struct {
	Key, Value string
	Version    int
}

// isNewerThan orders the records of a key. Concurrent writes may choose the same version, so the
// value breaks ties.
func (r record) isNewerThan(other record) bool {
	return r.Version > other.Version || (r.Version == other.Version && r.Value > other.Value)
}

// A store holds the newest record of each key in memory, and all records in a log file.
type store struct {
	mu      sync.Mutex
	file    *os.File
	records map[string]record
}

// openStore reads the log at path, and removes an incomplete record from its end.
func openStore(path string) (*store, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return nil, err
	}
	s := &store{file: file, records: map[string]record{}}
	var end int64
	for d := json.NewDecoder(file); ; end = d.InputOffset() {
		var r record
		if d.Decode(&r) != nil {
			break
		}
		s.records[r.Key] = r
	}
	if err := file.Truncate(end); err != nil {
		return nil, err
	}
	return s, file.Sync()
}

// merge stores r unless its key has a newer record, and returns the newer of the two.
func (s *store) merge(r record) (record, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.records[r.Key]; !r.isNewerThan(old) {
		return old, nil
	}
	if err := json.NewEncoder(s.file).Encode(r); err != nil {
		return record{}, err
	}
	s.records[r.Key] = r
	return r, nil
}
