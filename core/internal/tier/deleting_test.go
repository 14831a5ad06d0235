package tier

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/simstore"
)

func (r *rig) expectOnlyMarker() {
	r.Helper()
	if keys := r.keys(); !slices.Equal(keys, []string{r.markerKey()}) || r.segments > 0 {
		r.Fatalf("the store has %v, and the table %d segments", keys, r.segments)
	}
}

func TestRetentionBytesCountsEachByteOfBothTiersOnce(t *testing.T) {
	const afterFirst = 2*segmentSize + batchSize
	for limit, stored := range map[int64][]int64{
		afterFirst + 1: {0, 10, 20}, afterFirst: {10, 20}, batchSize + 1: {20},
	} {
		r := filled(t, 3)
		r.logConfig.RetentionBytes = limit
		r.reconfigure()
		r.expect(stored[0], 30, stored...)
		r.expectRead(stored[0], 30)
		r.logConfig.RetentionBytes = 0
		r.reconfigure()
		if len(r.logKeys()) > 0 {
			t.Errorf("retention.bytes=0 keeps %v", r.logKeys())
		}
	}
}

func TestRetentionMsDeletesTheSegmentsWhoseNewestRecordIsOlder(t *testing.T) {
	r := filled(t, 1)
	r.World.JumpWallClocks(time.Hour)
	r.produce(10)
	r.logConfig.RetentionMs = time.Minute.Milliseconds()
	r.reconfigure()
	r.expect(10, 20, 10)
	r.expectEvents(event.RemoteSegmentDeleted, 1, belowLogStart)
}

func TestDefaultRetentionKeepsARemoteSegmentAfterItsLastWrite(t *testing.T) {
	r := newRig(t, func(r *rig) {
		c := &r.logConfig
		c.HasOwnDefaults, c.RetainsFromWrite, c.RetentionMs = true, true, time.Hour.Milliseconds()
	})
	for range 10 {
		b := record.NewBuilder(nil, record.BatchOptions{ProducerID: -1, BaseTimestamp: 1})
		b.Append(1, nil, make([]byte, batchSize-record.HeaderSize-9))
		r.append(b.Build())
	}
	r.World.JumpWallClocks(40 * time.Minute) // before the segment is closed and copied
	r.produce(1)
	r.Until("the segment is remote", func() bool { return r.log().LocalStartOffset() == 10 })
	r.restart()
	r.settle()
	r.expect(0, 10, 0)
	r.World.JumpWallClocks(30 * time.Minute)
	r.settle()
	r.expect(10, 10)
}

func TestSegmentIsDeletedOnlyIfAllOfItIsBelowTheLogStart(t *testing.T) {
	r := filled(t, 2)
	r.deleteRecords(9)
	r.settle()
	r.expect(9, 20, 0, 10)
	r.expectRead(9, 20)
	r.deleteRecords(20)
	r.Run(3 * r.m.grace())
	r.expectOnlyMarker()
}

// An upload that timed out may still arrive after the first deletion.
func TestObjectsOfARecentCopyAreDeletedTwice(t *testing.T) {
	for age, want := range map[time.Duration]int64{0: 2, time.Minute: 1} {
		r := newRig(t)
		r.produce(11)
		r.Until("the segment is remote", func() bool { return r.log().LocalStartOffset() == 10 })
		r.Run(age)
		r.deleteRecords(10)
		r.Until("it is deleted", func() bool { return len(r.logKeys()) == 0 })
		if r.Run(r.m.grace() - interval); r.meter().DeleteRequests != 1 {
			t.Errorf("age %v: the second deletion does not wait", age)
		}
		r.settle()
		r.expectOnlyMarker()
		if r.expectEvents(event.RemoteSegmentDeleted, 1, ""); r.meter().DeleteRequests != want {
			t.Errorf("age %v: %d deletions, want %d", age, r.meter().DeleteRequests, want)
		}
	}
}

func TestFailedDeletionShowsAsLagAndIsResumedAfterARestart(t *testing.T) {
	r := filled(t, 2)
	denied := r.bucket.Inject(simstore.Fault{Kind: simstore.Reject, Ops: simstore.OpDelete})
	r.deleteRecords(10)
	r.settle()
	r.expectEvents(event.RemoteStoreFailing, 1, "deleting")
	if m := r.meter(); m.DeleteErrors == 0 || m.DeleteLagSegments != 1 ||
		m.DeleteLagBytes != segmentSize || m.SizeBytes != segmentSize {
		t.Errorf("%+v", m)
	}
	denied.Heal()
	r.restart()
	r.awaitClaims()
	r.expect(10, 20, 10)
	r.expectEvents(event.RemoteSegmentDeleted, 1, resumed)
}

func TestDisabledTieringDeletesTheRemoteSegmentsOnlyIfTheTopicSaysSo(t *testing.T) {
	for _, deletes := range []bool{true, false} {
		r := filled(t, 2)
		r.logConfig.Tiered, r.topic.DeleteOnDisable = false, deletes
		r.reconfigure()
		r.Run(2 * r.m.grace())
		if deletes {
			r.expectOnlyMarker()
			r.expectEvents(event.RemoteSegmentDeleted, 2, turnedOff)
		} else if len(r.logKeys()) != 2 || len(r.m.partitions) > 0 {
			t.Errorf("the store has %v, the manager %d partitions", r.logKeys(), len(r.m.partitions))
		}
	}
}

