package tcp

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

// A wire connects two machines. The test decides the fate of each message.
type wire struct {
	network  *Network
	stacks   [3]*Stack
	time     int64
	inFlight []message
}

type message struct {
	from *Stack
	data string
}

type end struct {
	*wire
	stack *Stack
}

func (e *end) Send(_ int, _, data string) { e.inFlight = append(e.inFlight, message{e.stack, data}) }
func (e *end) Now() int64                 { return e.time }

var address = Address{Localhost, 80}

// newWire returns a wire on which machine 1 has begun to connect to machine 2.
func newWire() (*wire, *Conn, *Listener) {
	w := &wire{network: NewNetwork(2)}
	l, _ := w.start(2).Listen(address)
	c, _ := w.start(1).Connect(Address{}, address)
	return w, c, l
}

func (w *wire) start(machine int) *Stack {
	e := &end{wire: w}
	e.stack = w.network.NewStack(machine, e)
	w.stacks[machine] = e.stack
	return e.stack
}

func (w *wire) deliver(m message) { w.stacks[3-m.from.machine].Deliver(m.from.machine, m.data) }

func (w *wire) accept() *Conn { return w.stacks[2].listeners[0].Accept() }

func (w *wire) take(i int) message {
	m := w.inFlight[i]
	w.inFlight = slices.Delete(w.inFlight, i, i+1)
	return m
}

func (w *wire) wait(d int64) {
	w.time += d
	for _, s := range w.stacks[1:] {
		s.Flush()
		s.OnTimer()
	}
}

// settle lets time pass, and delivers every message.
func (w *wire) settle(d int64) {
	for w.wait(d); len(w.inFlight) > 0; {
		w.deliver(w.take(0))
	}
}

// read returns what has arrived, and the error of the last read.
func read(c *Conn) (data string, err Error) {
	for b := make([]byte, 3); ; {
		n, err := c.Read(b)
		if n == 0 {
			return data, err
		}
		data += string(b[:n])
	}
}

// TestStreamSurvivesTheNetwork checks that the bytes arrive once and in order, and then the end.
func TestStreamSurvivesTheNetwork(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w, client, l := newWire()
		written := ""
		pick := func(t *rapid.T) int {
			if len(w.inFlight) == 0 {
				t.Skip("no message")
			}
			return rapid.IntRange(0, len(w.inFlight)-1).Draw(t, "message")
		}
		t.Repeat(map[string]func(*rapid.T){
			"deliver":   func(t *rapid.T) { w.deliver(w.take(pick(t))) },
			"duplicate": func(t *rapid.T) { w.inFlight = append(w.inFlight, w.inFlight[pick(t)]) },
			"lose":      func(t *rapid.T) { m := w.take(pick(t)); m.from.Lost(m.data) },
			"wait":      func(t *rapid.T) { w.wait(rapid.Int64Range(0, keepAlive).Draw(t, "time")) },
			"write": func(t *rapid.T) {
				data := rapid.StringN(1, 5, -1).Draw(t, "data")
				n, _ := client.Write([]byte(data))
				written += data[:n]
				client.stack.Flush()
			},
		})
		w.settle(lastTimeout)
		client.Close()
		w.settle(lastTimeout)
		if got, err := read(l.Accept()); got != written || err != 0 || l.Readable() {
			t.Fatalf("read %q and error %d, want %q; second connection: %v", got, err, written, l.Readable())
		}
	})
}

func TestRetransmissionBacksOff(t *testing.T) {
	w, c, _ := newWire()
	for _, want := range []int64{200e6, 400e6, 800e6, 1600e6, 3200e6, 6400e6} {
		c.stack.Lost(w.take(0).data)
		if got := c.retryAt - w.time; got != want || len(w.inFlight) > 0 {
			t.Fatalf("the timeout is %d ns, want %d", got, want)
		}
		w.wait(want)
		w.inFlight = w.inFlight[:1] // without a repeated request
	}
}

