package txn

import (
	"fmt"
	"testing"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
)

func TestTransactionStaysPreparedUntilALeaderlessPartitionHasItsMarker(t *testing.T) {
	for commit, complete := range map[bool]State{true: CompleteCommit, false: CompleteAbort} {
		s := newStage(t, 2)
		elect := func(leader int32) {
			change := metadata.NewPartitionChange([16]byte{1}, 1)
			change.Leader = leader
			s.apply(change)
		}
		wait := func() {
			s.world.RunUntil(s.world.Now().Add(3 * retryBackoff))
			s.commit()
		}
		p := s.must("init", s.init(nil), nil)
		s.must("add", s.add(p, 2, 0, 1), nil)
		elect(metadata.NoLeader)
		s.must("end", s.end(p, commit, 2), nil)
		s.answerMarkers(0)
		if wait(); !s.state().isPrepared() || len(s.markers) > 0 {
			t.Fatalf("without a leader: %v, %d requests", s.state(), len(s.markers))
		}
		elect(1)
		wait()
		var marked []int32
		s.answerMarkersBy(func(partition int32) int16 { marked = append(marked, partition); return 0 })
		if wait(); s.state() != complete || len(marked) != 1 || marked[0] != 1 {
			t.Errorf("with a leader: %v, markers for %v", s.state(), marked)
		}
	}
}

// A successor may lack the decision, and make the opposite one.
func TestNoMarkerIsSentHoweverOftenTheWaitForItsDecisionTimesOut(t *testing.T) {
	for name, decide := range map[string]func(*stage, Producer){
		"commit": func(s *stage, p Producer) { s.end(p, true, 2) },
		"abort":  func(s *stage, p Producer) { s.end(p, false, 2) },
		"fence":  func(s *stage, _ Producer) { s.init(nil) },
	} {
		s := newStage(t, 2)
		p := s.must("init", s.init(nil), nil)
		s.must("add", s.add(p, 2, 0), nil)
		decide(s, p)
		for timeouts := 1; timeouts <= 4; timeouts++ {
			waiting := s.waiting
			s.waiting = nil
			for _, w := range waiting {
				w.answer(kerr.CoordinatorNotAvailable)
			}
			if s.settle(); len(s.markers) > 0 {
				t.Fatalf("%s: markers after %d timeouts", name, timeouts)
			}
		}
		if s.commit(); len(s.markers) != 1 {
			t.Errorf("%s: %d requests once the decision is committed", name, len(s.markers))
		}
	}
}

// A transaction that completes without a marker stays open in that partition, and the producer's
// next marker decides it.
func TestEveryErrorOfAMarkerIsRetriedUnlessItIsFinal(t *testing.T) {
	type outcome struct {
		isComplete bool
		resent     string // the partitions of the next markers
	}
	final := map[int16]outcome{
		0:                                      {true, "[]"},
		kerr.UnsupportedForMessageFormat.Code:  {true, "[]"},
		kerr.UnsupportedVersion.Code:           {true, "[]"},
		kerr.TransactionCoordinatorFenced.Code: {false, "[]"}, // the successor sends them
	}
	for _, commit := range []bool{true, false} {
		for code := int16(-1); code < 200; code++ { // Kafka has not assigned the last ones
			s := newStage(t, 2)
			p := s.must("init", s.init(nil), nil)
			s.must("add", s.add(p, 2, 0, 1), nil)
			s.must("end", s.end(p, commit, 2), nil)
			s.answerMarkersBy(func(p int32) int16 { return map[int32]int16{1: code}[p] })
			s.world.RunUntil(s.world.Now().Add(3 * retryBackoff))
			s.commit()
			isComplete := !s.state().isPrepared()
			var resent []int32
			s.answerMarkersBy(func(p int32) int16 { resent = append(resent, p); return 0 })
			want, isFinal := final[code]
			if !isFinal {
				want = outcome{false, "[1]"}
			}
			if got := (outcome{isComplete, fmt.Sprint(resent)}); got != want {
				t.Errorf("commit %t, error %d: %+v, want %+v", commit, code, got, want)
			}
			if s.commit(); !isFinal && s.state().isPrepared() {
				t.Errorf("commit %t, error %d: %v after a successful retry", commit, code, s.state())
			}
		}
	}
}
