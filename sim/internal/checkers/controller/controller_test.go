package controller

import (
	"strings"
	"testing"
	"time"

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
	takeover  *Takeover
}

func newFake(t *testing.T) *fake {
	f := &fake{t: t, img: metadata.NewImage(), now: 1}
	l := judge.New(func() scheduler.Instant { return f.now }, f.found.Add)
	f.responses, f.takeover = NewResponses(l, f), NewTakeover(l, f, false)
	for id := int32(1); id <= 3; id++ {
		f.commit(&metadata.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: int64(id)})
	}
	f.commit(&metadata.TopicRecord{Name: orders.Topic, TopicID: ordersID})
	f.lead(1, 0)
	return f
}

func (f *fake) Image(int32) *metadata.Image           { return f.img }
func (f *fake) ControllerImage(int32) *metadata.Image { return f.img }

func (f *fake) Clock(int32) Clock { return Clock{Now: f.now, UnixMilli: int64(f.now) / 1e6} }

func (f *fake) Rules(int32) Rules {
	return Rules{Session: 9 * time.Second, LeaderRebalance: 5 * time.Second,
		TokenSweep: 2 * time.Second, FastFailover: true}
}

func (f *fake) emit(e event.Event) {
	f.responses.Observe(1, &e, f.now)
	f.takeover.Observe(1, &e, f.now)
}

// commit applies a record in a turn of its own.
func (f *fake) commit(r metadata.Record) {
	f.t.Helper()
	f.apply(r)
	f.takeover.AfterTurn(1)
}

func (f *fake) apply(r metadata.Record) {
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

func (f *fake) fence(broker int32) {
	f.commit(&metadata.BrokerRegistrationChangeRecord{
		BrokerID: broker, BrokerEpoch: int64(broker), Fenced: metadata.Fence,
	})
}

// run gives the controller turns for a while, or until there is a violation.
func (f *fake) run(d time.Duration) {
	for end := f.now.Add(d); f.now < end && len(f.found) == 0; f.now = f.now.Add(lookEvery) {
		f.takeover.AfterTurn(1)
	}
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

func TestNewControllerRespectsTheFencesOfItsPredecessor(t *testing.T) {
	early := event.Event{Kind: event.BrokerFencedEarly, Peer: 2}
	unclean := event.Event{Kind: event.UncleanElection, Partition: orders, Peer: 1}
	f := newFake(t)
	f.fence(3)
	f.emit(event.Event{Kind: event.ControllerActive})
	f.run(8 * time.Second)
	f.emit(early)
	f.reports("fenced broker 2 early, though its predecessor had fenced broker 3")
	f.emit(unclean)
	f.reports("elected broker 1 uncleanly")
	f.run(time.Second) // the session has ended
	f.emit(early)
	f.emit(unclean)
	f.reports("")
}

func TestRestartedControllerKnowsNoEarlierFence(t *testing.T) {
	f := newFake(t)
	f.fence(3)
	f.emit(event.Event{Kind: event.NodeStarting})
	f.emit(event.Event{Kind: event.ControllerActive})
	f.emit(event.Event{Kind: event.BrokerFencedEarly, Peer: 2})
	f.reports("")
}

func TestControllerKnowsAFenceOnlyOfABrokerThatItKnewAsAlive(t *testing.T) {
	for _, c := range []struct {
		isOneTurn bool
		want      string
	}{{true, ""}, {false, "its predecessor had fenced broker 4"}} {
		f := newFake(t)
		f.apply(&metadata.RegisterBrokerRecord{BrokerID: 4, BrokerEpoch: 4})
		if !c.isOneTurn {
			f.takeover.AfterTurn(1)
		}
		f.apply(&metadata.BrokerRegistrationChangeRecord{
			BrokerID: 4, BrokerEpoch: 4, Fenced: metadata.Fence,
		})
		f.emit(event.Event{Kind: event.ControllerActive})
		f.emit(event.Event{Kind: event.BrokerFencedEarly, Peer: 2})
		f.reports(c.want)
	}
}

func TestNewControllerReturnsLeadersToTheirPreferredReplicas(t *testing.T) {
	f := newFake(t)
	f.lead(2, 1)
	f.emit(event.Event{Kind: event.ControllerActive})
	f.run(5 * time.Second)
	f.lead(2, 2) // the preferred replica may have been out of sync meanwhile
	f.run(5 * time.Second)
	f.emit(event.Event{Kind: event.ControllerActive})
	f.run(lookEvery)
	f.now = f.now.Add(time.Minute) // a pause
	f.run(lookEvery)
	f.reports("")
	f.run(time.Second)
	f.reports("has not returned orders-0 to its preferred leader")
}

func TestNewControllerRemovesExpiredTokens(t *testing.T) {
	f := newFake(t)
	f.commit(&metadata.DelegationTokenRecord{ID: "t1", Expires: 3000})
	f.emit(event.Event{Kind: event.ControllerActive})
	f.run(7 * time.Second)
	f.reports("")
	f.run(time.Second)
	f.reports("has not removed the expired delegation token t1")
}