func TestDeletedTopicLeavesNoObjectAndKeepsItsCounters(t *testing.T) {
	r := filled(t, 2)
	r.expectRead(0, 1)
	before := r.meter()
	r.Apply(&metadata.RemoveTopicRecord{TopicID: topicID})
	r.Run(3 * r.m.grace())
	r.expectOnlyMarker()
	r.expectEvents(event.RemoteSegmentDeleted, 2, topicDeleted)
	m := r.m.Measure()
	if d := m.Deleted; len(m.Topics) > 0 || d.CopyBytes != before.CopyBytes || d.CopyRequests != 2 ||
		d.FetchBytes != batchSize || d.FetchRequests == 0 || d.DeleteRequests < 2 ||
		len(r.m.shards[0].table.logs) > 0 {
		t.Errorf("%+v", m)
	}
}

func TestImageThatLacksATopicProvesItsDeletionOnlyIfItIsNewer(t *testing.T) {
	for offset, isDeleted := range map[int64]bool{99: false, 100: true, 1 << 60: false} {
		r := filled(t, 1) // its records were written at offset 100
		r.Image.SetOffset(offset, 1)
		r.Must(r.Image.Apply(&metadata.RemoveTopicRecord{TopicID: topicID}))
		r.restart()
		if r.awaitClaims(); (len(r.logKeys()) == 0) != isDeleted {
			t.Errorf("at offset %d the store has %v", offset, r.logKeys())
		}
	}
}

func TestLogStartPassesAGapOnlyIfTheStoreLacksItsRecords(t *testing.T) {
	for _, c := range []struct {
		removed  int
		logStart int64
		note     string
	}{{0, 0, "may have their objects"}, {1, 0, "may have their objects"}, {2, 20, "moves to 20"}} {
		r := filled(t, 2)
		for _, key := range r.bucket.Keys(r.cfg.Layout.Prefix(r.partition().id)) {
			if start, _, _ := r.cfg.Layout.ParseKey(key); start < int64(10*c.removed) {
				r.bucket.RemoveObject(key)
			}
		}
		r.restart(metadataTopic + "-0")
		r.settle()
		r.expectEvents(event.RemoteRecordsMissing, 1, c.note)
		if got := r.log().LogStartOffset(); got != c.logStart {
			t.Errorf("%+v: log start %d", c, got)
		}
	}
}

// Apache Kafka's records lack the offset at which their topic existed.
func TestSegmentsOfKafkaGoAtOnceIfTheBrokerSeesTheirTopicDeleted(t *testing.T) {
	r := newRig(t)
	r.Image.SetOffset(0, 1)
	r.produce(11)
	r.settle()
	r.Image.SetOffset(200, 1)
	r.Apply(&metadata.RemoveTopicRecord{TopicID: topicID})
	if r.settle(); len(r.logKeys()) != 1 {
		t.Fatal("the segment is deleted without evidence")
	}
	r.m.ticker.Stop()
	r.m.Apply(r.Image, &metadata.Delta{Deleted: []metadata.TopicRef{{Name: "t", ID: topicID}}})
	if r.settle(); len(r.logKeys()) > 0 {
		t.Error("the segment is kept")
	}
}

func TestTopicThatIsDeletedDuringACopyAndAnOutageLeavesNoObject(t *testing.T) {
	r := filled(t, 1)
	lost := r.bucket.Inject(simstore.Fault{Kind: simstore.LoseResponse, Ops: simstore.OpPut})
	denied := r.bucket.Inject(simstore.Fault{Kind: simstore.Reject, Ops: simstore.OpDelete})
	r.produce(10)
	r.Until("the upload has begun", func() bool { return lost.Effects() > 0 })
	if r.Apply(&metadata.RemoveTopicRecord{TopicID: topicID}); r.isUploading() {
		t.Error("the upload is not canceled")
	}
	r.settle()
	denied.Heal()
	r.Run(4 * r.m.grace())
	if r.expectOnlyMarker(); r.m.Measure().Deleted.DeleteErrors == 0 ||
		len(r.m.janitor.abandoned) > 0 {
		t.Errorf("%+v, abandoned %v", r.m.Measure().Deleted, r.m.janitor.abandoned)
	}
}

func (r *rig) isUploading() bool {
	return slices.ContainsFunc(r.m.store.requests, func(q *request) bool { return q.op == opWrite })
}

func TestDeposedLeaderDeletesNothingThatWaitedForASlot(t *testing.T) {
	r := filled(t, 2)
	r.m.expirers.acquire(func() {})
	r.deleteRecords(10)
	r.settle()
	r.Elect(topicID, 2)
	r.m.expirers.release()
	r.settle()
	r.expect(10, 20, 0, 10)
	r.Elect(topicID, 1)
	r.settle()
	r.expect(10, 20, 10)
}

func TestGapIsClosedOnceTheStoreCanBeListed(t *testing.T) {
	r := filled(t, 1)
	for _, key := range r.bucket.Keys(r.cfg.Layout.Prefix(r.partition().id)) {
		r.bucket.RemoveObject(key)
	}
	denied := r.bucket.Inject(simstore.Fault{Kind: simstore.Reject, Ops: simstore.OpList})
	r.restart(metadataTopic + "-0")
	r.produce(10) // its copy begins where the gap ends
	r.settle()
	r.expectEvents(event.RemoteRecordsMissing, 0, "")
	denied.Heal()
	r.settle()
	r.expect(10, 20, 10)
}
