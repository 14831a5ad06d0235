package judge

import "testing"

func TestEachCheckerIsInOneFamily(t *testing.T) {
	var families [numCheckers]int
	for _, f := range Families() {
		for _, id := range f.Checkers {
			families[id]++
		}
	}
	for id, n := range families {
		if n != 1 {
			t.Errorf("checker %s is in %d families; see families.go", ID(id), n)
		}
	}
}
