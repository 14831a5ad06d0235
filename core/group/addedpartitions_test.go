package group

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// growingWorld has a topic t with two partitions.
func growingWorld(t *testing.T) *world {
	w := newWorld(t, func(c *Config) { c.StartsAddedPartitions = true })
	w.setTopic("t", 2)
	return w
}

// grow adds partitions to a topic, as a coordinator that is running sees it.
func (w *world) grow(topic string, count int) {
	d := &metadata.Delta{}
	for i := len(w.image.Topic(topic).Partitions); i < count; i++ {
		d.Created = append(d.Created, event.Partition{Topic: topic, Index: int32(i)})
	}
	w.setTopic(topic, count)
	w.machine.startAddedPartitions(grownTopics(d))
}

// commitToT commits an offset of partition 0 from outside the group.
func (w *world) commitToT(group string, offset int64) {
	w.Helper()
	req := commitRequest("", -1, offset)
	req.Group, req.Topics[0].TopicID = group, w.image.Topic("t").ID
	w.fails("commit", w.commitOffset(req), nil)
}

// expectStarts fetches the offsets of g for the first partitions of a topic.
func (w *world) expectStarts(topic string, want ...int64) {
	w.Helper()
	c, req := &fetchCall{w: w, what: "fetch"}, kmsg.NewOffsetFetchRequestGroup()
	req.Group, req.Topics = "g", []kmsg.OffsetFetchRequestGroupTopic{{Topic: topic}}
	for i := range want {
		req.Topics[0].Partitions = append(req.Topics[0].Partitions, int32(i))
	}
	w.machine.beginReading("g", topic)
	w.machine.fetchCommitted(&req, false, c.takeBoth)
	var got []int64
	for _, p := range c.now().Topics[0].Partitions {
		got = append(got, p.Offset)
	}
	if !slices.Equal(got, want) {
		w.Errorf("the offsets are %v, want %v", got, want)
	}
}

// expectStored compares the offsets that group g has in records.
func (w *world) expectStored(want ...int64) {
	w.Helper()
	var got []int64
	for _, t := range w.fetchAll("g").now().Topics {
		for _, p := range t.Partitions {
			got = append(got, p.Offset)
		}
	}
	if !slices.Equal(got, want) {
		w.Errorf("the stored offsets are %v, want %v", got, want)
	}
}

func TestAddedPartitionsStartAtZeroInEachProtocol(t *testing.T) {
	joins := map[string]func(w *world){
		"classic":  func(w *world) { w.stableGroup(1) },
		"consumer": func(w *world) { w.native("a", "t").join() },
		"streams": func(w *world) {
			c := w.thread("a", "p")
			c.topology.Subtopologies[0].SourceTopics = []string{"t"}
			c.send(c.request())
		},
	}
	for name, join := range joins {
		for _, isDown := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				w := growingWorld(t)
				w.cfg.Streams = newStreamsWorld(t).cfg.Streams
				w.reload()
				join(w)
				if isDown {
					w.expectStarts("t", -1, -1, 0) // the member's metadata may be ahead
					w.expectStored()
					w.setTopic("t", 4)
					w.reload()
				} else {
					w.grow("t", 4)
				}
				w.expectStarts("t", -1, -1, 0, 0)
				w.expectStored(0, 0)
			})
		}
	}
}

func TestAnEmptyGroupStartsPartitionsThatWereAddedWithoutACoordinator(t *testing.T) {
	w := growingWorld(t)
	w.commitToT("g", 7)
	w.setTopic("t", 3)
	w.compact(false)
	w.reload()
	w.expectStored(7, 0)
	w.expectStarts("t", 7, -1, 0)
}

func TestANewGroupHasNoOffsetsOfPartitionsThatWereAddedBeforeIt(t *testing.T) {
	w := growingWorld(t)
	w.grow("t", 3)
	w.expectStarts("t", -1, -1, -1)
	w.commitToT("g", 7)
	w.reload()
	w.expectStarts("t", 7, -1, -1)
}

