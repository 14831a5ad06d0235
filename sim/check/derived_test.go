package check

import (
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// derivedFake is a fake whose node 1 has one active segment of orders.
type derivedFake struct {
	*fake
	d   *Derived
	log indexedFake
}

type indexedFake struct {
	fakeLog
	segment storage.SegmentIndexes
	busy    bool
}

func (l *indexedFake) IsOnline() bool { return true }
func (l *indexedFake) IsIdle() bool   { return !l.busy }

func (l *indexedFake) HasDeferredEpochs() bool { return false }
func (l *indexedFake) Indexes(int64, int) []storage.SegmentIndexes {
	return []storage.SegmentIndexes{l.segment}
}

func (f *derivedFake) Replica(int32, event.Partition) Replica { return &f.log }

func newDerivedFake(t *testing.T, b record.Batch) *derivedFake {
	f := &derivedFake{fake: newFake(t, safe)}
	f.s.model.Inspector, f.d = f, NewDerived(f.s)
	f.disks[1][fmt.Sprintf("%s/%020d.log", orders, 0)] = b
	f.disks[1][orders.String()+"/leader-epoch-checkpoint"] = []byte("0\n1\n0 0\n")
	f.log.end = b.NextOffset()
	f.log.segment = storage.SegmentIndexes{
		Size: int64(len(b)), MaxTimestamp: b.MaxTimestamp(), IsActive: true, InMemory: true,
	}
	return f
}

func (f *derivedFake) tell(e event.Event) {
	f.d.Observe(&Observation{T: f.now, Node: 1, Event: &e})
	f.d.AfterTurn(1, f.now)
}

var truncation = event.Event{Kind: event.Truncated, Partition: orders, Offset: 1}

func TestIndexEntryThatOutlivesATruncationIsFoundWhenTheLogIsIdle(t *testing.T) {
	f := newDerivedFake(t, write(0, 0, "m"))
	f.tell(truncation)
	f.silent()
	f.log.segment.Offsets, f.log.busy = binary.BigEndian.AppendUint64(nil, 1<<32|69), true
	f.tell(truncation)
	f.silent()
	f.log.busy = false
	f.d.AfterTurn(1, f.now)
	f.fires("I25", "P3", "offset index", "offset 1 at position 69", "truncated the log")
}

func TestStrictAuditComparesALogThatIsChangingItsFiles(t *testing.T) {
	f := newDerivedFake(t, write(0, 0, "m"))
	f.log.segment.Offsets, f.log.busy = binary.BigEndian.AppendUint64(nil, 1<<32|69), true
	f.tell(truncation)
	if found := f.d.AtEnd(f.now); len(found) > 0 || !f.s.ledger.HasWaived(judge.FilesChanging) {
		t.Errorf("with the waiver: %v", found)
	}
	f.s.ledger.Forbid(judge.FilesChanging)
	if found := f.d.AtEnd(f.now); len(found) != 1 || found[0].Checker != "I25" {
		t.Errorf("without it: %v", found)
	}
}

func TestEpochCheckpointIsComparedWithTheBatches(t *testing.T) {
	f := newDerivedFake(t, write(2, 0, "m"))
	f.tell(truncation)
	f.fires("I25", "P3", "leader epoch checkpoint", "has epoch 2")
}

func TestProducerStateIsComparedWithTheLog(t *testing.T) {
	f := newDerivedFake(t, record.BuildMarker(7, 1, record.Marker{CoordinatorEpoch: 3}, 1))
	delete(f.disks[1], orders.String()+"/leader-epoch-checkpoint") // the marker has no leader epoch
	f.log.producers = []storage.ProducerState{
		{ProducerID: 7, Epoch: 1, CoordinatorEpoch: 3, LastTimestamp: 1, TxnFirstOffset: -1},
	}
	f.tell(truncation)
	f.silent()
	f.log.producers[0].CoordinatorEpoch = -1
	f.tell(truncation)
	f.fires("I26", "P5", "has -1 where the log has 3 for the coordinator epoch of producer 7")
}

// metadataBatch is a batch of the metadata log at offset 0, or of a snapshot.
func metadataBatch(records ...metadata.Record) record.Batch {
	return produce(0, 0, -1, -1, -1, metadata.MarshalAll(records, metadata.DefaultVersion)...)
}

func TestMetadataImageAndSnapshotAreComparedWithTheLog(t *testing.T) {
	topic := &metadata.TopicRecord{Name: "orders", TopicID: ordersID}
	partition := metadata.PartitionRecord{TopicID: ordersID, Replicas: []int32{1, 2}, Isr: []int32{1}}
	withELR := partition
	withELR.EligibleLeaderReplicas = []int32{2}
	start := func(inImage *metadata.PartitionRecord) *derivedFake {
		f := newDerivedFake(t, write(0, 0, "m"))
		f.disks[1][fmt.Sprintf("%s%020d.log", f.s.model.Metadata.Dir, 0)] = metadataBatch(topic, &withELR)
		f.images[1] = metadata.NewImage()
		f.must(f.images[1].Apply(topic))
		f.must(f.images[1].Apply(inImage))
		f.images[1].SetOffset(2, 0)
		f.tell(event.Event{Kind: event.MetadataApplied, Offset: 2})
		return f
	}
	start(&partition).fires("I27", "P4", "image", `the field "ELR" of partition orders-0`)

	f := start(&withELR)
	f.silent()
	f.disks[1][fmt.Sprintf("%s%020d-%010d.checkpoint", f.s.model.Metadata.Dir, 2, 0)] = metadataBatch(topic)
	f.tell(event.Event{Kind: event.SnapshotWritten, Offset: 2})
	f.fires("I27", "P4", "snapshot", "lacks partition orders-0")
}
