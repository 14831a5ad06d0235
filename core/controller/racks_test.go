package controller

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/network"
)

// newRackSite has brokers 1 and 2 in one rack.
func newRackSite(t *testing.T, rackOfThird string) *site {
	return newSite(t, func(s *site) {
		s.cfg.FastFailover.Silence = 2 * time.Second
		s.racks = map[int32]string{1: "a", 2: "a", 3: rackOfThird}
	})
}

func TestTheBrokersOfARackThatCrashesAreFencedTogether(t *testing.T) {
	s := newRackSite(t, "b")
	s.cut(1, network.ErrRefused)
	s.kill(2)
	s.expectFenced(1, 2)
	s.expect("t", 3, []int32{3}, []int32{2})
}

func TestTheBrokersOfASilentRackAreFencedTogether(t *testing.T) {
	s := newRackSite(t, "b")
	s.hearOnly(2100*time.Millisecond, 3)
	s.expectFenced(1, 2)
}

func TestAControllerThatLosesTwoRacksFencesNoBroker(t *testing.T) {
	s := newRackSite(t, "b")
	s.hearOnly(5*time.Second, 2)
	s.cut(1, network.ErrRefused)
	s.kill(3)
	s.expectFenced()
}

func TestARackThatHasAllBrokersIsNotOneFailure(t *testing.T) {
	s := newRackSite(t, "a")
	s.hearOnly(5 * time.Second)
	s.cut(1, network.ErrRefused)
	s.kill(2)
	s.expectFenced()
}

func TestARackThatProvesAliveIsOneMistake(t *testing.T) {
	s := newRackSite(t, "b")
	s.hearOnly(3*time.Second, 3)
	s.hearOnly(61*time.Second, 1, 2, 3)
	s.hearOnly(3*time.Second, 3)
	s.expectFenced(1, 2)
}

func TestSuccessorFencesTheRackThatCrashedWithItsPredecessor(t *testing.T) {
	for _, third := range []error{nil, network.ErrTimeout} {
		s := newRackSite(t, "b")
		s.errs[addrOf(1)], s.errs[addrOf(2)] = network.ErrRefused, network.ErrRefused
		s.errs[addrOf(3)] = third
		s.failOver(3)
		s.OnPredecessorRefused(101, "c101:9093")
		s.pass(200 * time.Millisecond)
		if third == nil {
			s.expectFenced(1, 2)
		} else {
			s.expectFenced() // this controller may have the wrong addresses
		}
	}
}
