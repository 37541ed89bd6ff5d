package tcp

import "slices"

// A DatagramSocket is a UDP socket. Its datagrams share the fate of the messages that carry them,
// and nothing reports their loss.
type DatagramSocket struct {
	// Local is the address of the socket. Remote is that of its only peer, or zero.
	Local, Remote Address

	stack  *Stack
	port   *Listener // reserves Local in the stack's second set of ports
	queue  []segment
	queued int // the memory that queue would take in Linux, in bytes
}

const (
	// payloadMax is the size of the largest datagram over IPv4.
	payloadMax = 65507
	// queuedMax is the size of a receive buffer, as in Linux's net.core.rmem_default.
	queuedMax = 212992
	// datagramOverhead is about what a small datagram takes of that buffer, apart from its data.
	datagramOverhead = 768
)

// OpenDatagram returns a UDP socket. It chooses the local port if that is 0. If remote is not zero,
// the socket is connected to it. As on a machine with a default route, any address is accepted.
func (s *Stack) OpenDatagram(local, remote Address) (_ *DatagramSocket, err Error) {
	if remote != (Address{}) {
		remote = remote.orLocalhost()
		if local, err = s.udp.bind(local, remote); err != 0 {
			return nil, err
		}
	}
	port, err := s.udp.Listen(local)
	if err != 0 {
		return nil, err
	}
	port.socket = &DatagramSocket{Local: port.Address, Remote: remote, stack: s, port: port}
	return port.socket, 0
}

// Send sends a datagram to an address, or to the socket's peer if the address is zero.
func (d *DatagramSocket) Send(b []byte, to Address) Error {
	if to == (Address{}) {
		to = d.Remote
	}
	switch {
	case to.Port == 0:
		return ErrNoDestination
	case len(b) > payloadMax:
		return ErrTooLong
	}
	s := d.stack
	to = to.orLocalhost()
	from, _ := s.udp.bind(d.Local, to) // cannot fail, because the socket has a port
	g := &segment{kind: datagram, data: addresses(from, to) + string(b)}
	machine, err := s.udp.route(to)
	switch {
	case err != 0: // no machine has the address
	case machine == s.machine:
		s.onDatagram(g)
	default:
		s.HasSent = true
		s.transmit(machine, g)
	}
	return 0
}

// onDatagram queues a datagram, or drops it if no socket accepts it.
func (s *Stack) onDatagram(g *segment) {
	from, to := parseAddresses(g.data)
	port := s.udp.listenerFor(to)
	if port == nil {
		return
	}
	d := port.socket
	if d.accepts(from) && d.queued < queuedMax {
		d.queue = append(d.queue, *g)
		d.queued += len(g.data) + datagramOverhead
	}
}

// accepts reports whether d is not connected, or is connected to an address. A loopback address may
// stand for any machine, so then only the ports are compared.
func (d *DatagramSocket) accepts(from Address) bool {
	isSameHost := d.Remote.IP == from.IP || isLoopback(d.Remote.IP) || isLoopback(from.IP)
	return d.Remote.Port == 0 || (d.Remote.Port == from.Port && isSameHost)
}

// Receive copies the oldest datagram to b, and discards the part that does not fit.
func (d *DatagramSocket) Receive(b []byte) (n int, from Address, err Error) {
	if !d.Readable() {
		return 0, Address{}, ErrAgain
	}
	data := d.queue[0].data
	d.queue = slices.Delete(d.queue, 0, 1)
	d.queued -= len(data) + datagramOverhead
	from, _ = parseAddresses(data)
	return copy(b, data[addressesSize:]), from, 0
}

// Readable reports whether Receive would return a datagram.
func (d *DatagramSocket) Readable() bool { return len(d.queue) > 0 }

// Close releases the port.
func (d *DatagramSocket) Close() { d.port.Close() }
