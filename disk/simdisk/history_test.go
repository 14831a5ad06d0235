package simdisk

import (
	"testing"

	"github.com/lockstep/lockstep/scheduler/virtual"
)

func TestHistoryFollowsWritesRenamesAndRemovals(t *testing.T) {
	d := New(virtual.New(1).Node(1), 1, Options{})
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(d.Put("a/x", []byte("12")))
	if d.History() != nil {
		t.Error("the disk has a history without KeepHistory")
	}
	d.KeepHistory()
	x := d.file("a/x")
	d.put(x, [][]byte{[]byte("34")}, 2, 2)
	must(d.rename("a", "b"))
	must(d.truncate(x, 1))
	d.put(x, [][]byte{[]byte("5")}, 1, 1)
	must(d.remove("b"))
	d.put(x, [][]byte{[]byte("6")}, 2, 1)
	history := d.History()
	for name, want := range map[string]string{
		"a/": "[]-", "a/x": "[12][1234]-", "b/": "[]-", "b/x": "[1234][1][15]-",
	} {
		got := ""
		for _, v := range history[name] {
			if v.Content == nil {
				got += "-"
			} else {
				got += "[" + string(v.Content) + "]"
			}
		}
		if got != want {
			t.Errorf("%s has the versions %s, want %s", name, got, want)
		}
	}
}
