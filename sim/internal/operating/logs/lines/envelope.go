package lines

import (
	"bytes"
	"slices"
)

// open returns the line that a collector has wrapped in a record of the given size, or else the
// record itself. It joins the details of an error as next does, and sets r.envelope.
func (r *Reader) open(record []byte, size int, last bool) ([]byte, int) {
	if record, r.envelope = cutEnvelope(record); r.envelope == nil {
		return record, size
	}
	r.header.stream, r.spare.stream = nil, nil // the line does not determine its host
	for record[0] != '{' && len(record) < maxRecord {
		next, n := r.cut(r.rest[size:], last)
		if n == 0 && !last {
			return nil, 0
		}
		more, envelope := cutEnvelope(next)
		if !isErrorDetail(more) || !bytes.Equal(hostIn(envelope), hostIn(r.envelope)) {
			break
		}
		record, size = append(record, more...), size+n
	}
	return record, size
}

// cutEnvelope splits a collector's JSON object into the decoded line and its envelope, which is the
// rest of the object. For any other record, it returns the record and nil.
func cutEnvelope(record []byte) (line, envelope []byte) {
	if messageStart(record) > 0 && bytes.Contains(record, []byte(`,"caller":"`)) { // etcd's own
		return record, nil
	}
	at := payloadField(record)
	isClosed := bytes.HasSuffix(record, []byte("}")) || bytes.HasSuffix(record, []byte("},"))
	if at == 0 || !isClosed || nextObject(record) > 0 {
		return record, nil
	}
	quoted, closed := valueIn(record[at-1:])
	line = unescape(quoted, make([]byte, 0, len(quoted)))
	if line = bytes.TrimRight(stripColors(line, line[:0]), "\n"); !closed || !isWholeLine(line) {
		return record, nil
	}
	envelope = slices.Concat(record[:at], record[at+len(quoted):])
	envelope = bytes.ReplaceAll(envelope, []byte(`" :`), []byte(`":`))
	return line, bytes.ReplaceAll(envelope, []byte(`": `), []byte(`":`))
}

// isWholeLine reports whether s is a line of a program's output, as opposed to a bare message whose
// level and fields are in the enclosing object.
func isWholeLine(s []byte) bool {
	if len(s) == 0 {
		return false
	}
	name, _ := cutColumn(s)
	if name != nil || s[0] <= ' ' || bytes.HasPrefix(s, []byte("==> ")) || isCrash(s) {
		return true
	}
	level, _ := levelOf(s)
	return level != 0 && level != Unleveled && startsRecord(s, false)
}
