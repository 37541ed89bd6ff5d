package tcp

import (
	"encoding/binary"
	"fmt"
	"strconv"
)

// A segment is a message between the ends of a connection.
type segment struct {
	kind     kind
	from, to uint32 // the IDs of the ends; to is 0 in a request to connect
	sequence uint32 // the position in the sender's stream of segments, from 0
	data     string
}

type kind uint8

const (
	connect kind = iota + 1 // the data holds the addresses of both ends
	accept
	data
	finish
	abort  // a reset that follows the data
	window // the receiver has read another windowStep bytes
	reset
	probe
	datagram // of UDP; the data begins with the addresses of both ends
)

// isSequenced reports whether g is part of the stream, and is retransmitted if it is lost.
func (g *segment) isSequenced() bool { return g.kind < reset }

// provokesReset reports whether g is answered with a reset if its connection does not exist. A
// window update is not, because in Linux a socket outlives its process until its data has arrived.
func (g *segment) provokesReset() bool {
	return g.kind != reset && g.kind != abort && g.kind != window
}

// name returns the name under which records show g. It is part of trace hashes.
func (g *segment) name() string {
	return [...]string{
		connect: "SYN", accept: "SYN-ACK", data: "data", finish: "FIN", abort: "RST",
		window: "window", reset: "RST", probe: "keep-alive", datagram: "UDP",
	}[g.kind]
}

const headerSize = 13

func (g *segment) encode() string {
	header := append(make([]byte, 0, headerSize), byte(g.kind))
	for _, field := range [...]uint32{g.from, g.to, g.sequence} {
		header = binary.LittleEndian.AppendUint32(header, field)
	}
	return string(header) + g.data
}

// decode returns the segment in a message that [segment.encode] has produced.
func decode(message string) segment {
	return segment{
		kind: kind(message[0]), from: word(message[1:]), to: word(message[5:]),
		sequence: word(message[9:]), data: message[headerSize:],
	}
}

func word(s string) uint32 { return binary.LittleEndian.Uint32([]byte(s[:4])) }

const addressesSize = 16

// addresses returns the data of a request to connect, or the beginning of that of a datagram.
func addresses(from, to Address) string {
	var b []byte
	for _, field := range [...]uint32{from.IP, uint32(from.Port), to.IP, uint32(to.Port)} {
		b = binary.LittleEndian.AppendUint32(b, field)
	}
	return string(b)
}

func parseAddresses(s string) (from, to Address) {
	return Address{word(s), uint16(word(s[4:]))}, Address{word(s[8:]), uint16(word(s[12:]))}
}

// Describe returns the port to which a message goes, or the beginning of its data.
func Describe(message string) string {
	const shownMax = 60
	switch g := decode(message); g.kind {
	case connect, datagram:
		_, to := parseAddresses(g.data)
		return fmt.Sprintf("to port %d", to.Port)
	case data:
		return strconv.QuoteToASCII(g.data[:min(len(g.data), shownMax)])
	}
	return ""
}

// Connection returns a number for the connection that has sent a message.
func Connection(message string) uint32 { return decode(message).from }
