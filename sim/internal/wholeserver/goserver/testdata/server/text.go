package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
)

// serveText serves the commands SET, GET, DEL, RPUSH, and LRANGE, in RESP or as plain lines.
func serveText(address string) {
	l, err := net.Listen("tcp", address)
	must(err)
	for {
		c, err := l.Accept()
		must(err)
		go func() {
			defer c.Close()
			words, isRESP := readCommand(bufio.NewScanner(c))
			if *bug == "text-index" {
				indexBadly(words)
			}
			resp, plain := execute(words)
			if isRESP {
				io.WriteString(c, resp+"\r\n")
			} else {
				io.WriteString(c, plain+"\n> ")
			}
		}()
	}
}

func readCommand(in *bufio.Scanner) (words []string, isRESP bool) {
	in.Scan()
	var count int
	if _, err := fmt.Sscanf(in.Text(), "*%d", &count); err != nil {
		return strings.Fields(in.Text()), false
	}
	for range count {
		in.Scan()
		size := in.Text()
		if in.Scan(); size != fmt.Sprint("$", len(in.Text())) {
			return nil, true
		}
		words = append(words, in.Text())
	}
	return words, true
}

// execute returns the response to a command in both protocols.
func execute(words []string) (resp, plain string) {
	state.Lock()
	defer state.Unlock()
	switch {
	case len(words) < 2:
		return "-ERR syntax", "syntax error"
	case *follow != "" && (words[0] != "GET" || *bug != "stale-read"):
		return "-MOVED 0 n1", "ask the primary"
	case words[0] == "SET":
		commit(words[1] + "=" + words[2])
		return "+OK", "done"
	case words[0] == "DEL":
		commit(words[1] + "=")
		return ":1", "done"
	case words[0] == "RPUSH":
		return fmt.Sprint(":", extend(words[1], words[2])), "done"
	case words[0] == "LRANGE":
		resp = fmt.Sprint("*", len(listOf(words[1])))
		for _, value := range listOf(words[1]) {
			resp += fmt.Sprintf("\r\n$%d\r\n%s", len(value), value)
		}
		return resp, "values " + state.values[words[1]]
	}
	if value := state.values[words[1]]; value != "" {
		return fmt.Sprintf("$%d\r\n%s", len(value), value), "value " + value
	}
	return "$-1", "no such key"
}
