package toml

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"
)

func TestPlaces(t *testing.T) {
	data := "# c\r\n a . \"b c\" = [ 1, # one\n\t[true, {x = -1, y.'z' = \"é\", w = []}],]\n" +
		"[[ t . u ]]\nv = 1e0\n[t.u.w]\n[[t.u]]\n"
	root, err := parseDocument(&source{}, []byte(data))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	var list func(n *Node)
	list = func(n *Node) {
		if n != root {
			got = append(got, n.At.String()+" "+n.ValueAt.String()+" "+n.Label())
		}
		for _, c := range n.Children {
			list(c)
		}
	}
	list(root)
	want := []string{
		"2:2 2:2 a", "2:6 2:14 a.b c", "2:16 2:16 a.b c[0]", "3:2 3:2 a.b c[1]",
		"3:3 3:3 a.b c[1][0]", "3:9 3:9 a.b c[1][1]", "3:10 3:14 a.b c[1][1].x",
		"3:18 3:18 a.b c[1][1].y", "3:20 3:26 a.b c[1][1].y.z", "3:32 3:36 a.b c[1][1].w",
		"4:4 4:4 t", "4:8 4:8 t.u", "4:8 4:8 t.u[0]", "5:1 5:5 v", "6:6 6:6 t.u[0].w",
		"7:5 7:5 t.u[1]",
	}
	if text := strings.Join(want, "\n"); strings.Join(got, "\n") != text {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), text)
	}
}

// expectPlaces checks that the key and value of each node appear in data at their recorded
// positions.
func expectPlaces(t *testing.T, data []byte, n *Node) {
	lines := bytes.SplitAfter(data, []byte("\n"))
	from := func(p Position) string {
		return string(bytes.Join(lines[p.line-1:], nil)[p.column-1:])
	}
	if n.Parent != nil && n.Parent.Shape == Table {
		if c := from(n.At)[0]; c != '"' && c != '\'' && !strings.HasPrefix(from(n.At), n.Key) {
			t.Errorf("no key %q at %v", n.Key, n.At)
		}
	}
	if n.Text != "" {
		begin := n.Text[:1]
		end := n.Text[len(n.Text)-1:]
		_, quoted := n.Value.(string)
		switch {
		case !strings.HasPrefix(from(n.ValueAt), n.Text),
			n.Shape == Array && begin+end != "[]",
			n.Shape == Table && begin+end != "{}",
			quoted && (begin != end || !strings.Contains("'\"", begin)),
			n.Shape == Scalar && n.Value == nil:
			t.Errorf("%s is not %q at %v", n.Label(), n.Text, n.ValueAt)
		}
	}
	for _, c := range n.Children {
		expectPlaces(t, data, c)
	}
}

// FuzzDocument checks that parseDocument accepts the same inputs as go-toml, with the same values
// and with correct positions.
func FuzzDocument(f *testing.F) {
	for _, data := range []string{
		"a=[[1,[#c\n2]],{b=1,c.d=2},]", "a.b=[{}]\n[[c.d]]\n[c.d.e]\n[[c.d.e.f]]", "a={\n# c\nb=1,\n}",
		"'' = 1", "[[a]]\n[[a.b]]\n[[a]]\n[a.b]", "a = '''\n\n'''\nb=2000-01-01", "a=0x_f\nb=1_0.5e-1_0",
		"[a]\n[a.b]\n[a]", "a.b=1\na.c=2\n[a.d]\n[a]", "[a.b]\n[a]\nb.c=1", "[a.b]\n[[a]]", "a=[{}]\n[[a]]",
		"a={}\na.b=1", "a=1\n[a]", "[[a]]\n[a]", "a=[1]\n[a.b]",
		"[a]\nb.c=1\n[a.b.d]\n[a.b]", "a=\"\\u00e9\\t\"", "[a]\nb={c.d=1,c.e=2}",
	} {
		f.Add([]byte(data))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var want map[string]any
		root, err := parseDocument(&source{}, data)
		data = bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n")) // see TestCRLFIsReadAsLF
		libErr := toml.Unmarshal(data, &want)
		if (err == nil) != (libErr == nil) && !invalidDate.MatchString(fmt.Sprint(libErr)) {
			t.Fatalf("%v; the library says %v", err, libErr)
		}
		if err != nil {
			return
		}
		expectPlaces(t, data, root)
		if libErr == nil {
			expectValue(t, root, want)
		}
	})
}

// invalidDate matches go-toml's errors for invalid dates and times, which this package does not
// validate.
var invalidDate = regexp.MustCompile(`date|time|hour|minute|second|colon|digit|fraction| : `)

// expectValue compares n with the value that go-toml decoded, ignoring dates.
func expectValue(t *testing.T, n *Node, want any) {
	_, isDate := n.Value.(date)
	children, _ := want.(map[string]any)
	elements, _ := want.([]any)
	switch {
	case n.Shape == Scalar && (isDate || fmt.Sprint(n.Value) == fmt.Sprint(want)):
	case n.Shape == Table && len(children) == len(n.Children):
		for _, c := range n.Children {
			expectValue(t, c, children[c.Key])
		}
	case n.Shape == Array && len(elements) == len(n.Children):
		for i, c := range n.Children {
			expectValue(t, c, elements[i])
		}
	default:
		t.Errorf("%s is %v, want %v", n.Label(), n.jsonValue(), want)
	}
}

// TestManyKeys checks lookup and replacement in a table that is large enough to be indexed.
func TestManyKeys(t *testing.T) {
	var text strings.Builder
	for i := range 100 {
		fmt.Fprintf(&text, "k%d = %d\n", i, i)
	}
	root, err := parseDocument(&source{}, []byte(text.String()))
	if err != nil {
		t.Fatal(err)
	}
	for i := range 100 {
		if n := root.Child(fmt.Sprintf("k%d", i)); n == nil || n.Value != int64(i) {
			t.Errorf("k%d is %v", i, n)
		}
	}
	if n := root.Child("k100"); n != nil {
		t.Errorf("k100 is %v", n)
	}
	put := &Node{Shape: Scalar, Value: "new"}
	if !root.put(Position{}, pathStep{Key: "k50"}, put) || root.Child("k50") != put || len(root.Children) != 100 {
		t.Error("k50 is not put in the place of what was there")
	}
}

func TestCRLFIsReadAsLF(t *testing.T) {
	for literal, want := range map[string]string{
		"\"\"\"\r\na\r\nb\"\"\"": "a\nb",
		"'''a\r\nb'''":           "a\nb",
		"\"\"\"a\\r\r\nb\"\"\"":  "a\r\nb",
		`"a\r\nb"`:               "a\r\nb",
	} {
		root, err := parseDocument(&source{}, []byte("x = "+literal+"\r\n"))
		if err != nil || root.Child("x").Value != want {
			t.Errorf("%q: got %+v and %v, want %q", literal, root.Child("x"), err, want)
		}
	}
}
