package check

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
)

// afterOutage is a cluster in which brokers 2 and 3 have lost two committed records with their
// power. Broker 1 is down, and its disk has them.
func afterOutage(t *testing.T, promise func(*Promises)) *fake {
	f := newFake(t, safe)
	promise(&f.s.model.Promises)
	f.elr = true
	clusterWith(f)
	f.crash(1, false, 3)
	for _, id := range []int32{2, 3} {
		f.crash(id, true, 1)
		f.restart(id, 1, storage.EpochEntry{Epoch: 0, Start: 0})
	}
	return f
}

// electAfter has the partition go without a leader for a while, and then elects broker 2.
func (f *fake) electAfter(wait time.Duration) {
	f.emit(2, event.Event{Kind: event.PartitionChanged, Partition: orders, Peer: -1, Epoch: 1})
	f.now = f.now.Add(wait)
	f.writer[2] = f.image(2, 2, 2, 2)
	f.emit(2, event.Event{Kind: event.UncleanElection, Partition: orders, Peer: 2, Epoch: 2, Note: "most complete log"})
	f.emit(2, event.Event{Kind: event.PartitionChanged, Partition: orders, Peer: 2, Epoch: 2, Note: "isr=2 elr="})
	f.elect(2, 2, 2)
}

func (f *fake) loses(x Excuse, records int64) {
	f.t.Helper()
	f.silent()
	if l := f.s.Losses(); len(l) != 1 || l[0] != (Loss{Reason: x.Text(), Records: records}) {
		f.t.Errorf("losses %v", l)
	}
}

func TestAnOutageDoesNotExcuseWhatADiskStillHolds(t *testing.T) {
	f := afterOutage(t, func(*Promises) {})
	f.electAfter(time.Minute)
	f.fires("I21", "P12", "record orders-2@1", "on the disk of broker 1", "leader 2 lacks it")
}

func TestKafkasRuleHasAnExcuseOfItsOwn(t *testing.T) {
	f := afterOutage(t, func(p *Promises) { p.KafkaRule = true })
	f.electAfter(0)
	f.loses(KafkaElection, 2)
}

func TestTheWholeWaitExcusesAnAbsentReplica(t *testing.T) {
	f := afterOutage(t, func(p *Promises) { p.RecoveryTimeout = time.Minute })
	f.electAfter(time.Minute)
	f.loses(ReplicaAbsent, 2)
}

func TestTruncationBelowTheHighWatermarkNeedsACopy(t *testing.T) {
	f := cluster(t, safe)
	f.truncateWithoutCopy(2, 1)
	f.fires("I21", "P12", "broker 2 truncated record orders-2@1", "has no copy")
}

func TestCopiesStayWithinTheirLimit(t *testing.T) {
	f := cluster(t, safe)
	f.s.model.Promises.TruncatedMaxBytes = 100
	f.truncate(2, 1)
	f.fires("I21", "P12", "log.truncated.max.bytes is 100")
}

func TestAnEligibleLeaderMustHaveWhatIsCommitted(t *testing.T) {
	f := newFake(t, Topic{RF: 3, MinISR: 1})
	f.elr = true
	clusterWith(f)
	f.s.model.Node(2).Registered = 2
	f.applied(f.withELR(1, 1, []int32{1}, []int32{2}))
	f.append(write(0, 3, "m3"), 1)
	f.commit(0, 4, 1)
	f.fires("I6", "P1", "broker 2 is still an eligible leader", "orders-2@3")
}
