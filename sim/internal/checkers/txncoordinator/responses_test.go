package txncoordinator

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	batches "github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fake is the leader of a partition of __transaction_state with the transactional id "a", whose
// producer id is 7.
type fake struct {
	t       *testing.T
	checker *Checker
	found   judge.Violations
	now     scheduler.Instant

	leader             int32 // also its epoch
	end, highWatermark int64
	epochs             []storage.EpochEntry
}

func newFake(t *testing.T) *fake {
	f := &fake{t: t}
	l := judge.New(func() scheduler.Instant { return f.now }, f.found.Add)
	f.checker = New(l, func(int32, event.Partition) Log { return f })
	f.failOver(0)
	return f
}

func (f *fake) HighWatermark() int64         { return f.highWatermark }
func (f *fake) Epochs() []storage.EpochEntry { return f.epochs }

func (f *fake) emit(kind event.Kind, batch []byte) {
	f.checker.Observe(f.leader, &event.Event{
		Kind: kind, Partition: event.Partition{Topic: config.TransactionState}, Epoch: f.leader,
		Batch: batch,
	}, f.now)
	f.now++
}

// failOver elects the next broker, whose log ends at an offset.
func (f *fake) failOver(end int64) {
	f.leader, f.end, f.highWatermark = f.leader+1, end, end
	f.epochs = append(f.epochs, storage.EpochEntry{Epoch: f.leader, Start: end})
	f.emit(event.BecameLeader, nil)
	f.emit(event.CoordinatorLoaded, nil)
}

func (f *fake) write(epoch int16, state int8, partitions ...int32) {
	key := kmsg.TxnMetadataKey{TransactionalID: "a"}
	value := kmsg.TxnMetadataValue{
		ProducerID: 7, ProducerEpoch: epoch, State: kmsg.TransactionState(state),
		Topics: []kmsg.TxnMetadataValueTopic{{Topic: "orders", Partitions: partitions}},
	}
	b := batches.NewBuilder(nil,
		batches.BatchOptions{BaseOffset: f.end, LeaderEpoch: f.leader, ProducerID: -1})
	b.Append(1, key.AppendTo(nil), value.AppendTo(nil))
	f.end++
	f.emit(event.Appended, b.Build())
}

func (f *fake) commit() {
	f.highWatermark = f.end
	f.emit(event.HighWatermark, nil)
}

// reports checks what was found since the last call; empty: nothing.
func (f *fake) reports(want string) {
	f.t.Helper()
	found := f.found.Take()
	if want == "" && len(found) > 0 ||
		want != "" && (len(found) != 1 || !strings.Contains(found[0].Text, want)) {
		f.t.Errorf("found %v, want %q", found, want)
	}
}

func (f *fake) initialized(epoch int16, sent scheduler.Instant) {
	f.checker.Succeeded(f.leader, &kmsg.InitProducerIDRequest{TransactionalID: kmsg.StringPtr("a")},
		&kmsg.InitProducerIDResponse{ProducerID: 7, ProducerEpoch: epoch}, sent)
}

func TestEachResponseWaitsForItsRecord(t *testing.T) {
	f := newFake(t)
	succeeded := func(req kmsg.Request, resp kmsg.Response) func() {
		return func() { f.checker.Succeeded(f.leader, req, resp, f.now) }
	}
	add := func(partition int32) func() {
		return succeeded(&kmsg.AddPartitionsToTxnRequest{TransactionalID: "a", ProducerID: 7,
			Topics: []kmsg.AddPartitionsToTxnRequestTopic{
				{Topic: "orders", Partitions: []int32{partition}},
			},
		}, nil)
	}
	end := func(version int16, commit bool) func() {
		return succeeded(
			&kmsg.EndTxnRequest{Version: version, TransactionalID: "a", ProducerID: 7,
				Commit: commit},
			&kmsg.EndTxnResponse{ProducerID: 7, ProducerEpoch: 1})
	}
	for _, step := range []struct {
		epoch      int16
		state      int8
		partitions []int32
		respond    func()
		claim      string
	}{
		{0, empty, nil, func() { f.initialized(0, f.now) }, "producer 7 has epoch 0"},
		{0, ongoing, []int32{0}, add(0), "open transaction"},
		{0, ongoing, []int32{0, 1}, add(1), "with [orders-1]"},
		{0, prepareCommit, nil, end(3, true), "is committed"},
		{0, ongoing, []int32{0}, add(0), "open transaction"},
		{0, prepareCommit, nil, end(3, true), "is committed"}, // the first commit does not count
		{1, prepareAbort, nil, end(5, false), "is aborted"},
		{2, empty, nil, func() { f.checker.Fenced(f.leader, "a", 7, 1, f.now) }, "is fenced"},
	} {
		f.write(step.epoch, step.state, step.partitions...)
		step.respond()
		f.reports(step.claim)
		f.commit()
		step.respond()
		f.reports("")
	}
}

func TestResponseMayRestOnARecordThatWasReplacedDuringTheRequest(t *testing.T) {
	f := newFake(t)
	f.write(0, empty)
	f.commit()
	sent := f.now
	f.write(1, empty)
	f.commit()
	f.initialized(0, sent)
	f.reports("")
	f.initialized(0, f.now)
	f.reports("its latest committed record is [producer 7 (previous -1, next -1), epoch 1")
}

func TestNewCoordinatorHasOnlyTheRecordsOfItsLog(t *testing.T) {
	f := newFake(t)
	f.write(0, empty)
	f.write(1, empty)
	f.failOver(1)
	f.initialized(0, f.now)
	f.reports("")
	sent := f.now
	f.write(2, empty) // at the offset of the dropped record
	f.commit()
	f.initialized(1, sent)
	f.reports("producer 7 has epoch 1")
}
