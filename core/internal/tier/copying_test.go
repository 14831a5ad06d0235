package tier

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestClosedSegmentsAreCopiedOnceAndThenLeaveTheDisk(t *testing.T) {
	for name, change := range map[string]func(*rig){
		"Kafka's layout":              func(*rig) {},
		"Aiven's layout":              func(r *rig) { r.cfg.Layout = remotelog.AivenLayout("p/", 1024) },
		"metadata on another broker":  func(r *rig) { r.cfg.NodeID = 3 },
		"no room for custom metadata": func(r *rig) { r.cfg.CustomMetadataSize = 0 },
		"a store with a long latency": func(r *rig) {
			r.bucket.Inject(simstore.Fault{Kind: simstore.Slow, Delay: 4 * distantStore})
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := filled(t, 3, change)
			r.expect(0, 30, 0, 10, 20)
			r.expectEvents(event.RemoteCopyFinished, 3, "")
			want := TopicMeter{
				Topic: "t", CopyBytes: 3 * segmentSize, CopyRequests: 3, SizeBytes: 3 * segmentSize,
				Segments: 3,
			}
			if got := r.meter(); got != want || r.segments != 3 {
				t.Errorf("%+v, and %d segments in memory", got, r.segments)
			}
			r.restart()
			r.expectRead(0, 30)
			r.settle()
			r.expect(0, 30, 0, 10, 20)
		})
	}
}

func TestCopyLagHoldsSegmentsBackByAgeOrSize(t *testing.T) {
	for _, c := range []struct {
		topic        TopicConfig
		early, later int // copies after some seconds, and after a minute
	}{
		{TopicConfig{CopyLagMs: 0, CopyLagBytes: 1 << 20}, 3, 3},
		{TopicConfig{CopyLagMs: 1 << 20, CopyLagBytes: 0}, 3, 3},
		{TopicConfig{CopyLagMs: -1, CopyLagBytes: -1}, 3, 3},
		{TopicConfig{CopyLagMs: 30_000, CopyLagBytes: -1}, 0, 3},
		{TopicConfig{CopyLagMs: -1, CopyLagBytes: segmentSize + batchSize}, 2, 2},
		{TopicConfig{CopyLagMs: 30_000, CopyLagBytes: segmentSize + batchSize + 1}, 1, 3},
		{TopicConfig{CopyDisabled: true}, 0, 0},
	} {
		r := newRig(t, func(r *rig) { r.topic = c.topic })
		r.produce(31)
		r.settle()
		early, m := len(r.logKeys()), r.meter()
		if r.Run(time.Minute); early != c.early || len(r.logKeys()) != c.later {
			t.Errorf("%+v: %d copies, and later %d", c, early, len(r.logKeys()))
		}
		lag := int64(3 - early)
		if !c.topic.CopyDisabled && (m.CopyLagSegments != lag || m.CopyLagBytes != lag*segmentSize) {
			t.Errorf("%+v: %+v", c, m)
		}
	}
}

func TestSegmentWithAnOpenTransactionIsNotCopied(t *testing.T) {
	r := newRig(t)
	r.produce(10)
	r.append(r.batch(record.BatchOptions{ProducerID: 7, Transactional: true}, batchSize))
	r.produce(10)
	r.settle()
	r.expect(0, 10, 0)
	r.append(record.BuildMarker(7, 0, record.Marker{Commit: true}, r.Loop.UnixMilli()))
	r.settle()
	r.expect(0, 20, 0, 10)
}

func TestCopyQuotaSpacesTheUploads(t *testing.T) {
	r := newRig(t)
	r.dynamic.CopyBytesPerSecond = segmentSize / 10
	r.reconfigure()
	r.produce(31)
	for want := 1; want <= 3; want++ {
		if r.Run(5 * time.Second); len(r.logKeys()) != want {
			t.Fatalf("%d copies, want %d", len(r.logKeys()), want)
		}
		r.Run(5 * time.Second)
	}
}