func TestAFetchThatRacesWithAnAddedPartitionGetsZero(t *testing.T) {
	w := growingWorld(t)
	w.commitToT("g", 7)
	w.expectStarts("t", 7, -1, -1)

	w.refuse = kerr.CoordinatorNotAvailable
	w.grow("t", 3)
	w.refuse = nil
	w.commitToT("g", 8)
	w.expectStarts("t", 8, -1, 0)
	w.expectStored(8)

	w.stuck = true
	w.pass(w.cfg.RetentionCheckInterval)
	w.expectStarts("t", 8, -1, 0)
	w.failOver()
	w.expectStarts("t", 8, -1, 0)
	w.expectStored(8, 0)
}

func TestTheStartOfAnAddedPartitionYieldsToATransaction(t *testing.T) {
	for isCommit, want := range map[bool]int64{true: 5, false: 0} {
		w := growingWorld(t)
		w.commitToT("g", 7)
		w.setTopic("t", 3)
		req := kmsg.NewPtrTxnOffsetCommitRequest()
		req.Group, req.ProducerID = "g", 1
		req.Topics = []kmsg.TxnOffsetCommitRequestTopic{{
			Topic: "t", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Partition: 2, Offset: 5}},
		}}
		w.machine.commitTransactional(req, 0, func(*kmsg.TxnOffsetCommitResponse, error) {})
		w.reload()
		w.marker(1, isCommit)
		w.reload()
		w.expectStored(7, want)
	}
}

func TestADeletedOffsetOfAnAddedPartitionStaysDeleted(t *testing.T) {
	w := growingWorld(t)
	w.commitToT("g", 7)
	w.grow("t", 3)
	if _, err := w.deleteOffsets("g", "t", 2); err != nil {
		t.Fatal(err)
	}
	w.reload()
	w.expectStarts("t", 7, -1, -1)
}

func TestOffsetsOfAnOlderReleaseLearnTheNumberOfPartitionsAtTheirLoad(t *testing.T) {
	w := newWorld(t)
	w.setTopic("t", 2)
	w.commitToT("g", 7)
	w.grow("t", 3)
	w.expectStarts("t", 7, -1, -1) // Apache Kafka's rule

	w.cfg.StartsAddedPartitions = true
	w.reload()
	w.setTopic("t", 4)
	w.reload()
	w.expectStarts("t", 7, -1, -1, 0)
}

func TestARecreatedTopicHasNoAddedPartitions(t *testing.T) {
	w := growingWorld(t)
	w.commitToT("g", 7)
	w.refuse = kerr.CoordinatorNotAvailable // the old offset stays
	w.setTopicOf("t", 2, 4)
	w.refuse = nil
	w.reload()
	w.expectStored()
}

func TestAGroupThatNeverCommittedGoesWithItsLastMember(t *testing.T) {
	w := growingWorld(t)
	ids, _ := w.stableGroup(1)
	w.expectStarts("t", -1, -1)
	w.leave(5, kmsg.LeaveGroupRequestMember{MemberID: ids[0]})
	w.pass(w.cfg.RetentionCheckInterval)
	if w.machine.groups["g"] != nil {
		t.Error("the group is still there")
	}
}

// limitState gives the machine a ledger.
func (w *world) limitState(bytes int64) *statelimit.Ledger {
	l := statelimit.NewLedger(w.loop, w, bytes)
	w.machine.gauges = gauges{
		offsets: l.NewGauge(statelimit.Offsets, w.machine.weighOffsets), ledger: l,
	}
	w.machine.gauges.offsets.Recount()
	return l
}

func TestAddedPartitionsStartAtZeroWithoutRoomForTheirOffsets(t *testing.T) {
	w := growingWorld(t)
	w.commitToT("g", 7)
	w.limitState(w.machine.weighOffsets())
	w.grow("t", 3)
	w.expectStored(7)
	w.expectStarts("t", 7, -1, 0)
}
