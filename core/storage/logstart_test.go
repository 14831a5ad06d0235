package storage

import (
	"reflect"
	"testing"
	"time"
)

func TestPowerLossAfterDeleteRecordsKeepsTheProducersOfTheLogsEnd(t *testing.T) {
	for _, pause := range []time.Duration{0, time.Second} {
		n := newNode(t, 1)
		m := n.smallManager()
		l := n.smallLog(m)
		n.append(l, producerBatch(0, 0, 2, 10, n.loop.UnixMilli(), 7, 0, 0), 0)
		n.wait(2 * lateWriteDelay)
		want := l.Producers()
		l.SetHighWatermark(2)
		l.AdvanceLogStart(2)
		if start := l.saved().logStart; start != 0 {
			t.Errorf("a checkpoint would have the log start %d before the fsync", start)
		}
		if pause > 0 {
			n.wait(pause)
		}
		n.must("checkpoint", m.Checkpoint)
		n.losePower()
		l = n.smallManager().Get(testPartition)
		if got := l.Producers(); l.LogEndOffset() > 0 && !reflect.DeepEqual(got, want) {
			t.Errorf("after %v: the log ends at %d with the producers %+v",
				pause, l.LogEndOffset(), got)
		}
		if pause > 0 && l.LogStartOffset() != 2 {
			t.Errorf("after %v: the log starts at %d", pause, l.LogStartOffset())
		}
	}
}

func TestSaveLogStartWaitsForTheBatchesBelowIt(t *testing.T) {
	s := storyScene(t)
	s.add(s.inTxn(3))
	end, want := s.log.LogEndOffset(), s.log.Producers()
	s.log.SetHighWatermark(end)
	s.log.AdvanceLogStart(end)
	s.must("save", s.log.SaveLogStart)
	s.crash()
	if got := s.log.Producers(); s.log.LogStartOffset() != end || !reflect.DeepEqual(got, want) {
		t.Errorf("the log starts at %d of %d with the producers %+v",
			s.log.LogStartOffset(), end, got)
	}
}