func TestFailedCopyKeepsTheLocalSegmentAndIsRepeatedUnderItsID(t *testing.T) {
	for name, fault := range map[string]simstore.Fault{
		"uploads hang":             {Kind: simstore.Hang, Ops: simstore.OpPut},
		"uploads get no response":  {Kind: simstore.LoseResponse, Ops: simstore.OpPut},
		"uploads are rejected":     {Kind: simstore.Reject, Ops: simstore.OpPut},
		"the store is unavailable": {Kind: simstore.Unavailable},
		"downloads hang":           {Kind: simstore.Hang, Ops: simstore.OpGet},
	} {
		t.Run(name, func(t *testing.T) {
			r := filled(t, 1)
			injected := r.bucket.Inject(fault)
			r.produce(10)
			r.Run(20 * interval)
			r.expectEvents(event.RemoteStoreFailing, 1, "")
			m := r.m.Measure()
			if r.log().LocalStartOffset() != 10 || !m.StoreFailing || m.Topics[0].CopyErrors == 0 ||
				injected.Effects() > 80 {
				t.Fatalf("local start %d, %d requests, %+v", r.log().LocalStartOffset(), injected.Effects(), m)
			}
			injected.Heal()
			r.Run(10 * interval)
			r.expect(0, 20, 0, 10)
			r.expectEvents(event.RemoteStoreRecovered, 1, "")
			r.expectEvents(event.RemoteSegmentDeleted, 0, "")
			r.expectRead(0, 20)
		})
	}
}

func TestCopyCountsOnlyOnceItWasReadBack(t *testing.T) {
	r := filled(t, 1)
	isSpoiled := true
	r.bucket.Observe(func(c simstore.Change) {
		if isSpoiled && slices.Contains(r.logKeys(), c.Key) {
			r.bucket.Spoil(c.Key, simstore.Corrupt)
		}
	})
	r.produce(10)
	r.Run(5 * interval)
	r.expect(0, 10, 0, 10)
	r.expectEvents(event.RemoteCopyFinished, 1, "")
	if m := r.meter(); m.CorruptReads == 0 || m.CopyRequests > 7 {
		t.Errorf("%+v", m)
	}
	isSpoiled = false
	r.settle()
	r.expect(0, 20, 0, 10)
	r.expectRead(10, 20)
}

func TestCopyThatIsSpoiledWhileItsSegmentIsLocalIsMadeAgain(t *testing.T) {
	for _, harm := range []simstore.Harm{simstore.Corrupt, simstore.Removed, simstore.Archived} {
		r := newRig(t, keepsLocalSegments)
		r.produce(11)
		r.settle()
		r.expect(0, 0, 0)
		r.bucket.Spoil(r.logKeys()[0], harm)
		r.logConfig.LocalRetentionBytes = 1
		r.reconfigure()
		r.settle()
		r.expect(0, 10, 0, 0)
		r.expectRead(0, 10)
	}
}

func TestFollowerDeletesOnlyWhatItHasJustReadBack(t *testing.T) {
	r := newRig(t, keepsLocalSegments)
	r.produce(21)
	r.settle()
	r.Elect(topicID, 2)
	outage := r.bucket.Inject(simstore.Fault{Kind: simstore.Unavailable})
	r.bucket.Spoil(r.logKeys()[1], simstore.Removed)
	r.logConfig.LocalRetentionBytes = 1
	r.reconfigure()
	r.expect(0, 0, 0, 10)
	outage.Heal()
	r.settle()
	r.expect(0, 10, 0, 10)
	r.bucket.Restore(r.logKeys()[1])
	r.Run(10 * interval)
	r.expect(0, 20, 0, 10)
}

func TestCorruptLocalSegmentIsNotCopied(t *testing.T) {
	r := newRig(t, func(r *rig) { r.topic.CopyDisabled = true })
	r.produce(11)
	r.settle()
	r.Disk.CorruptBit("t-0/00000000000000000000.log", 5*batchSize+100, 1)
	r.topic.CopyDisabled = false
	r.reconfigure()
	r.expectEvents(event.RemoteCopyFinished, 0, "")
	isReport := func(e event.Event) bool { return e.Kind == event.LocalSegmentCorrupt }
	if !slices.ContainsFunc(r.Events, isReport) || r.meter().CopyErrors == 0 {
		t.Errorf("no report: %+v", r.meter())
	}
}

