package toml

import (
	"math"
	"strconv"
	"strings"
)

// BytesOf returns the number of bytes in n, and reports whether it is valid and positive.
func BytesOf(n *Node) (uint64, bool) {
	v, ok := n.Value.(int64)
	if s, isString := n.Value.(string); isString {
		v, ok = parseBytes(s)
	}
	return uint64(v), ok && v >= 1
}

func parseBytes(s string) (int64, bool) {
	for _, unit := range []struct {
		name  string
		bytes int64
	}{{"KB", 1000}, {"MB", 1000_000}, {"GB", 1000_000_000}, {"B", 1}} {
		if digits, ok := strings.CutSuffix(s, unit.name); ok {
			v, err := strconv.ParseInt(digits, 10, 64)
			return v * unit.bytes, err == nil && v <= math.MaxInt64/unit.bytes
		}
	}
	return 0, false
}
