package controller

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/event"
)

func newSilentSite(t *testing.T) *site {
	return newSite(t, func(s *site) { s.cfg.FastFailover.Silence = 2 * time.Second })
}

// hearOnly lets time pass, in which some brokers fetch and send heartbeats.
func (s *site) hearOnly(d time.Duration, ids ...int32) {
	const step = 100 * time.Millisecond
	for range d / step {
		s.beat(ids...)
		s.pass(step)
	}
}

func TestSilentBrokerIsFencedAfterTheSilenceTimeout(t *testing.T) {
	s := newSilentSite(t)
	s.hearOnly(1900*time.Millisecond, 2, 3)
	s.expectFenced()
	s.hearOnly(100*time.Millisecond, 2, 3)
	s.expectFenced(1)
	s.expect("t", 2, []int32{2, 3}, nil)
	if s.EarlyFences() != (EarlyFences{Silent: 1}) {
		t.Errorf("counted %+v", s.EarlyFences())
	}
}

func TestFetchesAloneKeepABrokerFromBeingSilent(t *testing.T) {
	s := newSilentSite(t)
	for range 16 {
		s.OnFetchConnection(1, int32(-1))
		s.hearOnly(500*time.Millisecond, 2, 3)
	}
	s.expectFenced()
}

func TestSilenceStartsAgainWhenTheControllerMayHaveBeenDeaf(t *testing.T) {
	for name, deafen := range map[string]func(*site){ // order: each alone
		"it stalls": func(s *site) {
			s.hearOnly(time.Second, 2, 3)
			s.loop.stall(600 * time.Millisecond)
		},
		"two brokers are quiet": func(s *site) { s.hearOnly(4*time.Second, 3) },
		"nothing commits": func(s *site) {
			s.write(s.unfenceRecords(s.img.Broker(3)), func(error) {})
			for range 8 {
				s.OnFetchConnection(2, int32(-2))
				s.OnFetchConnection(3, int32(-3))
				s.loop.advance(500 * time.Millisecond)
			}
		},
	} {
		t.Log(name)
		s := newSilentSite(t)
		deafen(s)
		s.hearOnly(1700*time.Millisecond, 2, 3)
		s.expectFenced()
		s.hearOnly(400*time.Millisecond, 2, 3)
		s.expectFenced(1)
	}
}

func TestOneSilentBrokerAtATimeIsFenced(t *testing.T) {
	s := newSilentSite(t)
	s.hearOnly(3*time.Second, 2, 3)
	s.hearOnly(5*time.Second, 3)
	s.expectFenced(1)
	if s.count(event.EarlyFenceWithheld) != 1 {
		t.Errorf("the wait was logged %d times", s.count(event.EarlyFenceWithheld))
	}
}

func TestSilentLastInSyncReplicaKeepsItsPartition(t *testing.T) {
	s := newSilentSite(t)
	s.topic("single", 1)
	s.hearOnly(8*time.Second, 2, 3)
	s.expect("t", 2, []int32{2, 3}, nil)
	s.expect("single", 1, []int32{1}, nil)
	if s.EarlyFences() != (EarlyFences{Silent: 1}) {
		t.Errorf("counted %+v", s.EarlyFences())
	}
}

func TestShortSilencePausesSuchFencesButNotThoseOfCrashes(t *testing.T) {
	s := newSilentSite(t)
	for _, pause := range []time.Duration{time.Minute, 2 * time.Minute} {
		s.hearOnly(3*time.Second, 1, 2)
		s.expectFenced(3)
		s.hearOnly(pause-4*time.Second, 1, 2, 3)
		s.hearOnly(3*time.Second, 1, 2)
		s.expectFenced()
		s.hearOnly(2*time.Second, 1, 2, 3)
	}
	s.hearOnly(3*time.Second, 1, 2)
	s.hearOnly(time.Second, 1, 2, 3)
	s.kill(3)
	s.expectFenced(3)
}

func TestSilenceBeyondTheSessionWasNoMistake(t *testing.T) {
	s := newSilentSite(t)
	s.hearOnly(10*time.Second, 1, 2)
	s.hearOnly(time.Second, 1, 2, 3)
	s.hearOnly(3*time.Second, 1, 2)
	if s.EarlyFences() != (EarlyFences{Silent: 2}) {
		t.Errorf("counted %+v", s.EarlyFences())
	}
}

func TestSuccessorFencesABrokerThatDoesNotFindIt(t *testing.T) {
	s := newSilentSite(t)
	s.hearOnly(time.Second, 2, 3)
	s.failOver(3)
	s.hearOnly(1900*time.Millisecond, 2, 3)
	s.expectFenced()
	s.hearOnly(100*time.Millisecond, 2, 3)
	s.expectFenced(1)
}

func TestSuccessorThatHearsNoBrokerDoesNotFenceItsPredecessor(t *testing.T) {
	s := newSilentSite(t)
	s.hearOnly(time.Second, 2, 3)
	s.failOver(3)
	s.OnPredecessorSilent(1, 0)
	s.hearOnly(5 * time.Second)
	s.expectFenced()
}

func TestSuccessorKnowsOfItsPredecessorsSilence(t *testing.T) {
	s := newSilentSite(t)
	s.hearOnly(time.Second, 2, 3)
	s.failOver(5)
	s.OnPredecessorSilent(1, 0)
	s.hearOnly(900*time.Millisecond, 2, 3)
	s.expectFenced()
	s.hearOnly(400*time.Millisecond, 2, 3)
	s.expectFenced(1)
	if !slices.ContainsFunc(s.events, func(e event.Event) bool {
		return e.Kind == event.BrokerFencedEarly && strings.HasSuffix(e.Note, "successor within 1s")
	}) {
		t.Error("no early fence names the time that the successor has waited")
	}
}

func TestSilenceDoesNotLetACopyOfTheDiskRegister(t *testing.T) {
	s := newSilentSite(t)
	s.hearOnly(3*time.Second, 2, 3)
	s.cut(1, nil)
	req := listening(1, 1)
	req.Listeners[0].Host = "other"
	code := got(s.world, s.RegisterBroker, req).ErrorCode
	if code != kerr.DuplicateBrokerRegistration.Code {
		t.Errorf("a second process got error %d", code)
	}
}
