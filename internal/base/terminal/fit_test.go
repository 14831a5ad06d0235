package terminal

import (
	"strings"
	"testing"
)

func TestFitWrapsOnlyTheLastColumn(t *testing.T) {
	const long = "warning  the clock is not synchronized\n"
	for _, c := range []struct {
		text    string
		columns int
		want    string
	}{
		{long, 0, long},
		{long, 38, long},
		{long, 30, "warning  the clock is not\n         synchronized\n"},
		{"- one two three four five six", 24, "- one two three four\n  five six"},
		{"/a/path/that/is/too/long is\n", 20, "/a/path/that/is/too/long\nis\n"},
		{"a  b                          last\n", 30, "a  b\n          last\n"},
		{"        a-word-of-26-characters...", 30, "    a-word-of-26-characters..."},
	} {
		if got := Fit(c.text, c.columns); got != c.want {
			t.Errorf("%q in %d columns is %q, not %q", c.text, c.columns, got, c.want)
		}
	}
}

func TestHelpRefillsProseAndKeepsLists(t *testing.T) {
	t.Setenv("COLUMNS", "24")
	var b strings.Builder
	Help(&b, "One two three four five six\nseven.\n\n  a  first\n  b  second\n", nil)
	want := "One two three four five\nsix seven.\n\n  a  first\n  b  second\n"
	if b.String() != want {
		t.Errorf("%q, not %q", b.String(), want)
	}
}
