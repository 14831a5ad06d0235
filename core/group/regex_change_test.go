package group

import "testing"

// The topics of the group stay the same, so only the resolution can raise the group epoch.
func TestPartitionsMoveOnWhenANewRegexMatchesNothing(t *testing.T) {
	w := newWorld(t)
	w.setTopic("t", 2)
	a, b := w.native("a"), w.native("b", "t")
	a.regex = "t"
	a.join()
	b.join()
	w.settle(a, b)
	if len(a.has) != 1 {
		t.Fatalf("a reads %s", a.reads())
	}
	a.regex = "absent"
	w.fails("a", a.beat(true), nil)
	a.take()
	w.settle(a, b)
	w.expectReads(map[*native]string{a: "", b: "t-0 t-1"})
}