func TestConnectSurvivesALostResponse(t *testing.T) {
	w, c, _ := newWire()
	w.deliver(w.take(0))
	w.take(0)
	w.start(2).Listen(address)
	w.settle(redialTimeout)
	if c.Connected() != 0 {
		t.Errorf("error %d after the peer has restarted", c.Connected())
	}
}

func TestEndsOfAConnection(t *testing.T) {
	for name, c := range map[string]struct {
		act  func(w *wire, client *Conn)
		want Error
	}{
		"idle":  {func(w *wire, _ *Conn) { w.settle(keepAlive); w.settle(keepAlive) }, ErrAgain},
		"crash": {func(w *wire, _ *Conn) { w.accept(); w.stacks[2].Close(); w.start(2) }, 0},
		"crash with unread data": {func(w *wire, c *Conn) {
			w.accept()
			c.Write([]byte("x"))
			w.settle(0)
			w.stacks[2].Close()
		}, ErrReset},
		"no lingering": {func(w *wire, _ *Conn) {
			c := w.accept()
			c.ResetOnClose = true
			c.Close()
		}, ErrReset},
		"end of reading":           {func(_ *wire, c *Conn) { c.CloseRead() }, 0},
		"power loss":               {func(w *wire, _ *Conn) { w.start(2) }, ErrAgain},
		"write after a power loss": {func(w *wire, c *Conn) { w.start(2); c.Write([]byte("x")) }, ErrReset},
		"keep-alive after a power loss": {func(w *wire, _ *Conn) {
			w.start(2)
			w.settle(keepAlive)
			w.settle(keepAlive)
		}, ErrReset},
		"write to a stopped process": {func(w *wire, c *Conn) {
			c.Write([]byte("x"))
			w.wait(0)
			c.stack.Refused(w.take(0).data)
		}, ErrReset},
		"close of the listener": {func(w *wire, _ *Conn) { w.stacks[2].listeners[0].Close() }, ErrReset},
	} {
		w, client, _ := newWire()
		w.settle(0)
		c.act(w, client)
		w.settle(0)
		if _, err := read(client); err != c.want {
			t.Errorf("%s: error %d, want %d", name, err, c.want)
		}
	}
}

// TestCrashDeliversWhatWasWritten checks the segments that were lost, or had not left the machine.
func TestCrashDeliversWhatWasWritten(t *testing.T) {
	for name, lose := range map[string]func(w *wire, c *Conn){
		"lost":   func(w *wire, c *Conn) { c.stack.Lost(w.take(0).data); w.time++ },
		"unsent": func(w *wire, _ *Conn) { w.take(0) },
	} {
		w, client, l := newWire()
		w.settle(0)
		client.Write([]byte("last words"))
		w.wait(1)
		lose(w, client)
		client.stack.Close()
		w.settle(0)
		if got, err := read(l.Accept()); got != "last words" || err != 0 {
			t.Errorf("%s: read %q and error %d, want the data and the end of the stream", name, got, err)
		}
	}
}

func TestResetIsReportedOnce(t *testing.T) {
	w, client, l := newWire()
	w.settle(0)
	l.Close()
	w.settle(0)
	_, first := client.Write([]byte("x"))
	_, second := client.Write([]byte("x"))
	if _, third := read(client); first != ErrReset || second != ErrPipe || third != 0 {
		t.Errorf("errors %d, %d, and %d, want %d, %d, and 0", first, second, third, ErrReset, ErrPipe)
	}
}

// TestFlowControl checks that a writer waits for the reader, and for nothing else.
func TestFlowControl(t *testing.T) {
	for machine := 1; machine <= 2; machine++ {
		w, _, l := newWire()
		w.settle(0)
		l.Accept()
		client, _ := w.stacks[machine].Connect(Address{}, address)
		w.settle(0)
		server := l.Accept()
		b := make([]byte, 2*windowSize)
		for range 3 {
			written, _ := client.Write(b)
			w.settle(0)
			_, err := client.Write(b)
			read, _ := server.Read(b)
			w.settle(0)
			if written != windowSize || err != ErrAgain || read != written || w.stacks[2].Buffered() != 0 {
				t.Fatalf("machine %d: wrote %d bytes, got error %d, and read %d", machine, written, err, read)
			}
		}
	}
}

