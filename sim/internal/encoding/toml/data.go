package toml

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// Data returns the ValueKind of up to longest arbitrary bytes. A TOML string holds only UTF-8, and
// any escape within it would change the meaning of existing files. Other data is therefore a table
// such as {bytes = 'a\xff'}, whose string has the escapes of Go, as in timelines.
func Data(longest int) ValueKind[string] {
	table := TableOf([]Field[escapedData]{
		Required(Key("bytes", "", `ASCII text with the escapes of a Go string, as in 'a\xff'`, Text,
			func(d *escapedData) *string { return &d.bytes })),
		Key("size", "", "the size in bytes, up to which the last byte is repeated",
			Integer[int](1, int64(longest)), func(d *escapedData) *int { return &d.size }),
	}, nil)
	k := ValueKind[string]{Write: quoteData}
	k.Want = "a string or {bytes, size}"
	k.Example = Text.Example
	k.Schema = JSONSchema{"anyOf": []JSONSchema{
		{"type": "string", "maxLength": longest}, SchemaOf(table.Form),
	}}
	k.Read = func(r *Reader, n *Node) (string, bool) {
		data, ok := n.Value.(string)
		if n.Shape == Table {
			if d, isValid := table.Read(r, n); isValid {
				data, ok = d.decode(r, n)
			}
		} else if !ok {
			r.Refuse(n, "%s", k.Want)
		}
		return data, ok && (len(data) <= longest || r.Refuse(n, "at most %d bytes", longest))
	}
	return k
}

// escapedData is data as it appears in a table.
type escapedData struct {
	bytes string
	size  int // 0 if the table has none
}

// decode returns the data of d, which was read from n. It accepts only ASCII, because between
// double quotes TOML itself would turn \xff into a character of two bytes.
func (d escapedData) decode(r *Reader, n *Node) (data string, ok bool) {
	data, err := strconv.Unquote(`"` + d.bytes + `"`)
	isASCII := !strings.ContainsFunc(d.bytes, func(c rune) bool { return c >= utf8.RuneSelf })
	switch {
	case err != nil || !isASCII:
		return "", r.Refuse(n.Child("bytes"),
			`ASCII text in single quotes with the escapes of a Go string, such as 'a\xff'`)
	case d.size == 0 || r.hasTooMuchData:
		return data, true
	case data == "":
		return "", r.Refuse(n.Child("bytes"), "at least one byte to repeat")
	case d.size < len(data):
		return "", r.Refuse(n.Child("size"), "at least the length of bytes (%d)", len(data))
	}
	return r.extend(data, d.size), true
}

// extend repeats the last byte of data up to size. Results for the same data share their memory.
func (r *Reader) extend(data string, size int) string {
	if r.extended == nil {
		r.extended = map[string]string{}
	}
	if had := len(r.extended[data]); had < size {
		var b strings.Builder
		length := max(size, 2*had)
		block := strings.Repeat(data[len(data)-1:], min(size, 4096))
		b.Grow(length)
		b.WriteString(data)
		for b.Len() < length {
			b.WriteString(block[:min(len(block), length-b.Len())])
		}
		r.extended[data] = b.String()
	}
	return r.extended[data][:size]
}

// LimitData reports an error if the document's distinct tables of [Data] need more than the given
// bytes of memory. Reading those tables then takes none.
func (r *Reader) LimitData(root *Node, longest int64, memory uint64) {
	size := dataSize(root, longest, map[string]int64{})
	r.hasTooMuchData = size > memory
	if r.hasTooMuchData {
		r.Errorf(root.At, "the distinct keys and values total %d MB, but memory is limited to "+
			"%d MB; use fewer of them, or a smaller size", size>>20, memory>>20)
	}
}

// dataSize returns the memory that the data in and below n adds to the sizes in seen, and updates
// those. Sizes above longest have their own error.
func dataSize(n *Node, longest int64, seen map[string]int64) (sum uint64) {
	size, _ := n.Value.(int64)
	if isSize := n.Key == "size" && n.Parent.Child("bytes") != nil; isSize && size <= longest {
		data, _ := n.Parent.Child("bytes").Value.(string)
		had := seen[data]
		seen[data] = max(had, size)
		return uint64(seen[data] - had)
	}
	for _, child := range n.Children {
		sum += dataSize(child, longest, seen)
	}
	return sum
}

// repeatsMax is the number of repetitions of its last byte beyond which data is abbreviated.
const repeatsMax = 200

// quoteData formats data as a string if it can, and as a table otherwise.
func quoteData(data string) string {
	const block = 4096 // comparing strings is far faster than comparing their bytes
	end := len(data)
	for end > block && data[end-block-1:end-1] == data[end-block:end] {
		end -= block
	}
	for end > 1 && data[end-2] == data[end-1] {
		end--
	}
	size := ""
	if len(data)-end > repeatsMax {
		size = ", size = " + strconv.Itoa(len(data))
		data = data[:end]
	} else if utf8.ValidString(data) {
		return Quote(data)
	}
	quoted := strings.ReplaceAll(strconv.QuoteToASCII(data), "'", `\x27`)
	return "{bytes = '" + quoted[1:len(quoted)-1] + "'" + size + "}"
}
