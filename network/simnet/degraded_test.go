package simnet_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/network/simnet"
)

func TestALargeFrameHoldsUpOnlyItsConnection(t *testing.T) {
	x := connected(t, 1, simnet.Options{})
	x.n.DropLargeFrames("a", "b", 4)
	for _, text := range []string{"fits", "large", "3"} {
		x.a.send(text)
	}
	x.b.send("large too")
	x.run(time.Second)
	if err := x.dial(); err != nil {
		t.Fatal(err)
	}
	x.a.send("new")
	x.run(time.Second)
	x.wantGot(x.b, "fits", "new")
	x.wantGot(x.a, "large too")
	x.n.DropLargeFrames("a", "b", 0)
	x.run(time.Minute)
	x.wantGot(x.b, "fits", "new", "large", "3")
	x.wantClosed(x.a, nil)
}

func TestAConnectionGivesUpOnAFrameThatNeverArrives(t *testing.T) {
	for _, degrade := range []func(*simnet.Net){
		func(n *simnet.Net) { n.DropLargeFrames("a", "b", 4) },
		func(n *simnet.Net) { n.SetLoss("a", "b", 100) },
	} {
		x := connected(t, 1, simnet.Options{})
		degrade(x.n)
		x.a.send("large")
		x.run(13 * time.Second)
		x.wantClosed(x.a, network.ErrReset)
		x.n.HealAll()
		x.run(time.Minute)
		x.wantGot(x.b)
		if err := x.dial(); err != nil {
			t.Fatal(err)
		}
		x.a.send("healed")
		x.run(time.Second)
		x.wantGot(x.b, "healed")
	}
}

// delaysWithLoss counts 1,000 frames by their delay on a link that loses a tenth of its packets.
func delaysWithLoss(t *testing.T, size int) map[time.Duration]int {
	x := connected(t, 1, simnet.Options{RetransmitTimeout: time.Minute})
	x.n.SetLoss("a", "b", 10)
	delays := map[time.Duration]int{}
	for i := range 1000 {
		sent := x.w.Now()
		x.a.send(strings.Repeat("x", size))
		x.run(time.Minute)
		delays[x.b.at[i].Sub(sent).Truncate(10*time.Millisecond)]++
	}
	return delays
}

func TestLostPacketsAreRepeatedAfterPausesThatDouble(t *testing.T) {
	const ms = time.Millisecond
	small, large := delaysWithLoss(t, 100), delaysWithLoss(t, 10*1460)
	for _, c := range []struct{ got, least, most int }{
		{small[0], 870, 930}, {small[200*ms], 60, 120}, {small[600*ms], 2, 20},
		{large[0], 300, 400}, {large[600*ms], 55, 120}, {large[1400*ms], 2, 20},
		{large[400*ms], 0, 0},
	} {
		if c.got < c.least || c.got > c.most {
			t.Errorf("%+v; small frames: %v, large frames: %v", c, small, large)
		}
	}
}

func TestALossyLinkKeepsTheOrder(t *testing.T) {
	x := connected(t, 1, simnet.Options{})
	x.n.SetLoss("a", "b", 30)
	letters := strings.Split("abcdefghijklmnopqrstuvwxyz", "")
	for _, letter := range letters {
		x.a.send(letter)
	}
	x.run(time.Minute)
	x.wantGot(x.b, letters...)
	if x.n.Affected("a", "b").Lost == 0 {
		t.Error("no packet was lost")
	}
}

func TestADialLosesPacketsInBothDirections(t *testing.T) {
	for _, way := range [][2]string{{"a", "b"}, {"b", "a"}} {
		x := newWorld(t, 1, simnet.Options{})
		x.listen()
		x.n.SetLoss(way[0], way[1], 100)
		x.w.After(2*time.Second, x.n.HealAll)
		if err := x.dial(); err != nil || x.w.Now().Sub(0).Truncate(time.Second) != 3*time.Second {
			t.Errorf("%v: %v at %v, want a connection at the third attempt", way, err, x.w.Now())
		}
	}
}
