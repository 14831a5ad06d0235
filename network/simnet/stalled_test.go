package simnet_test

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/network/simnet"
)

func TestConnectionIsStalledUntilItsRetransmission(t *testing.T) {
	x := connected(t, 1, simnet.Options{RetransmitTimeout: time.Minute})
	all := func(_, _ string) bool { return true }
	x.n.Cut("a", "b")
	if x.n.Stalled(all) {
		t.Error("an idle connection is stalled")
	}
	x.a.send("1")
	x.run(2 * time.Second)
	x.n.Heal("a", "b")
	x.run(100 * time.Millisecond)
	if !x.n.Stalled(all) || x.n.Stalled(func(from, _ string) bool { return from != "a" }) {
		t.Error("the connection from a is not the one that is stalled")
	}
	x.run(4 * time.Second)
	if x.wantGot(x.b, "1"); x.n.Stalled(all) {
		t.Error("still stalled after the delivery")
	}
}
