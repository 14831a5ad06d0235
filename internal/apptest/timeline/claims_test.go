package timeline

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestBrokerHandlesARequestOnlyIfItResponds(t *testing.T) {
	s := newScript(t, oneBroker)
	s.kill("n1")
	s.loseResponse()
	s.plain("app", "out").produce("a")
	s.expect(`
- | fault: kill n1
app | fault: waits for the response to its Produce, but none arrives
app | gets no response for 1 record to out, and does not retry: not in the log`)
}

func TestAcknowledgedCommitThatNoLogHasIsLost(t *testing.T) {
	s := newScript(t, oneBroker+"property group.coordinator.append.linger.ms=0\n")
	s.findCoordinators()
	s.commit("app", membership{}, 0)
	_, err := s.live.Strike(schedule.Fault{Kind: schedule.PowerLoss, Target: "n1", For: time.Second})
	s.must(err)
	s.pass(20 * time.Second)
	s.expectOf(CommitFailed, `
app | commits in-0@0 for group g: acknowledged by n1 and lost later`)
}

func TestClientThatCommitsWhatItHasFetchedSkipsNothing(t *testing.T) {
	s := newScript(t, oneBroker)
	s.findCoordinators()
	s.plain("shop", "in").produce("0", "1")
	s.join("former")
	s.pass(7 * time.Second)
	s.fetch("manual", "in", 0, 0)
	s.commit("manual", membership{}, 2)
	s.expectOf(Skipped, "")
}

func TestFoldedAbortsCountAllMissingRecords(t *testing.T) {
	s := newScript(t, oneBroker)
	s.findCoordinators()
	id := "tx"
	p := s.idempotent("app", &id)
	for _, value := range []string{"a", "b"} {
		p.produce(value)
		p.end(false)
	}
	s.expectOf(TxnAborted, `
app | aborts its transaction (tx); it wrote out-0@0,2, `+
		`of which 2 records are never written again +`)
}

func TestRewriteInAnOpenTransactionIsNotFinal(t *testing.T) {
	s := newScript(t, oneBroker)
	s.findCoordinators()
	id := "tx"
	p := s.idempotent("app", &id)
	p.produce("a")
	p.end(false)
	p.produce("a")
	s.expectOf(TxnAborted, `
app | aborts its transaction (tx); it wrote out-0@0, `+
		`written again in a transaction that is still open at the end`)
}

func TestRequestThatNoBrokerSeesFencesNoProducer(t *testing.T) {
	s := newScript(t, oneBroker)
	s.findCoordinators()
	id := "tx"
	s.idempotent("old", &id).produce("a")
	init := &kmsg.InitProducerIDRequest{
		TransactionalID: &id, TransactionTimeoutMillis: 5000, ProducerID: -1, ProducerEpoch: -1,
	}
	s.fault, s.staysConnected = func(in *schedule.Input) { in.By = time.Second }, true
	s.send("new", 4, init)
	s.fail("unlucky", 4, init, kerr.NotCoordinator)
	s.expectOf(TxnAborted, `
old | its transaction (tx) is aborted by fencing: new has started a new producer; `+
		`it wrote out-0@0, of which 1 record is never written again`)
}

func TestEpochBumpIsNoNewProducer(t *testing.T) {
	s := newScript(t, oneBroker)
	s.findCoordinators()
	id := "tx"
	p := s.idempotent("app", &id)
	p.produce("a")
	s.send("app", 4, &kmsg.InitProducerIDRequest{
		TransactionalID: &id, TransactionTimeoutMillis: 5000,
		ProducerID: p.id, ProducerEpoch: p.epoch,
	})
	s.expectOf(TxnAborted, `
app | its transaction (tx) is aborted by fencing: app has bumped its producer epoch; `+
		`it wrote out-0@0, of which 1 record is never written again`)
}