func TestAbandonedCopyLeavesNoObjectEvenIfItsUploadLandsLate(t *testing.T) {
	for name, abandon := range map[string]func(*rig){
		"another broker leads": func(r *rig) { r.Elect(topicID, 2) },
		"copies are disabled":  func(r *rig) { r.topic.CopyDisabled = true; r.reconfigure() },
	} {
		t.Run(name, func(t *testing.T) {
			r := filled(t, 1)
			r.m.prober.Stop() // a claim would hang too
			late := r.bucket.Inject(simstore.Fault{
				Kind: simstore.LandLate, Ops: simstore.OpPut, Delay: timeout,
			})
			r.produce(10)
			r.Until("the upload has begun", func() bool { return late.Effects() > 0 })
			late.Heal()
			r.m.probe()
			abandon(r)
			r.Run(3 * r.m.grace())
			r.expect(0, 10, 0)
			r.expectEvents(event.RemoteSegmentDeleted, 1, unfinished)
			r.expectEvents(event.RemoteStoreFailing, 0, "")
			if r.segments != 1 || len(r.m.janitor.abandoned) > 0 || r.meter().CopyErrors > 0 {
				t.Errorf("%d segments, abandoned %v, %+v", r.segments, r.m.janitor.abandoned, r.meter())
			}
		})
	}
}

func TestUnfinishedCopyOfACrashedLeaderGoesOnceItIsReplaced(t *testing.T) {
	r := filled(t, 1)
	lost := r.bucket.Inject(simstore.Fault{Kind: simstore.LoseResponse, Ops: simstore.OpPut})
	r.produce(10)
	r.Until("the log object is stored", func() bool { return len(r.logKeys()) == 2 })
	r.topic.CopyDisabled = true
	r.restart()
	r.settle()
	r.expect(0, 10, 0, 10)
	lost.Heal()
	r.topic.CopyDisabled = false
	r.reconfigure()
	r.expect(0, 20, 0, 10)
	r.expectEvents(event.RemoteSegmentDeleted, 1, unfinished)
}

func TestOutageOfTheMetadataTopicIsReportedOnceAndDelaysCopies(t *testing.T) {
	for name, errOf := range map[string]func(*rig) *error{
		"reads":  func(r *rig) *error { return &r.metadataErr },
		"writes": func(r *rig) *error { return &r.writeErr },
	} {
		t.Run(name, func(t *testing.T) {
			r := filled(t, 1)
			*errOf(r) = kerr.NotEnoughReplicas
			r.produce(10)
			r.Run(timeout / 2)
			r.expectEvents(event.RemoteMetadataFailing, 0, "")
			r.Run(5 * timeout)
			r.expectEvents(event.RemoteMetadataFailing, 1, "NOT_ENOUGH_REPLICAS")
			if r.expect(0, 10, 0); !r.m.Measure().MetadataFailing {
				t.Error("the meter shows no outage")
			}
			*errOf(r) = nil
			r.settle()
			r.expect(0, 20, 0, 10)
			if r.expectEvents(event.RemoteMetadataRecovered, 1, ""); r.m.Measure().MetadataFailing {
				t.Error("the meter shows an outage")
			}
		})
	}
}

func TestWrongStoreIsReportedAndGetsNoCopyAndNoDeletion(t *testing.T) {
	r := filled(t, 2)
	mount := r.bucket.Unmount(1)
	r.settle()
	r.deleteRecords(10)
	r.produce(10)
	r.Run(5 * interval)
	r.expect(10, 20, 0, 10)
	r.expectEvents(event.RemoteSegmentDeleted, 0, "")
	isReport := func(e event.Event) bool { return e.Kind == event.RemoteStoreUnmarked }
	if !slices.ContainsFunc(r.Events, isReport) || !r.m.Measure().StoreFailing {
		t.Error("the store is not reported")
	}
	mount()
	r.Run(5 * interval)
	if r.expect(10, 30, 10, 20); r.m.Measure().StoreFailing {
		t.Error("the right store is reported")
	}
}

func TestStoreGetsItsMarkerBackOnlyIfItHasASegment(t *testing.T) {
	for _, hasSegment := range []bool{true, false} {
		r := filled(t, 1)
		if r.bucket.RemoveObject(r.markerKey()); !hasSegment {
			r.bucket.RemoveObject(r.logKeys()[0])
		}
		r.settle()
		if _, ok := r.bucket.Object(r.markerKey()); ok != hasSegment {
			t.Errorf("the store has the segment: %t, and the marker: %t", hasSegment, ok)
		}
	}
}

