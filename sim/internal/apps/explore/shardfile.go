package explore

import (
	"bufio"
	"encoding/binary"
	"errors"
)

// A saved shard is a sequence of unsigned varints: expanded, level, the number of states, and then
// the fields of each state.

// write encodes the states of a shard. The caller must check the error from out.Flush.
func (h *shard) write(out *bufio.Writer) {
	put := func(values ...uint64) {
		for _, v := range values {
			out.Write(binary.AppendUvarint(out.AvailableBuffer(), v))
		}
	}

	put(uint64(h.expanded), uint64(h.level), uint64(len(h.states)))
	for i := range h.states {
		n := &h.states[i]
		c := &n.State.Cluster
		covered := uint64(0)
		if n.Covered {
			covered = 1
		}
		put(uint64(n.Shard), uint64(n.Move.Act), uint64(n.Move.At), uint64(n.Move.To),
			uint64(n.From), uint64(n.Names), covered, n.Bits, uint64(c.Committed))

		for _, count := range c.Happened {
			put(uint64(count))
		}
		for _, server := range c.Servers {
			put(uint64(server))
		}
		put(uint64(len(n.State.Messages)))
		for _, message := range n.State.Messages {
			put(uint64(message))
		}
	}
}

// read decodes the states of a shard.
func (h *shard) read(r *bufio.Reader) error {
	in := varintReader{r: r}
	h.states = nil
	h.uncovered = 0
	h.maximal = map[cluster][]uint32{}
	h.expanded = int(in.next())
	h.level = int(in.next())
	for count := in.next(); count > 0 && in.err == nil; count-- {
		h.states = append(h.states, in.node())
	}
	if in.err != nil {
		return in.err
	}
	for i := range h.states {
		if !h.states[i].Covered {
			h.uncovered++
		}
		h.cover(i)
	}
	return nil
}

// A varintReader reads unsigned varints. After the first error, it returns zeros.
type varintReader struct {
	r   *bufio.Reader
	err error
}

func (in *varintReader) next() (v uint64) {
	if in.err == nil {
		v, in.err = binary.ReadUvarint(in.r)
	}
	return v
}

// node decodes one state.
func (in *varintReader) node() (n searchNode) {
	c := &n.State.Cluster
	n.Shard = uint8(in.next())
	n.Move = move{Act: action(in.next()), At: uint8(in.next()), To: uint8(in.next())}
	n.From = uint32(in.next())
	n.Names = uint8(in.next())
	n.Covered = in.next() != 0
	n.Bits = in.next()
	c.Committed = uint32(in.next())

	for i := range c.Happened {
		c.Happened[i] = uint8(in.next())
	}
	for i := range c.Servers {
		c.Servers[i] = uint32(in.next())
	}

	count := in.next()
	if count > messagesMax {
		in.err = errors.New("a state has too many messages")
		return n
	}
	n.State.Messages = make([]uint32, count)
	for i := range n.State.Messages {
		n.State.Messages[i] = uint32(in.next())
	}
	return n
}
