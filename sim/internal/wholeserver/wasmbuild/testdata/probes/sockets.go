package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"time"
)

func dial(command string) *net.TCPConn {
	c := must(net.Dial("tcp", *peerAddr)).(*net.TCPConn)
	fmt.Fprintf(c, "%-8s", command)
	return c
}

func servePeer() {
	l := must(net.Listen("tcp", *listenAt))
	go echoDatagrams(must(net.ListenPacket("udp", l.Addr().String())))
	fmt.Println(l.Addr())
	for {
		c := must(l.Accept()).(*net.TCPConn)
		go func() {
			b := make([]byte, 8)
			io.ReadFull(c, b)
			switch strings.TrimSpace(string(b)) {
			case "echo":
				io.Copy(c, c)
			case "half":
				fmt.Fprint(c, len(must(io.ReadAll(c))))
			case "deaf":
				time.Sleep(time.Minute)
			case "unread":
				time.Sleep(300 * time.Millisecond)
			case "linger":
				c.SetLinger(0)
			case "big":
				c.Write(make([]byte, 8<<20))
			case "exit":
				c.Write([]byte("half of a snapshot"))
				time.Sleep(200 * time.Millisecond)
				syscall.Kill(os.Getpid(), syscall.SIGKILL)
			}
			c.Close()
		}()
	}
}

func sockets() {
	for _, network := range []string{"unix", "unixpacket"} {
		probe("autobind-"+network, func() any {
			l := must(net.Listen(network, ""))
			return []any{strings.HasPrefix(l.Addr().String(), "@"), textOf(l.Close())}
		})
	}
	b := make([]byte, 16)
	listen := func(a string) string { return errorOf(net.Listen("tcp", a)) }
	keep := must(net.Listen("tcp", "127.0.0.1:0"))
	port := fmt.Sprint(":", keep.Addr().(*net.TCPAddr).Port)
	// The port of this connection is ours, and nothing listens on it.
	unused := dial("echo")
	defer unused.Close()
	defer keep.Close()
	probe("refused", func() any {
		_, e := net.Dial("tcp", unused.LocalAddr().String())
		return []any{textOf(e), errors.Is(e, syscall.ECONNREFUSED)}
	})
	probe("error-text", func() any {
		_, e := net.Dial("tcp", unused.LocalAddr().String())
		_, e2 := net.Listen("tcp", "127.0.0.1"+port)
		_, e3 := os.Open("nope")
		return []any{
			strings.Contains(e.Error(), "connection refused"),
			strings.Contains(e2.Error(), "address already in use"),
			strings.Contains(e3.Error(), "no such file or directory"),
		}
	})
	probe("bind-twice", func() any { return listen("127.0.0.1"+port) != "ok" })
	probe("bind-other-ip-same-port", func() any { return listen("127.0.0.2" + port) })
	probe("bind-v6-same-port", func() any { return listen("[::1]" + port) })
	probe("accept-deadline", func() any {
		keep.(*net.TCPListener).SetDeadline(time.Now().Add(20 * time.Millisecond))
		return errorOf(keep.Accept())
	})
	probe("close-unblocks-accept", func() any {
		l := must(net.Listen("tcp", "127.0.0.1:0"))
		time.AfterFunc(20*time.Millisecond, func() { l.Close() })
		_, e := l.Accept()
		return errors.Is(e, net.ErrClosed)
	})
	probe("close-unblocks-read", func() any {
		c := dial("deaf")
		time.AfterFunc(20*time.Millisecond, func() { c.Close() })
		return errorOf(c.Read(b))
	})
	probe("read-deadline", func() any {
		c := dial("echo")
		c.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
		e := errorOf(c.Read(b))
		c.SetDeadline(time.Time{})
		c.Write(b)
		return []any{e, errorOf(c.Read(b))}
	})
	probe("half-close", func() any {
		c := dial("half")
		c.Write(b)
		c.CloseWrite()
		return []any{string(must(io.ReadAll(c))), errorOf(c.Write(b))}
	})
	probe("close-read", func() any {
		c := dial("deaf")
		c.CloseRead()
		c.SetDeadline(time.Now().Add(time.Second))
		return errorOf(c.Read(b))
	})
	probe("write-after-peer-close", func() any {
		c := dial("close")
		r := []any{errorOf(c.Read(b))}
		for range 3 {
			r = append(r, errorOf(c.Write(b)))
			time.Sleep(100 * time.Millisecond)
		}
		return r
	})
	probe("peer-closes-with-unread-data", func() any {
		c := dial("unread")
		c.Write(b)
		return errorOf(c.Read(b))
	})
	probe("linger-0", func() any { return errorOf(dial("linger").Read(b)) })
	probe("one-read-returns-8MB", func() any {
		n, _ := dial("big").Read(make([]byte, 8<<20))
		return n == 8<<20
	})
	probe("write-32MB-to-peer-that-does-not-read", func() any {
		c := dial("deaf")
		defer c.Close()
		c.SetWriteDeadline(time.Now().Add(2 * time.Second))
		for range 32 {
			if _, e := c.Write(make([]byte, 1<<20)); e != nil {
				return textOf(e)
			}
		}
		return "ok"
	})
	probe("options", func() any {
		c := dial("echo")
		return []any{
			textOf(c.SetNoDelay(false)),
			textOf(c.SetKeepAlive(true)),
			textOf(c.SetKeepAlivePeriod(time.Second)),
			textOf(c.SetReadBuffer(4096)),
			textOf(c.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true})),
		}
	})
	probe("file-of-conn", func() any { return errorOf(dial("echo").File()) })
	probe("buffers", func() any {
		c := dial("half")
		(&net.Buffers{b, b}).WriteTo(c)
		io.Copy(c, rw("p"))
		c.CloseWrite()
		return string(must(io.ReadAll(c)))
	})
	probe("canceled-dial", func() any {
		ctx, c := context.WithCancel(context.Background())
		c()
		_, e := new(net.Dialer).DialContext(ctx, "tcp", *peerAddr)
		return errors.Is(e, context.Canceled)
	})
	probe("local-addr", func() any {
		c := must((&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 3)}}).Dial("tcp", *peerAddr))
		defer c.Close()
		return c.LocalAddr().(*net.TCPAddr).IP
	})
	probe("address-is-unique", func() any {
		first := dial("deaf")
		defer first.Close()
		for range 510 {
			c := must(net.Dial("tcp", "127.0.0.1"+port))
			same := c.LocalAddr().String() == first.LocalAddr().String()
			keep.(*net.TCPListener).SetDeadline(time.Time{})
			must(keep.Accept()).Close()
			if c.Close(); same {
				return false
			}
		}
		return true
	})
	probe("resolve", func() any {
		return []any{
			must(net.ResolveTCPAddr("tcp4", "localhost:1")),
			errorOf(net.LookupPort("tcp", "http")),
		}
	})
	datagrams()
	probe("unix-socket-file", func() any {
		l := must(net.Listen("unix", "sock"))
		defer l.Close()
		return []any{
			errorOf(net.Dial("unix", "sock")),
			textOf(os.Chmod("sock", 0o600)),
			errorOf(os.Stat("sock")),
		}
	})
	probe("peer-is-killed", func() any {
		s, e := io.ReadAll(bufio.NewReader(dial("exit")))
		return []any{string(s), textOf(e)}
	})
}