func TestEmptyStoreGetsItsMarkerBackAfterAllSegmentsAreDeleted(t *testing.T) {
	for _, pause := range []time.Duration{0, time.Minute} { // before and after the second deletion
		r := filled(t, 1, func(r *rig) { r.cfg.RequestTimeout = 10 * interval })
		r.deleteRecords(10)
		r.Until("it is deleted", func() bool { return len(r.logKeys()) == 0 })
		r.Run(interval + pause)
		for _, key := range r.bucket.Keys("") {
			r.bucket.RemoveObject(key)
		}
		r.produce(10)
		r.settle()
		r.expect(10, 20, 10)
		r.expectEvents(event.RemoteStoreUnmarked, 0, "")
	}
}

func TestUnfinishedDeletionContinuesWithoutTheMarkerOnlyInTheRightStore(t *testing.T) {
	r := filled(t, 1)
	denied := r.bucket.Inject(simstore.Fault{Kind: simstore.Reject, Ops: simstore.OpDelete})
	r.deleteRecords(10)
	r.settle()
	mount := r.bucket.Unmount(1)
	denied.Heal()
	if r.Run(time.Minute); r.segments != 1 || !r.m.Measure().StoreFailing {
		t.Fatal("the deletion has ended in an empty mount point")
	}
	r.bucket.RemoveObject(r.markerKey())
	mount()
	r.Run(time.Minute)
	r.expectOnlyMarker()
}

func TestNewLeaderCopiesNothingIntoAStoreThatLacksItsEarlierSegments(t *testing.T) {
	for removed, want := range map[int]int64{1: 30, 2: 20} {
		r := filled(t, 2)
		for _, key := range r.logKeys()[2-removed:] {
			r.bucket.RemoveObject(key)
		}
		r.restart()
		r.produce(10)
		r.settle()
		isReport := func(e event.Event) bool { return e.Kind == event.RemoteStoreMismatch }
		got := r.log().LocalStartOffset()
		if got != want || slices.ContainsFunc(r.Events, isReport) != (removed == 2) {
			t.Errorf("without %d of 2 segments: local start %d", removed, got)
		}
	}
}

func TestNewLeaderCopiesThoughTheOldestAndNewestRemoteSegmentsAreMissing(t *testing.T) {
	r := filled(t, 12)
	for _, key := range slices.Delete(r.logKeys(), 5, 7) {
		r.bucket.RemoveObject(key)
	}
	r.restart()
	r.produce(10)
	r.settle()
	r.expect(0, 130, 50, 60, 120)
}

func TestStopCancelsRequestsAndBeginsNoOthers(t *testing.T) {
	r := filled(t, 1)
	hang := r.bucket.Inject(simstore.Fault{Kind: simstore.Hang, Ops: simstore.OpPut})
	r.produce(10)
	r.Until("the upload has begun", func() bool { return hang.Effects() > 0 })
	r.m.Stop()
	r.Run(timeout / 2)
	before, open := r.bucket.Stats(), len(r.m.store.requests)
	if r.Run(time.Minute); r.bucket.Stats() != before || open > 0 {
		t.Errorf("%d requests were open; %+v, then %+v", open, before, r.bucket.Stats())
	}
}

func TestBacklogIsCopiedAndDeletedWithoutWaitingForTheNextTick(t *testing.T) {
	r := newRig(t, func(r *rig) { r.cfg.TaskInterval, r.topic.CopyDisabled = time.Hour, true })
	r.produce(10*(removalBatch+2) + 1)
	r.topic.CopyDisabled = false
	r.reconfigure()
	end := r.log().LogEndOffset() - 1
	if got := r.log().LocalStartOffset(); got != end {
		t.Fatalf("local start %d", got)
	}
	r.awaitClaims()
	r.deleteRecords(end)
	r.Elect(topicID, 1)
	r.settle()
	r.expect(end, end)
}

func TestCopyWhoseRecordsExpireDuringAnOutageIsAbandoned(t *testing.T) {
	r := filled(t, 1)
	outage := r.bucket.Inject(simstore.Fault{Kind: simstore.LoseResponse, Ops: simstore.OpPut})
	r.produce(10)
	r.settle()
	r.deleteRecords(20)
	outage.Heal()
	r.Run(4 * r.m.grace())
	if r.expectOnlyMarker(); r.partition().copier.attempt != nil || len(r.m.janitor.abandoned) > 0 {
		t.Error("the broker still knows the copy")
	}
}

