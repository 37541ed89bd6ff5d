package main

import (
	"net"
	"time"
)

func echoDatagrams(c net.PacketConn) {
	b := make([]byte, 1<<16)
	for {
		if n, from, err := c.ReadFrom(b); err == nil {
			c.WriteTo(b[:n], from)
		}
	}
}

func listenUDP(address string) *net.UDPConn {
	c := must(net.ListenPacket("udp4", address)).(*net.UDPConn)
	c.SetDeadline(time.Now().Add(time.Second))
	return c
}

func datagrams() {
	b := make([]byte, 16)
	peer := must(net.ResolveUDPAddr("udp", *peerAddr))
	probe("udp-self", func() any {
		c := listenUDP(":0")
		to := &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: c.LocalAddr().(*net.UDPAddr).Port}
		must(net.DialUDP("udp", nil, to)).Write(b[:3])
		n, from, e := c.ReadFromUDP(b)
		return []any{n, from.IP.String(), textOf(e)}
	})
	probe("udp-boundaries", func() any {
		c := listenUDP(":0")
		var results []any
		for _, text := range []string{"one", "", "longer than the buffer", "two"} {
			c.WriteTo([]byte(text), peer)
			n, from, e := c.ReadFromUDPAddrPort(b)
			results = append(results, string(b[:n]), int(from.Port()) == peer.Port, textOf(e))
		}
		return results
	})
	probe("udp-connected", func() any {
		c := must(net.DialUDP("udp", nil, peer))
		c.SetDeadline(time.Now().Add(time.Second))
		listenUDP("127.0.0.1:0").WriteTo([]byte("stranger"), c.LocalAddr())
		c.WriteMsgUDP([]byte("peer"), nil, nil)
		n, _, _, _, e := c.ReadMsgUDP(b, nil)
		return []any{string(b[:n]), textOf(e), c.RemoteAddr().(*net.UDPAddr).Port == peer.Port}
	})
	probe("udp-errors", func() any {
		c := listenUDP("127.0.0.1:0")
		c.SetReadDeadline(time.Now().Add(time.Millisecond))
		return []any{
			errorOf(net.ListenPacket("udp", c.LocalAddr().String())),
			errorOf(c.WriteTo(make([]byte, 65508), peer)),
			errorOf(c.Write(b)),
			errorOf(c.Read(b)),
			textOf(c.SetReadBuffer(1 << 20)),
			textOf(c.Close()),
			errorOf(c.Read(b)),
		}
	})
}
