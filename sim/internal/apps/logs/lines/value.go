package lines

import (
	"bytes"
	"strconv"
	"time"

	"raftkv/raft"
)

// put writes a value into the fact. It reports whether the field can have it.
func (f *Fact) put(field field, value []byte, names *names) bool {
	switch field {
	case fieldAny:
		return true
	case fieldSelf:
		f.Self = names.of(value)
		return isID(value)
	case fieldNode:
		f.Self = names.of(nodeIn(value))
		return true
	case fieldPeer:
		f.Peer = names.of(bytes.TrimSuffix(value, []byte("..."))) // as systemctl cuts it
		return f.Peer != ""
	case fieldVoter:
		id, address := voterIn(value)
		f.Peer = names.of(id)
		names.locate(f.Peer, address)
		return f.Peer != ""
	case fieldAddress:
		names.locate(f.Peer, value)
		return true
	case fieldLeader:
		f.Leader = names.of(value)
		return true
	case fieldMessage:
		f.Message = messageNamed(string(value))
		return true
	case fieldTook:
		f.Took = duration(value)
		return f.Took > 0
	}
	if field >= fieldName {
		f.putText(field, value, names)
		return true
	}
	return f.putNumber(field, value)
}

func (f *Fact) putNumber(field field, value []byte) bool {
	if !digits(value) {
		return false
	}
	n := number(value)
	switch field {
	case fieldTerm:
		f.Term = raft.Term(n)
	case fieldPlanned:
		f.Term = raft.Term(max(n, 1) - 1)
	case fieldWas:
		f.Was = raft.Term(n)
	case fieldOwnTerm:
		f.Own.Term = raft.Term(n)
	case fieldOwnIndex:
		f.Own.Index = raft.Index(n)
	case fieldTheirTerm:
		f.Theirs.Term = raft.Term(n)
	case fieldTheirIndex:
		f.Theirs.Index = raft.Index(n)
	}
	return true
}

func (f *Fact) putText(field field, value []byte, names *names) {
	switch field {
	case fieldWord, fieldText:
		f.Text = names.of(bytes.Trim(value, " `\n"))
	case fieldReason:
		f.Text = names.of(reasonIn(value))
	case fieldNamed:
		f.Text = names.of(between(value, "Name:", " "))
	case fieldServers:
		names.locateAll(value)
	case fieldVoters:
		f.Text = names.of(hexadecimal(value))
	default:
		if f.Settings == nil {
			f.Settings = new(Settings)
		}
		f.Settings.put(field, value)
	}
}

func (s *Settings) put(field field, value []byte) {
	switch field {
	case fieldName:
		s.Name = string(value)
	case fieldHeartbeat:
		s.Heartbeat = duration(value)
	case fieldElection:
		s.Election = duration(value)
	case fieldLease:
		s.Election = 2 * duration(value)
	case fieldVersion:
		s.Version = string(value)
	case fieldPreVote:
		switch string(value) {
		case "true":
			s.PreVote = Yes
		case "false":
			s.PreVote = No
		}
	case fieldMembers:
		for _, member := range bytes.Split(value, []byte(",")) {
			if name, url, ok := bytes.Cut(member, []byte("=")); ok {
				s.Members = append(s.Members, Member{string(name), string(url)})
			}
		}
	}
}

// messageNamed returns the message that etcd's Raft calls so.
func messageNamed(name string) raft.MessageType {
	switch name {
	case "MsgVote":
		return raft.RequestVote
	case "MsgVoteResp":
		return raft.RequestVoteResponse
	case "MsgPreVote":
		return raft.PreVote
	case "MsgPreVoteResp":
		return raft.PreVoteResponse
	case "MsgApp", "MsgHeartbeat":
		return raft.AppendEntries
	case "MsgAppResp", "MsgHeartbeatResp":
		return raft.AppendEntriesResponse
	case "MsgSnap":
		return raft.InstallSnapshot
	case "MsgTimeoutNow":
		return raft.TimeoutNow
	}
	return 0
}

// isID reports whether s is an id of etcd.
func isID(s []byte) bool {
	for _, c := range s {
		if !isDigit(c) && (c < 'a' || c > 'f') {
			return false
		}
	}
	return len(s) > 0 && len(s) <= 16
}

// nodeIn returns the address in "Node at 10.0.0.1:8300 [Leader]".
func nodeIn(value []byte) []byte {
	value, _ = bytes.CutPrefix(value, []byte("Node at "))
	address, _, _ := bytes.Cut(value, []byte(" "))
	if len(address) > 0 && address[0] == '{' {
		return nil // hclog has nothing in JSON for what it cannot encode
	}
	return address
}

// voterIn returns what stands in "{Voter id address}", and in JSON for it; else value is the id.
func voterIn(value []byte) (id, address []byte) {
	if len(value) == 0 || value[0] != '{' {
		return value, nil
	}
	if id = between(value, `"ID":"`, `"`); len(id) > 0 {
		return id, between(value, `"Address":"`, `"`)
	}
	words := bytes.Fields(bytes.Trim(value, "{}"))
	if len(words) != 3 {
		return nil, nil
	}
	return words[1], words[2]
}

// hexadecimal returns ids as all lines have them but one, which has them in decimal digits.
func hexadecimal(ids []byte) (hex []byte) {
	for _, id := range bytes.Fields(ids) {
		if n, err := strconv.ParseUint(string(id), 10, 64); err == nil {
			if len(hex) > 0 {
				hex = append(hex, ',')
			}
			hex = strconv.AppendUint(hex, n, 16)
		}
	}
	return hex
}

// reasonIn returns the innermost reason of an error, which is the same each time: "connection
// refused" in "failed to dial 1a on stream Message (dial tcp 10.0.0.1:2380: connection refused)".
func reasonIn(value []byte) []byte {
	i := bytes.Index(value, []byte(" ("))
	if i >= 0 && bytes.HasPrefix(value, []byte("failed to ")) {
		value = bytes.TrimSuffix(value[i+2:], []byte(")"))
	}
	value, _, _ = bytes.Cut(value, []byte(" ("))
	if i := bytes.LastIndex(value, []byte(": ")); i >= 0 {
		value = value[i+2:]
	}
	if value = bytes.Trim(value, " \\\"\n"); bytes.HasPrefix(value, []byte("<nil>")) ||
		bytes.HasPrefix(value, []byte("&lt;")) {
		return nil // etcd has not kept it
	}
	return value
}

func between(s []byte, before, behind string) []byte {
	_, s, found := bytes.Cut(s, []byte(before))
	s, _, _ = bytes.Cut(s, []byte(behind))
	if !found {
		return nil
	}
	return s
}

// duration reads what time.Duration prints, and nanoseconds. What is neither is 0.
func duration(s []byte) time.Duration {
	if digits(s) {
		return time.Duration(number(s))
	}
	d, err := time.ParseDuration(string(s))
	if err != nil {
		return 0
	}
	return d.Abs()
}