// TestBlockedWriterSurvivesALostReset checks that a writer does not wait forever for a peer that has
// closed the connection.
func TestBlockedWriterSurvivesALostReset(t *testing.T) {
	w, client, l := newWire()
	w.settle(0)
	l.Accept().Close()
	w.settle(0)
	client.Write(make([]byte, windowSize))
	w.wait(0)
	w.deliver(w.take(0))
	w.stacks[2].Lost(w.take(0).data)
	w.settle(keepAlive)
	w.settle(keepAlive)
	if _, err := client.Write([]byte("x")); err != ErrPipe {
		t.Errorf("error %d, want %d", err, ErrPipe)
	}
}

func TestLocalPortsAreUnique(t *testing.T) {
	w, first, _ := newWire()
	for range portCount {
		c, _ := w.stacks[2].Connect(Address{}, Address{Subnet + 1, 80})
		if c.Local.Port == first.Local.Port {
			t.Fatalf("two connections have the port %d", c.Local.Port)
		}
		c.Close()
	}
	if n := len(w.stacks[2].conns); n != retiredMax {
		t.Errorf("%d closed connections are remembered, want %d", n, retiredMax)
	}
}

func TestOnePortOnSeveralAddresses(t *testing.T) {
	for ip, want := range map[uint32]Error{0: ErrInUse, Localhost: ErrInUse, Localhost + 1: 0, Localhost6: 0} {
		w, _, _ := newWire()
		l, err := w.stacks[2].Listen(Address{ip, address.Port})
		w.stacks[1].Connect(Address{}, Address{ip, address.Port})
		w.settle(0)
		if err != want || (err == 0 && len(l.queue) != 1) {
			t.Errorf("%x: error %d, want %d and one connection", ip, err, want)
		}
	}
}

func TestAddresses(t *testing.T) {
	w, _, _ := newWire()
	own, _ := w.stacks[1].Listen(Address{Port: 81})
	w.stacks[2].Listen(Address{Port: 81})
	w.stacks[1].Listen(Address{Localhost, 83})
	other, _ := w.stacks[2].Listen(Address{Localhost + 1, 83})
	for to, want := range map[Address]Error{
		address: 0, {Subnet + 2, 80}: 0, {Subnet + 1, 80}: ErrRefused, {Localhost, 82}: ErrRefused,
		{Subnet + 2, 82}: ErrRefused, {Subnet + 3, 80}: ErrUnreachable, {Localhost, 81}: 0,
		{Localhost + 1, 83}: 0, {Localhost + 2, 83}: ErrRefused,
	} {
		c, err := w.stacks[1].Connect(Address{}, to)
		w.settle(0)
		if err == 0 {
			err = c.Connected()
		}
		if err != want {
			t.Errorf("connecting to %x: error %d, want %d", to, err, want)
		}
	}
	if !own.Readable() || !other.Readable() {
		t.Error("a connection has reached the wrong machine")
	}
	if _, err := w.stacks[2].Listen(address); err != ErrInUse {
		t.Errorf("listening twice: error %d, want %d", err, ErrInUse)
	}
}

func TestIsUnreachableSince(t *testing.T) {
	w := &wire{network: NewNetwork(2), time: 1}
	s := w.start(1)
	other := Address{Localhost, 81}
	expect := func(when string, since int64, want bool) {
		t.Helper()
		if got := s.IsUnreachableSince(since); got != want {
			t.Errorf("%s: got %v, want %v", when, got, want)
		}
	}
	expect("before any connection", 1, false)
	s.Connect(Address{}, address)
	expect("after a refusal", 1, true)
	s.Listen(other)
	c, _ := s.Connect(Address{}, other)
	expect("with a connection to itself", 1, false)
	c.Close()
	expect("since the end of that", 1, false)
	expect("since a later time", 2, true)
	w.start(2).Listen(address)
	expect("once a peer has the port", 2, false)
}
