package tcp

import "testing"

// newDatagramWire returns a wire with a UDP socket on each machine. That of machine 2 has the port
// of a TCP listener.
func newDatagramWire() (w *wire, sender, receiver *DatagramSocket) {
	w, _, _ = newWire()
	w.settle(0)
	sender, _ = w.stacks[1].OpenDatagram(Address{}, Address{})
	receiver, _ = w.stacks[2].OpenDatagram(address, Address{})
	return w, sender, receiver
}

func receiveAll(d *DatagramSocket) (data string, count int) {
	for b := make([]byte, 8); d.Readable(); count++ {
		n, _, _ := d.Receive(b)
		data += string(b[:n])
	}
	return data, count
}

func TestDatagramsShareTheFateOfMessages(t *testing.T) {
	w, sender, receiver := newDatagramWire()
	for _, text := range []string{"a", "b", "c"} {
		sender.Send([]byte(text), address)
	}
	a := w.take(0)
	b := w.take(0)
	c := w.take(0)
	w.stacks[1].Lost(b.data)
	w.stacks[1].Refused(b.data)
	for _, m := range []message{c, a, c} {
		w.deliver(m)
	}
	w.settle(keepAlive)
	if got, _ := receiveAll(receiver); got != "cac" {
		t.Errorf("received %q, want cac", got)
	}
}

func TestDatagramsAreDropped(t *testing.T) {
	w, sender, receiver := newDatagramWire()
	for range 1000 {
		sender.Send(nil, address)
	}
	w.settle(0)
	if _, count := receiveAll(receiver); count < 200 || count > 300 {
		t.Errorf("a full buffer holds %d datagrams, want 200 to 300", count)
	}

	receiver.Close()
	for _, to := range []Address{address, {Localhost, 81}, {Subnet + 9, 80}} {
		err := sender.Send(nil, to)
		w.settle(0)
		if err != 0 || receiver.Readable() || sender.Readable() {
			t.Errorf("a datagram to %v is not dropped silently: error %d", to, err)
		}
	}
}

func TestConnectedSocketAcceptsOnlyItsPeer(t *testing.T) {
	w, _, receiver := newDatagramWire()
	d, _ := w.stacks[1].OpenDatagram(Address{}, Address{Subnet + 2, receiver.Local.Port})
	for from, want := range map[Address]bool{
		d.Remote: true, {Localhost, d.Remote.Port}: true,
		{Subnet + 3, d.Remote.Port}: false, {Subnet + 2, d.Remote.Port + 1}: false,
	} {
		if got := d.accepts(from); got != want {
			t.Errorf("accepts(%v) = %v, want %v", from, got, want)
		}
	}
}