func TestMetadataTopicIsRequestedUntilItExists(t *testing.T) {
	r := newRig(t, func(r *rig) { r.metadataErr = kerr.NotController })
	r.produce(11)
	if r.settle(); !r.m.Measure().MetadataFailing {
		t.Error("the meter shows no outage")
	}
	r.expect(0, 0)
	r.metadataErr = nil
	r.settle()
	r.expect(0, 10, 0)
}

func TestCopyContinuesAsSoonAsTheMetadataTopicHasALeaderAgain(t *testing.T) {
	r := filled(t, 1)
	slow := r.bucket.Inject(simstore.Fault{
		Kind: simstore.Slow, Ops: simstore.OpPut, Delay: interval / 2,
	})
	r.produce(10)
	r.Until("the upload has begun", func() bool { return slow.Effects() > 0 && r.isUploading() })
	r.Elect(metadataID, metadata.NoLeader)
	r.Run(10 * interval)
	r.expect(0, 10, 0, 10)
	r.Elect(metadataID, 1)
	r.m.Apply(r.Image, &metadata.Delta{Topics: []string{metadataTopic}})
	if r.Run(50 * time.Millisecond); r.m.shards[0].reads.failures > 0 {
		t.Error("the shard waits for the end of its backoff")
	}
	r.settle()
	if r.expect(0, 20, 0, 10); r.meter().CopyRequests != 2 {
		t.Errorf("%+v", r.meter())
	}
}

func TestInterruptedReadBackContinuesWhereItWas(t *testing.T) {
	for _, isFollower := range []bool{false, true} {
		r := filled(t, 1, func(r *rig) { r.cfg.TaskInterval = 2 * interval })
		if isFollower {
			keepsLocalSegments(r)
			r.reconfigure()
			r.produce(10)
			r.settle()
			r.Elect(topicID, 2)
			r.settle()
		}
		var positions []int64
		r.bucket.ObserveDownloads(func(d simstore.Download) {
			if !strings.HasSuffix(d.Key, ".log") || len(d.Bytes) < batchSize {
				return
			}
			if positions = append(positions, d.Pos/batchSize); len(positions) == 2 {
				r.Loop.After(interval/2, r.bucket.Inject(simstore.Fault{Kind: simstore.Reject}).Heal)
			}
		})
		if r.logConfig.LocalRetentionBytes = 1; !isFollower {
			r.produce(10)
		}
		r.reconfigure()
		r.Run(10 * interval)
		if r.expect(0, 20, 0, 10); len(positions) < 5 ||
			!slices.Equal(positions[:5], []int64{0, 2, 4, 6, 8}) {
			t.Errorf("follower %t: downloads at the batches %v", isFollower, positions)
		}
	}
}

func TestRunningBrokerDoesNotMarkAnEmptyMountPoint(t *testing.T) {
	r := filled(t, 1, func(r *rig) { r.cfg.IsDirectory = true })
	r.deleteRecords(10)
	r.Until("it is deleted", func() bool { return len(r.logKeys()) == 0 })
	r.Run(time.Minute)
	for _, key := range r.bucket.Keys("") {
		r.bucket.RemoveObject(key)
	}
	r.produce(10)
	r.settle()
	if _, isMarked := r.bucket.Object(r.markerKey()); isMarked {
		t.Error("the broker has marked the empty directory")
	}
	if local := r.partition().log().LocalStartOffset(); local != 10 {
		t.Errorf("the local log starts at %d", local)
	}
}

func TestCopiedSegmentLeavesTheDiskOnlyAfterABarrier(t *testing.T) {
	for _, isDisabled := range []bool{false, true} {
		r := filled(t, 1, func(r *rig) { r.coordinates = true })
		r.OnBarrier = func(done func(*kmsg.AlterPartitionResponse, error)) {
			r.Loop.Defer(func() { done(nil, kerr.NotController) })
		}
		r.produce(10)
		r.settle()
		r.expect(0, 10, 0, 10)
		if isDisabled {
			r.logConfig.Tiered = false
			r.reconfigure()
		}
		r.OnBarrier = nil
		if r.settle(); isDisabled {
			r.expect(10, 10, 0, 10)
		} else {
			r.expect(0, 20, 0, 10)
		}
	}
}
