package lines

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"maps"
	"math/bits"
	"slices"
)

// This file rewrites JSON records in one form, so that the patterns do not depend on the program
// that encoded a log last. That form has no white space and no optional escapes. The fields that
// every record has come first, and the others follow by increasing length, so that a truncated
// quotation keeps most of them.

// firstKeys orders the keys as zap and hclog write them.
var firstKeys = []string{
	"level", "@level", "ts", "logger", "caller", "msg", "@message", "@module", "@timestamp",
	"error",
}

// normalized is like canonical, but spares the records that are still as etcd or hclog has written
// them, because decoding takes ten times as long. The order of their other fields shows only in
// quotations.
func normalized(line []byte) []byte {
	at := bytes.IndexByte(line, '{')
	if at < 0 || isOriginal(line[at:]) || !bytes.Contains(line[at:], []byte(`level"`)) {
		return line
	}
	if hasHclogHeader(line[at:]) && isCompact(line[at:]) { // as hclog has written it
		return line
	}
	return canonical(line)
}

// hasHclogHeader reports whether a record starts with its level and message, as hclog sorts them.
func hasHclogHeader(s []byte) bool {
	s, hasLevel := bytes.CutPrefix(s, []byte(`{"@level":"`))
	return hasLevel && bytes.HasPrefix(s[bytes.IndexByte(s, '"')+1:], []byte(`,"@message":"`))
}

// isOriginal reports whether a record is certainly as etcd wrote it.
func isOriginal(record []byte) bool {
	return hasEtcdHeader(record) && (!mayBeReencoded(record) || isCompact(record))
}

// hasEtcdHeader reports whether a record starts with the fields that etcd writes, in their order.
func hasEtcdHeader(s []byte) bool {
	skip := func(key string) bool {
		if len(s) < len(key) || string(s[:len(key)]) != key {
			return false
		}
		s = s[len(key):]
		s = s[bytes.IndexByte(s, '"')+1:]
		return true
	}
	if !skip(`{"level":"`) || !skip(`,"ts":"`) {
		return false
	}
	skip(`,"logger":"`)
	return skip(`,"caller":"`) && bytes.HasPrefix(s, []byte(`,"msg":"`))
}

// isPunctuation holds the bytes that separate the values of JSON.
var isPunctuation = [256]bool{'{': true, '}': true, '[': true, ']': true, ':': true, ',': true}

// mayBeReencoded reports whether an object may have an optional escape, or white space outside its
// strings, which is always next to punctuation. It examines eight bytes at a time.
func mayBeReencoded(s []byte) bool {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	for next := 1; next < len(s)-1; next += 8 {
		at := min(next, len(s)-9) // the first and last bytes have only one neighbor
		if at < 1 {
			return true
		}

		word := binary.LittleEndian.Uint64(s[at:])
		spaces := word - (' '+1)*ones
		backslashes := (word ^ '\\'*ones) - ones
		for found := (spaces | backslashes) &^ word & highBits; found != 0; found &= found - 1 {
			i := at + bits.TrailingZeros64(found)/8
			before := s[i-1]
			after := s[i+1]
			if s[i] <= ' ' && (isPunctuation[before] || isPunctuation[after]) {
				return true
			}
			if s[i] == '\\' && (after == 'u' || after == '/') {
				return true
			}
		}
	}
	return false
}

// isCompact reports whether JSON has no optional escape, and no white space outside its strings.
func isCompact(s []byte) bool {
	inString := false
	for i := 0; i < len(s); i++ {
		switch {
		case s[i] == '"':
			inString = !inString
		case s[i] == '\\':
			i++
			if startsWith(s[i:], 'u') || startsWith(s[i:], '/') {
				return false
			}
		case s[i] <= ' ' && !inString:
			return false
		}
	}
	return true
}

// canonical returns the canonical form of a line that ends with servers' JSON records, and any
// other line unchanged. A record without a level and a message is not a server's.
func canonical(line []byte) []byte {
	at := bytes.IndexByte(line, '{')
	if at < 0 || !bytes.HasSuffix(bytes.TrimRight(line, " ,"), []byte("}")) {
		return line
	}

	out := append(make([]byte, 0, len(line)), line[:at]...)
	rest := line[at:]
	for startsWith(rest, '{') {
		var record map[string]any
		decoder := json.NewDecoder(bytes.NewReader(rest))
		decoder.UseNumber()
		if decoder.Decode(&record) != nil {
			return line
		}
		hasLevel := record["level"] != nil || record["@level"] != nil
		hasMessage := record["msg"] != nil || record["@message"] != nil
		if !hasLevel || !hasMessage {
			return line
		}
		out = appendCanonical(out, record)
		rest = skipSpace(rest[decoder.InputOffset():])
	}
	return append(out, rest...)
}

// appendCanonical appends the canonical form of a decoded value.
func appendCanonical(out []byte, value any) []byte {
	object, isObject := value.(map[string]any)
	if !isObject {
		b := bytes.NewBuffer(out)
		encoder := json.NewEncoder(b)
		encoder.SetEscapeHTML(false)
		encoder.Encode(value) // a decoded value is valid
		return b.Bytes()[:b.Len()-len("\n")]
	}

	var fields [][]byte
	add := func(key string) {
		field := append(appendCanonical(nil, key), ':')
		fields = append(fields, appendCanonical(field, object[key]))
		delete(object, key)
	}

	for _, key := range firstKeys {
		if _, has := object[key]; has {
			add(key)
		}
	}
	first := len(fields)
	for _, key := range slices.Sorted(maps.Keys(object)) {
		add(key)
	}
	slices.SortFunc(fields[first:], func(a, b []byte) int {
		return cmp.Or(len(a)-len(b), bytes.Compare(a, b))
	})

	return append(append(append(out, '{'), bytes.Join(fields, []byte(","))...), '}')
}

func startsWith(s []byte, c byte) bool { return len(s) > 0 && s[0] == c }

func skipSpace(s []byte) []byte {
	for len(s) > 0 && s[0] <= ' ' {
		s = s[1:]
	}
	return s
}
