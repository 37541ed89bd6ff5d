package main

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"time"
)

// A backup sends the number of records that it has. If that is 0 and the primary has some, the
// primary sends its own number, a snapshot with one record per line, and the end of the stream.
// Otherwise it sends 0 and then each further record with its length.

func serveBackups() {
	l, err := net.Listen("tcp", ":7000")
	must(err)
	for {
		c, err := l.Accept()
		must(err)
		go serveBackup(c)
	}
}

func recordsFrom(next int) []string {
	state.Lock()
	defer state.Unlock()
	return state.records[min(next, len(state.records)):]
}

func writeNumber(w io.Writer, n int) error { return binary.Write(w, binary.BigEndian, uint32(n)) }

func readNumber(r io.Reader) (int, error) {
	var n uint32
	err := binary.Read(r, binary.BigEndian, &n)
	return int(n), err
}

func serveBackup(c net.Conn) {
	defer c.Close()
	next, err := readNumber(c)
	if err != nil {
		return
	}
	if records := recordsFrom(0); next == 0 && len(records) > 0 {
		sendSnapshot(c, records)
		return
	}
	for err = writeNumber(c, 0); err == nil; time.Sleep(200 * time.Millisecond) {
		for _, record := range recordsFrom(next) {
			record = frame(record)
			writeNumber(c, len(record))
			_, err = io.WriteString(c, record)
			next++
		}
	}
}

// sendSnapshot sends records in several parts, as if they were large.
func sendSnapshot(c net.Conn, records []string) {
	writeNumber(c, len(records))
	for i, record := range records {
		if i%(1+len(records)/10) == 0 {
			time.Sleep(20 * time.Millisecond)
		}
		fmt.Fprintln(c, record)
	}
}

func followPrimary() {
	for next := 0; ; {
		c, err := net.Dial("tcp", *follow)
		if err != nil {
			time.Sleep(500 * time.Millisecond)
			continue
		}
		writeNumber(c, next)
		size, err := readNumber(c)
		switch {
		case err != nil:
		case size > 0:
			next = receiveSnapshot(c, size)
		default:
			next += receiveRecords(c)
			if *bug == "stuck-backup" {
				return
			} else if *bug == "select-send" {
				offer()
			}
		}
		c.Close()
		time.Sleep(50 * time.Millisecond)
	}
}

// receiveSnapshot installs a snapshot of size records. It returns size, or 0 if it has failed.
func receiveSnapshot(c net.Conn, size int) int {
	data, err := io.ReadAll(c)
	records := strings.Fields(string(data))
	isWhole := strings.Count(string(data), "\n") == size
	if err != nil || !isWhole && *bug != "snapshot-eof" {
		return 0
	}
	state.Lock()
	defer state.Unlock()
	for _, record := range restore(records) {
		apply(record)
	}
	return size
}

// receiveRecords applies records until the connection fails, and returns their number.
func receiveRecords(c net.Conn) (count int) {
	const recordMax = 8 << 20
	for ; ; count++ {
		size, err := readNumber(c)
		if err != nil || size > recordMax {
			return count
		}
		record := make([]byte, size)
		if *bug == "short-read" {
			_, err = c.Read(record)
		} else {
			_, err = io.ReadFull(c, record)
		}
		if err != nil {
			return count
		}
		state.Lock()
		apply(unframe(string(record)))
		state.Unlock()
	}
}
