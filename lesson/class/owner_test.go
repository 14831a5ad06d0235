package class

import "testing"

func TestWholeWordsOfANameWinOverALongerNamesBeginning(t *testing.T) {
	c := Class{Students: []Student{{Name: "Ann Lee"}, {Name: "Ann Leeson"}}}
	for file, want := range map[string]int{"Ann Leeson.py": 1, "lee_ann.py": 0, "annleeson.py": -1} {
		if got := c.named(file); got != want {
			t.Errorf("%s is of student %d, want %d", file, got, want)
		}
	}
}
