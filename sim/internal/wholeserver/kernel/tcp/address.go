package tcp

import (
	"cmp"
	"slices"
)

// An Address is an IPv4 address and a port.
type Address struct {
	IP   uint32
	Port uint16
}

const (
	// Localhost is 127.0.0.1. All machines share the ports of the loopback addresses, so the
	// command lines for a cluster on one computer work unchanged.
	Localhost = 127<<24 | 1
	// Localhost6 stands for ::1, the only IPv6 address.
	Localhost6 = 127<<24 | 0xffff01
	// Subnet plus a machine's number is the address that reaches only that machine.
	Subnet = 10 << 24
)

func isLoopback(ip uint32) bool { return ip>>24 == Localhost>>24 }

// orLocalhost returns the address that a destination stands for.
func (a Address) orLocalhost() Address { return Address{cmp.Or(a.IP, Localhost), a.Port} }

// The range of ephemeral ports, as in Linux's net.ipv4.ip_local_port_range.
const firstPort, portCount = 32768, 28232

// ephemeralPort returns a port that no machine uses.
func (n *Network) ephemeralPort() (uint16, Error) {
	for range portCount {
		port := uint16(firstPort + n.nextPort)
		n.nextPort = (n.nextPort + 1) % portCount
		if !slices.ContainsFunc(n.stacks, func(s *Stack) bool { return s != nil && s.uses(port) }) {
			return port, 0
		}
	}
	return 0, ErrNoAddress
}

func (s *Stack) uses(port uint16) bool {
	return s.ports[port] != nil ||
		slices.ContainsFunc(s.listeners, func(l *Listener) bool { return l.Address.Port == port })
}

// overlaps reports whether two listeners cannot have these addresses. A wildcard does not overlap
// ::1, because it may be for IPv4 only.
func (a Address) overlaps(b Address) bool {
	if a.IP == Localhost6 || b.IP == Localhost6 {
		return a == b
	}
	return a.Port == b.Port && (a.IP == b.IP || a.IP == 0 || b.IP == 0)
}

// bind completes the local address of a connection to a remote address.
func (s *Stack) bind(local, remote Address) (_ Address, err Error) {
	switch {
	case local.IP != 0:
	case remote.IP == Localhost6:
		local.IP = Localhost6
	case isLoopback(remote.IP):
		local.IP = Localhost
	default:
		local.IP = Subnet + uint32(s.machine)
	}
	if local.Port == 0 {
		local.Port, err = s.network.ephemeralPort()
	}
	return local, err
}

// A Listener is a socket that accepts connections.
type Listener struct {
	Address Address
	stack   *Stack
	queue   []*Conn
	socket  *DatagramSocket // the UDP socket that the listener stands for, or nil
}

// queueMax is the number of connections that may wait to be accepted, as in Linux's
// net.core.somaxconn.
const queueMax = 4096

// Listen starts to listen on an address. If the port is 0, Listen chooses one.
func (s *Stack) Listen(a Address) (_ *Listener, err Error) {
	if a.Port == 0 {
		a.Port, err = s.network.ephemeralPort()
	}
	overlaps := func(l *Listener) bool { return l.Address.overlaps(a) }
	if err != 0 || slices.ContainsFunc(s.listeners, overlaps) {
		return nil, ErrInUse
	}
	l := &Listener{Address: a, stack: s}
	s.listeners = append(s.listeners, l)
	s.network.owners[l.loopback()] = s.machine
	return l, 0
}

// loopback returns the loopback address on which l listens. Its IP is 0 if that is any.
func (l *Listener) loopback() Address {
	if !isLoopback(l.Address.IP) {
		return Address{Port: l.Address.Port}
	}
	return l.Address
}

// Accept returns the next connection, or nil if there is none.
func (l *Listener) Accept() *Conn {
	if len(l.queue) == 0 {
		return nil
	}
	c := l.queue[0]
	l.queue = l.queue[1:]
	return c
}

// Readable reports whether Accept would return a connection.
func (l *Listener) Readable() bool { return len(l.queue) > 0 }

func (l *Listener) isFull() bool { return len(l.queue) >= queueMax }

// Close stops listening, and resets the connections that have not been accepted.
func (l *Listener) Close() {
	s := l.stack
	s.listeners = slices.DeleteFunc(s.listeners, func(other *Listener) bool { return other == l })
	for _, c := range l.queue {
		c.ResetOnClose = true
		c.Close()
	}
}

// listenerFor returns the listener that accepts connections to an address of this machine, or nil.
// A machine's own address and the loopback addresses stand in for each other, so that a server can
// be reached under either name.
func (s *Stack) listenerFor(a Address) (found *Listener) {
	for _, l := range s.listeners {
		own := l.Address
		switch {
		case own == a:
			return l
		case own.Port != a.Port:
		case own.IP == 0:
			found = l
		case !isLoopback(own.IP), !isLoopback(a.IP), own.IP == Localhost6 && a.IP == Localhost:
			found = cmp.Or(found, l)
		}
	}
	return found
}

// route returns the machine that an address refers to.
func (s *Stack) route(a Address) (machine int, err Error) {
	switch {
	case a.IP > Subnet && a.IP < Subnet+uint32(len(s.network.stacks)):
		return int(a.IP - Subnet), 0
	case !isLoopback(a.IP):
		return 0, ErrUnreachable
	case s.listenerFor(a) != nil:
		return s.machine, 0
	}
	owners := s.network.owners
	machine = cmp.Or(owners[a], owners[Address{Port: a.Port}])
	if machine == 0 && a.IP == Localhost { // the name localhost has both addresses in Linux
		machine = owners[Address{Localhost6, a.Port}]
	}
	if machine == 0 || machine == s.machine {
		return 0, ErrRefused
	}
	return machine, 0
}
