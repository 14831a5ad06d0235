package timeline

import (
	"os"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const reusedSequence = "acknowledged by n1 but never written, because the producer reused the " +
	"sequence number of a different record"

func TestOtherRecordWithAReusedSequenceIsLost(t *testing.T) {
	s := newScript(t, oneBroker)
	p := s.idempotent("app", nil)
	for _, second := range []string{"b", "b", "other"} {
		p.sequence = 0
		p.produce("a", second)
	}
	s.expect(`
app | produces 2 records to out-0
app | repeats out-0@0..1: the broker deduplicates it +
app | loses 1 record: ` + reusedSequence + `, out-0@1`)
}

func TestRetryWithTheSequenceOfAnotherRecordIsLost(t *testing.T) {
	s := newScript(t, oneBroker)
	p := s.idempotent("app", nil)
	p.produce("a")
	s.failProduce(kerr.NotEnoughReplicas)
	p.produce("b")
	p.sequence = 0
	p.produce("b")
	s.expect(`
app | produces 1 record to out-0
app | fault: its Produce fails before the broker sees it
app | loses 1 record: ` + reusedSequence + `, out-0@0`)
}

func TestRecordThatDiffersOnlyInAHeaderIsNoRepeat(t *testing.T) {
	s := newScript(t, oneBroker)
	p := s.idempotent("app", nil)
	for _, id := range []string{"1", "2"} {
		p.sequence, p.headers = 0, []kmsg.Header{{Key: "id", Value: []byte(id)}}
		p.produce("click")
	}
	s.expect(`
app | produces 1 record to out-0
app | loses 1 record: ` + reusedSequence + `, out-0@0`)
}

func TestRepeatOfAnAbortedRecordIsLost(t *testing.T) {
	s := newScript(t, oneBroker)
	s.findCoordinators()
	id := "tx"
	p := s.idempotent("app", &id)
	for _, commit := range []bool{false, true} {
		p.sequence = 0
		p.produce("a")
		p.end(commit)
	}
	s.expectOf(Lost, `
app | loses 1 record: acknowledged by n1 but not written again, because the producer reused `+
		`the sequence number of an aborted record, out-0@0`)
}

func TestTimelineAndLedgerCountTheSameLossesOfKafkajs(t *testing.T) {
	text, err := os.ReadFile("../../../sim/testdata/live/kafkajs-loses-acknowledged.txt")
	if err != nil {
		t.Fatal(err)
	}
	recording, err := schedule.ParseSchedule(string(text))
	if err != nil {
		t.Fatal(err)
	}
	lines, err := Of(recording, nil)
	lost := 0
	for _, l := range lines {
		if l.Kind == Lost {
			lost += l.Count
		}
	}
	if want := len(run.Run(recording, run.RunOptions{}).Missing); lost != want || want == 0 {
		t.Errorf("%d batches are lost, want %d; %v", lost, want, err)
	}
}

func TestFailedRepeatOfAWrittenBatchIsInTheLog(t *testing.T) {
	s := newScript(t, oneBroker)
	p := s.idempotent("app", nil)
	p.produce("a")
	p.sequence = 0
	s.failProduce(kerr.NotEnoughReplicas)
	p.produce("a")
	s.expectOf(ProduceFailed, `
app | gets NOT_ENOUGH_REPLICAS for 1 record to out, and does not retry: `+
		`written nevertheless, out-0@0`)
}

func TestFailedRecordThatAnotherClientWritesIsNotMissing(t *testing.T) {
	s := newScript(t, oneBroker)
	s.failProduce(kerr.NotEnoughReplicas)
	s.plain("first", "out").produce("a")
	s.plain("second", "out").produce("a")
	s.expectOf(ProduceFailed, `
first | gets NOT_ENOUGH_REPLICAS for 1 record to out, and does not retry: `+
		`another client writes an equal record, out-0@0`)
}

func TestAcknowledgedOffsetDecidesBetweenEqualRequests(t *testing.T) {
	s := newScript(t, oneBroker)
	s.fault, s.staysConnected = func(in *schedule.Input) { in.By = time.Second }, true
	s.plain("slow", "out").produce("same")
	s.plain("fast", "out").produce("same")
	s.expect(`
slow | fault: its Produce is delayed by 1s
slow | produces 1 record to out-0
fast | produces 1 record to out-0`)
}

func TestSameBatchOnTheSameConnectionIsARetry(t *testing.T) {
	s := newScript(t, oneBroker)
	p := s.idempotent("app", nil)
	s.staysConnected = true
	s.fault = func(in *schedule.Input) { in.By = time.Hour }
	p.produce("a")
	s.reusesConn, p.sequence = true, 0
	p.produce("a")
	s.expectOf(ProduceFailed, `
app | gets no response for 1 record to out, and does not retry: not in the log`)
}
