package simnet_test

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/network/simnet"
)

// far has links without jitter: 1 ms, plus 30 ms from a to b and 10 ms back.
var far = simnet.Options{
	MinDelay: time.Millisecond, MaxDelay: time.Millisecond,
	Distance: func(from, _ string) time.Duration {
		return map[string]time.Duration{"a": 30 * time.Millisecond, "b": 10 * time.Millisecond}[from]
	},
}

// oneWay is how many whole milliseconds a frame takes from a to b.
func (x *world) oneWay() int64 {
	sent := x.w.Now()
	x.a.send("x")
	x.run(time.Second)
	return x.b.at[len(x.b.at)-1].Sub(sent).Milliseconds()
}

func TestDialTakesTheDistanceOfBothDirections(t *testing.T) {
	x := newWorld(t, 1, far)
	x.listen()
	began := x.w.Now()
	if err := x.dial(); err != nil || x.w.Now().Sub(began).Milliseconds() != 42 {
		t.Errorf("the dial took %s, want 42ms: %v", x.w.Now().Sub(began), err)
	}
}

func TestDistanceAddsToADelayAndOutlastsIt(t *testing.T) {
	x := connected(t, 1, far)
	if ms := x.oneWay(); ms != 31 || x.n.Affected("a", "b").Slowed != 0 {
		t.Errorf("without a fault: %d ms, %+v", ms, x.n.Affected("a", "b"))
	}
	x.n.SetDelay("a", "b", 5*time.Millisecond, 5*time.Millisecond)
	if ms := x.oneWay(); ms != 35 {
		t.Errorf("with a delay: %d ms, want 35", ms)
	}
	x.n.HealAll()
	if ms := x.oneWay(); ms != 31 {
		t.Errorf("after the heal: %d ms, want 31", ms)
	}
}

func TestFrameOnALongLinkIsNotStalled(t *testing.T) {
	x := connected(t, 1, far)
	x.a.send("x")
	x.run(time.Millisecond)
	if x.wantGot(x.b); x.n.Stalled(func(_, _ string) bool { return true }) {
		t.Error("the distance counts as a fault")
	}
}
