package wire

import (
	"testing"
	"time"
)

func patientLane(p *Peers, name string, isPrompt bool) *Peers {
	lane := p.Lane(name)
	lane.SetOptions(LaneOptions{Patience: time.Second, IsPrompt: isPrompt})
	return lane
}

func TestEachTimeoutDoublesALanesPatience(t *testing.T) {
	w, p := newPeers(t)
	lane := patientLane(p, "a", false)
	for _, patience := range []time.Duration{time.Second, 2 * time.Second, 4 * time.Second} {
		o := send(lane, "x:1", time.Minute)
		if w.pass(patience - time.Millisecond); o.times != 0 {
			t.Fatalf("%v before %s", o.err, patience)
		}
		if w.pass(time.Second); o.err != ErrTimeout {
			t.Fatalf("%v after %s", o.err, patience)
		}
	}
}

func TestAConnectionThatDeliversResponsesIsNotGivenUp(t *testing.T) {
	w, p := newPeers(t)
	lane := patientLane(p, "a", false)
	var last *outcome
	for range 5 {
		last = send(lane, "x:1", time.Minute)
	}
	for i := range 5 {
		w.pass(900 * time.Millisecond)
		w.dials[0].answer(i)
	}
	if w.turn(); last.times != 1 || last.err != nil {
		t.Errorf("%+v", last)
	}
}

func TestATimeoutClosesTheOtherSilentConnectionsToItsAddress(t *testing.T) {
	for _, isPrompt := range []bool{false, true} {
		w, p := newPeers(t)
		send(p.Lane("idle"), "x:1", time.Minute)
		send(p.Lane("idle"), "y:1", time.Minute)
		waiting := send(p.Lane("waiting"), "x:1", time.Minute)
		w.turn()
		w.dials[0].answer(0)
		w.dials[1].answer(0)
		w.pass(time.Second)
		lane := patientLane(p, "a", isPrompt)
		send(lane, "x:1", time.Minute)
		if w.pass(5 * time.Second); waiting.times != 0 {
			t.Fatal("a request is given up although the other node may only have stalled")
		}
		send(lane, "x:1", time.Minute)
		w.turn()
		w.dials[len(w.dials)-1].answer(0)
		w.pass(time.Second)
		if !w.dials[0].closed || w.dials[1].closed || (waiting.err == ErrDisconnected) != isPrompt {
			t.Errorf("prompt %v: closed %v and %v; %+v", isPrompt, w.dials[0].closed,
				w.dials[1].closed, waiting)
		}
	}
}

func TestALaneWaitsAtAnAddressWhereItMustNotGiveUp(t *testing.T) {
	w, p := newPeers(t)
	lane := patientLane(p, "a", false)
	lane.AllowGivingUp("x:1", false)
	o := send(lane, "x:1", time.Minute)
	if w.pass(59 * time.Second); o.times != 0 {
		t.Error(o.err)
	}
}

func TestALateResponseCountsUntilAPromptOneComes(t *testing.T) {
	const limit = 2 * time.Second
	w, p := newPeers(t)
	lane := p.Lane("a")
	lane.SetOptions(LaneOptions{IsPrompt: true})
	expect := func(when string, want bool) {
		t.Helper()
		if isOverdue, isProof := p.Overdue("x:1", limit); isOverdue != want || isProof != want {
			t.Errorf("%s: overdue %v, proof %v", when, isOverdue, isProof)
		}
	}
	send(lane, "x:1", time.Minute)
	w.pass(limit)
	expect("at the limit", false)
	w.pass(time.Second)
	expect("after the limit", true)
	w.dials[0].answer(0)
	w.turn()
	send(lane, "x:1", time.Minute)
	w.pass(time.Second)
	expect("during the next request", true)
	w.dials[0].answer(1)
	w.turn()
	expect("after a prompt response", false)
}
