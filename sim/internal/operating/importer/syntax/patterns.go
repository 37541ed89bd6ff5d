package syntax

import (
	"regexp"
	"strings"
)

var unitKey = regexp.MustCompile(
	`^\s*(?:(Environment|EnvironmentFile)\s*=\s*|ExecStart\s*=\s*[-@+!:]*)`)

// parseUnit returns the equivalent shell commands of a systemd unit: "export" for Environment, "."
// for EnvironmentFile, and the command of each ExecStart.
func parseUnit(src string) ([]Command, *Error) {
	var script strings.Builder
	continued := false
	keep := false
	for line := range strings.Lines(src) {
		line = strings.TrimRight(line, " \t\n")
		if start := strings.TrimSpace(line); start != "" && (start[0] == '#' || start[0] == ';') {
			if continued {
				script.WriteString(`\`)
			}
			script.WriteString("\n")
			continue
		}

		if !continued {
			m := unitKey.FindStringSubmatch(line)
			keep = m != nil
			if keep {
				verb := map[string]string{"Environment": "export", "EnvironmentFile": "."}[m[1]]
				line = verb + " " + line[len(m[0]):]
			}
		}

		continued = strings.HasSuffix(line, `\`)
		if keep {
			script.WriteString(line)
		}
		script.WriteString("\n")
	}
	return SplitCommands(script.String())
}

var natsKey = regexp.MustCompile(
	`(?m)^[^#\n]*?\b(jetstream|routes|include)\b[ \t:=]*["']?([\w./-]*)`)

// matchNATS finds the few keys of a NATS configuration that matter, since its timers are fixed.
func matchNATS(root *Node, src string) {
	lines := lineCounter{src: src}
	for _, m := range natsKey.FindAllStringSubmatchIndex(src, -1) {
		n := &Node{Kind: Map, Key: src[m[2]:m[3]], Value: src[m[4]:m[5]], Line: lines.at(m[2])}
		if n.Key == "routes" {
			n.Key = "cluster.routes"
		}
		root.add(n)
	}
}

var (
	mongoKey = regexp.MustCompile(`(?m)^\s*members\s*:|\b(NumberInt|NumberLong|ObjectId|Long)\(`)
	mongoUse = regexp.MustCompile(`\brs\.(initiate|reconfig)\b|replSetInitiate`)
	members  = regexp.MustCompile(`\bmembers\\?["']?\s*:\s*\[`)
	jsToken  = regexp.MustCompile(`"[^"\n]*"|'[^'\n]*'|(?m:(^|\s)(//|#).*)|/\*(?s:.*?)\*/|` +
		`\w+\([^()\n]*\)|\\?\n[ \t]*|:|\t`)
	typedNumber = regexp.MustCompile(`^(?:Double|Int32|Long|NumberInt|NumberLong)` +
		`\(["']?([\d.]+)["']?\)$`)
	commentLine = regexp.MustCompile(`(?m)^[ \t]*(#|//).*`)
)

// ConfiguresReplicaSet reports whether a script initiates or reconfigures a replica set of MongoDB.
func ConfiguresReplicaSet(src string) bool {
	return mongoUse.MatchString(commentLine.ReplaceAllString(src, ""))
}

// ReplicaSets returns the MongoDB replica set configurations in src, the text of f: the JavaScript
// object literals that have a members array. Scripts and manifests embed them in many ways.
func (f *File) ReplicaSets(src string) (sets []*Node) {
	if f.Format != Mongo && !mongoUse.MatchString(src) {
		return nil
	}
	src = commentLine.ReplaceAllString(src, "")
	lines := lineCounter{src: src}
	keys := members.FindAllStringIndex(src, -1)
	var open []int
	depth := 0 // of the object that contains the current members key
	for i := range len(src) {
		if len(keys) > 0 && keys[0][0] == i {
			keys = keys[1:]
			if depth == 0 {
				depth = len(open)
			}
		}
		if src[i] == '{' {
			open = append(open, i)
		} else if src[i] == '}' && len(open) > 0 {
			if start := open[len(open)-1]; len(open) == depth {
				sets = append(sets, parseObject(src[start:i+1], lines.at(start))...)
				depth = 0
				open = open[:1] // enclosing objects are not parsed again
			}
			open = open[:len(open)-1]
		}
	}
	return sets
}

// parseObject parses a JavaScript object literal that starts on the given line by rewriting it as
// YAML. It returns nil if that fails.
func parseObject(src string, line int) []*Node {
	src = jsToken.ReplaceAllStringFunc(strings.ReplaceAll(src, `\"`, `"`), func(s string) string {
		switch {
		case s[0] == '"' || s[0] == '\'':
			return s
		case s == ":":
			return ": "
		case typedNumber.MatchString(s):
			return typedNumber.FindStringSubmatch(s)[1]
		case strings.HasSuffix(s, ")") && !strings.ContainsAny(s[:1], " \t\n/#"):
			return Placeholder[2:5]
		}
		return strings.Repeat("\n", strings.Count(s, "\n")) + " "
	})
	documents, _ := parseYAML(src)

	var shift func(n *Node)
	shift = func(n *Node) {
		n.Line += line - 1
		for _, child := range n.Children {
			shift(child)
		}
	}
	for _, root := range documents {
		shift(root)
	}
	return documents
}

var zoneReplicas = regexp.MustCompile(`(?i)\bconfigure\s+zone\s+using\b[^;]*?` +
	`\b(num_replicas)\s*=\s*(\d+)`)

// ZoneConfigs returns the replication factors that the CockroachDB SQL statements in src set, as a
// document, or nil if there are none.
func ZoneConfigs(src string) *Node {
	root := &Node{Kind: Map, Line: 1}
	lines := lineCounter{src: src}
	for _, m := range zoneReplicas.FindAllStringSubmatchIndex(src, -1) {
		value := src[m[4]:m[5]]
		root.add(&Node{Kind: Scalar, Key: "num_replicas", Value: value, Line: lines.at(m[2])})
	}
	if root.Children == nil {
		return nil
	}
	return root
}
