package lines

import (
	"bytes"
	"cmp"
	"strconv"
	"time"

	raft "raftkv/raft/api"
)

// put stores a value in a field of f. It reports whether the value is valid.
func (f *Fact) put(field field, value []byte, names *interner) bool {
	switch field {
	case fieldAny:
	case fieldSelf:
		if string(value) != "0" { // etcd's ID when it cannot read its own
			f.Self = names.intern(value)
		}
		return isID(value)
	case fieldNode:
		f.Self = names.intern(nodeIn(value))
	case fieldPeer:
		f.Peer = names.intern(bytes.TrimSuffix(value, []byte("..."))) // systemctl truncates lines
		return f.Peer != ""
	case fieldVoter:
		id, address := voterIn(value)
		f.Peer = names.intern(id)
		names.addAddress(f.Peer, address)
		return f.Peer != ""
	case fieldAddress:
		names.addAddress(f.Peer, value)
	case fieldLeader:
		f.Leader = names.intern(value)
	case fieldMessage:
		f.Message = messageType(value)
	case fieldTook:
		f.Took = duration(value)
		return f.Took > 0
	default:
		if field < fieldName {
			return f.putNumber(field, value)
		}
		f.putText(field, value, names)
	}
	return true
}

func (f *Fact) putNumber(field field, value []byte) bool {
	if !digits(value) {
		return false
	}
	n := number(value)
	switch field {
	case fieldTerm:
		f.Term = raft.Term(n)
	case fieldNextTerm:
		f.Term = raft.Term(max(n, 1) - 1)
	case fieldOldTerm:
		f.OldTerm = raft.Term(n)
	case fieldOwnTerm:
		f.OwnLast.Term = raft.Term(n)
	case fieldOwnIndex:
		f.OwnLast.Index = raft.Index(n)
	case fieldPeerTerm:
		f.PeerLast.Term = raft.Term(n)
	case fieldPeerIndex:
		f.PeerLast.Index = raft.Index(n)
	}
	return true
}

func (f *Fact) putText(field field, value []byte, names *interner) {
	switch field {
	case fieldWord, fieldText:
		f.Text = names.intern(bytes.Trim(value, " `\n"))
	case fieldReason:
		f.Text = names.intern(reasonIn(value))
	case fieldNamed:
		f.Text = names.intern(between(value, "Name:", " "))
	case fieldServers:
		f.Voters = names.addAddresses(value)
	case fieldVoters:
		for _, id := range bytes.Fields(value) {
			if n, err := strconv.ParseUint(string(id), 10, 64); err == nil {
				f.addVoter(strconv.AppendUint(nil, n, 16), names)
			}
		}
	case fieldIDs:
		for id := range bytes.SplitSeq(value, []byte(",")) {
			f.addVoter(id, names)
		}
	default:
		f.Settings = cmp.Or(f.Settings, new(Settings))
		f.Settings.put(field, value)
	}
}

func (s *Settings) put(field field, value []byte) {
	switch field {
	case fieldName:
		s.Name = printable(value)
	case fieldHeartbeat:
		s.Heartbeat = duration(value)
	case fieldElection:
		s.Election = duration(value)
	case fieldLease:
		s.Election = 2 * duration(value)
	case fieldVersion:
		s.Version = printable(value)
	case fieldPreVote:
		s.PreVote = map[string]Toggle{"true": On, "false": Off}[string(value)]
	case fieldMembers:
		for _, member := range bytes.Split(value, []byte(",")) {
			if name, url, ok := bytes.Cut(member, []byte("=")); ok {
				s.Members = append(s.Members, Member{printable(name), printable(url)})
			}
		}
	}
}

// messageType returns the type of a message, given its name in etcd's Raft library.
func messageType(name []byte) raft.MessageType {
	return map[string]raft.MessageType{
		"MsgVote": raft.RequestVote, "MsgVoteResp": raft.RequestVoteResponse,
		"MsgPreVote": raft.PreVote, "MsgPreVoteResp": raft.PreVoteResponse,
		"MsgApp": raft.AppendEntries, "MsgAppResp": raft.AppendEntriesResponse,
		"MsgHeartbeat": raft.AppendEntries, "MsgHeartbeatResp": raft.AppendEntriesResponse,
		"MsgSnap": raft.InstallSnapshot, "MsgTimeoutNow": raft.TimeoutNow}[string(name)]
}

// isID reports whether s is an etcd member ID.
func isID(s []byte) bool {
	return len(s) > 0 && len(s) <= 16 && len(bytes.TrimLeft(s, "0123456789abcdef")) == 0
}

// nodeIn returns the address in "Node at 10.0.0.1:8300 [Leader]".
func nodeIn(value []byte) []byte {
	value, _ = bytes.CutPrefix(value, []byte("Node at "))
	if address, _, _ := bytes.Cut(value, []byte(" ")); !bytes.HasPrefix(address, []byte("{")) {
		return address
	}
	return nil // hclog writes {} for a value that it cannot encode
}

// voterIn parses "{Voter id address}" or its JSON form. Any other value is an ID.
func voterIn(value []byte) (id, address []byte) {
	if len(value) == 0 || value[0] != '{' {
		return fieldPeer.first(value, nil), nil
	}
	if id = between(value, `"ID":"`, `"`); len(id) > 0 {
		return id, between(value, `"Address":"`, `"`)
	}
	if words := bytes.Fields(bytes.Trim(value, "{}")); len(words) == 3 {
		return words[1], words[2]
	}
	return nil, nil
}

func (f *Fact) addVoter(id []byte, names *interner) {
	if isID(id) && len(f.Voters) < raft.MaxServers {
		f.Voters = append(f.Voters, names.intern(id))
	}
}

// reasonIn returns the innermost cause of an error, such as "connection refused" in "failed to dial
// 1a on stream Message (dial tcp 10.0.0.1:2380: connection refused)".
func reasonIn(value []byte) []byte {
	i := bytes.Index(value, []byte(" ("))
	if i >= 0 && bytes.HasPrefix(value, []byte("failed to ")) {
		value = bytes.TrimSuffix(value[i+2:], []byte(")"))
	}
	value, _, _ = bytes.Cut(value, []byte(" ("))
	value, _, _ = bytes.Cut(value, []byte(": current time "))
	if bytes.Contains(value, []byte(":53: ")) && bytes.Contains(value, []byte("refused")) {
		return []byte("DNS lookup failed") // the name server refused, not the peer
	}
	if i := bytes.Index(value, []byte("remote error: ")); i >= 0 {
		value = value[i:]
	} else if i := bytes.LastIndex(value, []byte(": ")); i >= 0 {
		value = value[i+2:]
	}
	if value = bytes.Trim(value, " \\\"\n"); bytes.HasPrefix(value, []byte("<nil>")) ||
		bytes.HasPrefix(value, []byte("&lt;")) {
		return nil // etcd had no error to report
	}
	return value
}

func between(s []byte, before, behind string) []byte {
	_, s, _ = bytes.Cut(s, []byte(before))
	s, _, _ = bytes.Cut(s, []byte(behind))
	return s
}

// duration parses a Go duration or a number of nanoseconds. It returns 0 for anything else.
func duration(s []byte) time.Duration {
	if digits(s) {
		return time.Duration(number(s))
	}
	d, _ := time.ParseDuration(string(s))
	return d.Abs()
}
