package text

import "testing"

func TestReportLayout(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{Paragraph(7, "aaa bbb ccc"), "aaa bbb\nccc\n"},
		{Comment(9, "aaa bbb ccc"), "# aaa bbb\n# ccc\n"},
		{Comment(8, "aaa bbb\n[table]"), "# aaa\n# bbb\n# [table]\n"},
		{Entry(20, "label", "aaa bbb ccc"), "  label      aaa bbb\n             ccc\n"},
		{Table("lr", [][]string{{"a", "1"}, {"bb", "22"}}), "a    1\nbb  22\n"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}

func TestFitWidth(t *testing.T) {
	for _, test := range []struct{ columns, want int }{{0, Width}, {60, 60}, {Width + 1, Width}} {
		if got := FitWidth(test.columns); got != test.want {
			t.Errorf("FitWidth(%d) = %d, want %d", test.columns, got, test.want)
		}
	}
}
