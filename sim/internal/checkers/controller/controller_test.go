package controller

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

var (
	orders   = event.Partition{Topic: "orders"}
	ordersID = [16]byte{1}
)

// fake is controller 1. Brokers 1 to 3 are the replicas of orders, which broker 1 leads.
type fake struct {
	t         *testing.T
	img       *metadata.Image
	now       scheduler.Instant
	found     judge.Violations
	responses *Responses
}

func newFake(t *testing.T) *fake {
	f := &fake{t: t, img: metadata.NewImage(), now: 1}
	l := judge.New(func() scheduler.Instant { return f.now }, f.found.Add)
	f.responses = NewResponses(l, f)
	for id := int32(1); id <= 3; id++ {
		f.commit(&metadata.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: int64(id)})
	}
	f.commit(&metadata.TopicRecord{Name: orders.Topic, TopicID: ordersID})
	f.lead(1, 0)
	return f
}

func (f *fake) Image(int32) *metadata.Image           { return f.img }
func (f *fake) ControllerImage(int32) *metadata.Image { return f.img }

func (f *fake) emit(e event.Event) {
	f.responses.Observe(1, &e, f.now)
}

func (f *fake) commit(r metadata.Record) {
	f.t.Helper()
	if err := f.img.Apply(r); err != nil {
		f.t.Fatal(err)
	}
	f.img.SetOffset(f.img.Offset()+1, 1)
	f.emit(event.Event{Kind: event.MetadataApplied, Offset: f.img.Offset()})
}

func (f *fake) lead(leader, partitionEpoch int32) {
	all := []int32{1, 2, 3}
	f.commit(&metadata.PartitionRecord{
		TopicID: ordersID, Replicas: all, Isr: all, Leader: leader, PartitionEpoch: partitionEpoch,
	})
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

func TestResponsesRestOnCommittedMetadata(t *testing.T) {
	f := newFake(t)
	f.commit(&metadata.ProducerIdsRecord{BrokerID: 1, BrokerEpoch: 1, NextProducerID: 1000})
	f.lead(1, 4)
	f.emit(event.Event{Kind: event.IsrCommitted, Partition: orders, TopicID: ordersID, Offset: 4})
	f.responses.ProducerID("p0", 999, f.now)
	f.responses.Accepted("CreateAcls", 2, f.img.Offset(), f.now)
	f.reports("")
	f.emit(event.Event{Kind: event.IsrCommitted, Partition: orders, TopicID: ordersID, Offset: 5})
	f.reports("partition epoch 5, but only epoch 4 is committed")
	f.responses.ProducerID("p0", 1000, f.now)
	f.reports("producer id 1000 is in use")
	f.responses.Accepted("CreateAcls", 2, f.img.Offset()+1, f.now)
	f.reports("accepted CreateAcls on the basis of")
}

func TestRecreatedTopicDoesNotInheritPartitionEpochs(t *testing.T) {
	f, newID := newFake(t), [16]byte{2}
	f.lead(1, 4)
	f.commit(&metadata.RemoveTopicRecord{TopicID: ordersID})
	f.commit(&metadata.TopicRecord{Name: orders.Topic, TopicID: newID})
	f.commit(&metadata.PartitionRecord{
		TopicID: newID, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1,
	})
	f.emit(event.Event{Kind: event.IsrCommitted, Partition: orders, TopicID: ordersID, Offset: 4})
	f.reports("")
	f.emit(event.Event{Kind: event.IsrCommitted, Partition: orders, TopicID: newID, Offset: 1})
	f.reports("partition epoch 1, but only epoch 0 is committed")
}
