package lines

import (
	"bytes"
	"math"
	"time"
)

// stamp is a moment as a line has it, and where it stands there.
type stamp struct {
	at         time.Time
	grain      time.Duration
	begin, end int
	ahead      time.Duration // of UTC, as it stands there; 0 if it does not say it
}

// nextStamp finds the first time of day in s, from a place on, that has a date in front.
func nextStamp(s []byte, from int) (stamp, bool) {
	for i := from; ; i++ {
		n := bytes.IndexByte(s[i:], ':')
		if n < 0 {
			return stamp{}, false
		}
		if i += n; i >= from+2 && clockAt(s, i-2) {
			if at, ok := stampAt(s, i-2); ok && at.begin >= from {
				return at, true
			}
		}
	}
}

// nextClock finds the first time of day in s, with or without a date: then it is that of the first
// day of year 0.
func nextClock(s []byte) (stamp, bool) {
	for i := range s {
		if clockAt(s, i) {
			return timeOf(0, 1, 1, s, i), true
		}
	}
	return stamp{}, false
}

// clockAt reports whether s has a time of day at i.
func clockAt(s []byte, i int) bool {
	return i >= 0 && i+8 <= len(s) && s[i+2] == ':' && s[i+5] == ':' &&
		digits(s[i:i+2]) && digits(s[i+3:i+5]) && digits(s[i+6:i+8]) &&
		string(s[i:i+2]) < "24" && s[i+3] < '6' && s[i+6] < '6'
}

// stampAt reads the date in front of the time of day at i, and what follows that.
func stampAt(s []byte, i int) (stamp, bool) {
	year, month, day, begin := dateBefore(s, i)
	if month == 0 || month > 12 || day == 0 || day > 31 {
		return stamp{}, false
	}
	at := timeOf(year, month, day, s, i)
	at.begin = begin
	return at, true
}

// timeOf returns the time of day at i, with its zone, on a day.
func timeOf(year, month, day int, s []byte, i int) stamp {
	hour, minute, second := short(s[i:i+2]), short(s[i+3:i+5]), short(s[i+6:i+8])
	nanos, grain, end := fraction(s, i+8)
	offset, end := zone(s, end)
	at := time.Date(year, time.Month(month), day, hour, minute, second, nanos, time.UTC)
	return stamp{at.Add(-offset), grain, i, end, offset}
}

// dateBefore reads a date that ends right before i; month is 0 if there is none that has one
// meaning only. 03/04/2021 has two.
func dateBefore(s []byte, i int) (year, month, day, begin int) {
	if i--; i < 4 || s[i] != ' ' && s[i] != 'T' && s[i] != '\t' {
		return 0, 0, 0, 0
	}
	if d := i - len("2006-01-02"); d >= 0 && s[d+4] == s[d+7] && (s[d+4] == '-' || s[d+4] == '/') &&
		digits(s[d:d+4]) && digits(s[d+5:d+7]) && digits(s[d+8:i]) {
		return short(s[d : d+4]), short(s[d+5 : d+7]), short(s[d+8 : i]), d
	}
	if d := i - len("I0102"); d >= 0 && digits(s[d+1:i]) && s[d] >= 'A' && s[d] <= 'Z' {
		return 0, short(s[d+1 : d+3]), short(s[d+3 : i]), d // klog
	}
	return namedDate(s, i)
}

// namedDate reads a date that ends right before i and has its month by name: Feb  3, or as people
// and Kibana write it, 3 Feb 2021, February 3rd 2021, Feb 3, 2021 @.
func namedDate(s []byte, i int) (year, month, day, begin int) {
	for begin = i; month == 0 || day == 0; {
		end := len(bytes.TrimRight(s[:begin], " ,@"))
		for begin = end; begin > 0 && (isDigit(s[begin-1]) || isLetter(s[begin-1])); {
			begin--
		}
		word, n := s[begin:end], 0
		for n < len(word) && isDigit(word[n]) {
			n++
		}
		switch {
		case month == 0 && len(word)-n >= 3: // behind the digits of another line, if there are some
			begin += n
			month = monthNamed(word[n : n+3])
		case year == 0 && n == 4:
			year = short(word[:n])
		case day == 0 && (n == 1 || n == 2):
			day = short(word[:n])
		default:
			return 0, 0, 0, 0
		}
	}
	return year, month, day, begin
}

func monthNamed(s []byte) int {
	const names = "JanFebMarAprMayJunJulAugSepOctNovDec"
	for m := range 12 {
		if names[3*m:3*m+3] == string(s) {
			return m + 1
		}
	}
	return 0
}

func fraction(s []byte, i int) (nanos int, grain time.Duration, end int) {
	grain = time.Second
	if i+1 >= len(s) || s[i] != '.' && s[i] != ',' || !digits(s[i+1:i+2]) {
		return 0, grain, i
	}
	for i++; i < len(s) && isDigit(s[i]); i++ {
		if grain > 1 {
			grain /= 10
			nanos += int(s[i]-'0') * int(grain)
		}
	}
	return nanos, grain, i
}

// zone reads how far local time is ahead of UTC. A name such as CET does not tell everywhere.
func zone(s []byte, i int) (time.Duration, int) {
	if i < len(s) && s[i] == 'Z' {
		return 0, i + 1
	}
	at := i
	if at < len(s) && s[at] == ' ' {
		at++
	}
	if at+5 > len(s) || s[at] != '+' && s[at] != '-' || !digits(s[at+1:at+3]) {
		return 0, i
	}
	minutes := at + 3
	if s[minutes] == ':' {
		minutes++
	}
	if minutes+2 > len(s) || !digits(s[minutes:minutes+2]) {
		return 0, i
	}
	offset := time.Duration(number(s[at+1:at+3]))*time.Hour +
		time.Duration(number(s[minutes:minutes+2]))*time.Minute
	if s[at] == '-' {
		offset = -offset
	}
	return offset, minutes + 2
}

// epoch reads how long ago 1970 was, as loggers have it: "ts":1609459200.123, and journald, in
// microseconds.
func epoch(s []byte) (stamp, bool) {
	for _, key := range []string{`"ts":`, `"__REALTIME_TIMESTAMP":"`} {
		before, _, found := bytes.Cut(s, []byte(key))
		if !found {
			continue
		}
		begin := len(before) + len(key)
		end := begin
		for end < len(s) && isDigit(s[end]) {
			end++
		}
		switch n := number(s[begin:end]); end - begin {
		case len("1609459200"):
			nanos, grain, after := fraction(s, end)
			return stamp{time.Unix(n, int64(nanos)).UTC(), grain, begin, after, 0}, true
		case len("1609459200123456"):
			return stamp{time.UnixMicro(n).UTC(), time.Microsecond, begin, end, 0}, true
		}
	}
	return stamp{}, false
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

func digits(s []byte) bool {
	for _, c := range s {
		if !isDigit(c) {
			return false
		}
	}
	return len(s) > 0
}

// number reads digits; what does not fit into 63 bits is 0.
func number(s []byte) int64 {
	var n int64
	for _, c := range s {
		if n > (math.MaxInt64-9)/10 {
			return 0
		}
		n = 10*n + int64(c-'0')
	}
	return n
}

// short reads digits of a date or of a time of day.
func short(s []byte) int { return int(number(s)) }
