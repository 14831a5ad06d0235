package tier

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/twmb/franz-go/pkg/kerr"
)

func (r *rig) spoilSnapshot(segment int) {
	r.bucket.Spoil(strings.TrimSuffix(r.logKeys()[segment], ".log")+".snapshot", simstore.Removed)
}

func TestFollowerContinuesAfterTheFirstUsableSegmentThatReachesTheLeadersDisk(t *testing.T) {
	for name, c := range map[string]struct {
		localStart, epochEnd int64
		arrange              func(*rig)
		want                 int64 // -1: none
	}{
		"at a segment's end":      {20, 31, func(*rig) {}, 20},
		"within a segment":        {11, 31, func(*rig) {}, 20},
		"after all segments":      {31, 31, func(*rig) {}, -1},
		"the epoch ends with it":  {20, 20, func(*rig) {}, 20},
		"the epoch ends within":   {20, 19, func(*rig) {}, -1},
		"its snapshot is missing": {20, 31, func(r *rig) { r.spoilSnapshot(1) }, 30},
		"the last tiered offset":  {10, 31, func(r *rig) { r.dynamic.FetchLastTiered = true }, 30},
		"an empty follower":       {10, 31, func(*rig) {}, 10},
	} {
		r := filled(t, 3)
		c.arrange(r)
		r.restartUnder(2, "t-0")
		got, result := int64(-1), storage.ErrPending
		r.partition().Restore(replica.LeaderLog{
			LocalStart: c.localStart,
			EndOfEpoch: func(_ int32, done func(int64, error)) { done(c.epochEnd, nil) },
			StartAfter: func(s storage.RemoteState) error { got = s.End; return nil },
		}, func(err error) { result = err })
		r.settle()
		if got != c.want || c.want >= 0 && result != nil ||
			c.want < 0 && !errors.Is(result, errNoSegment) {
			t.Errorf("%s: continues at %d, want %d; %v", name, got, c.want, result)
		}
		m := r.meter()
		if m.AuxStateRequests == 0 || (m.AuxStateErrors > 0) != (c.want < 0) || r.m.restorers.used > 0 {
			t.Errorf("%s: %+v, %d slots in use", name, m, r.m.restorers.used)
		}
	}
}

func TestRestorationEndsWithTheErrorOfTheLeaderOrOfTheStore(t *testing.T) {
	for leaderErr, want := range map[error]error{
		kerr.FencedLeaderEpoch: kerr.FencedLeaderEpoch, nil: disk.ErrStoreRejected,
	} {
		r := filled(t, 1)
		r.bucket.Inject(simstore.Fault{Kind: simstore.Reject})
		var got error
		r.partition().Restore(replica.LeaderLog{
			EndOfEpoch: func(_ int32, done func(int64, error)) { done(11, leaderErr) },
		}, func(err error) { got = err })
		if r.settle(); !errors.Is(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
	}
}

func TestLeaderRestoresFollowersOnlyFromASegmentThatReachesItsDisk(t *testing.T) {
	r := filled(t, 2)
	if !r.partition().CanRestoreFollowers() {
		t.Error("not with all segments")
	}
	r.restart(metadataTopic + "-0")
	if r.settle(); r.partition().CanRestoreFollowers() {
		t.Error("also without any")
	}
}

func (r *rig) expectLeads(logStart, logEnd int64) {
	r.Helper()
	p, log := r.Replicas.Partition(tiered), r.log()
	if !p.IsLeader() || log.LogStartOffset() != logStart || log.LogEndOffset() != logEnd {
		r.Fatalf("%v with offsets %d to %d, want the leader with %d to %d", p.Role(),
			log.LogStartOffset(), log.LogEndOffset(), logStart, logEnd)
	}
}

func TestLeaderThatLostItsLogContinuesAfterTheStoreWithItsProducers(t *testing.T) {
	r := newRig(t)
	r.produce(15)
	r.Elect(topicID, 1)
	r.append(r.batch(record.BatchOptions{ProducerID: 7}, batchSize))
	r.produce(15)
	r.settle()
	r.deleteRecords(10)
	r.settle()
	r.restart("t-0")
	r.expectLeads(10, 30)
	r.expectEvents(event.RemoteLogResumed, 1, "continues after the last remote segment")
	r.expectRead(10, 30)
	if producers, err := r.Replicas.Producers(tiered); len(producers) != 1 ||
		r.log().EpochAt(14) != 0 {
		t.Errorf("producers %v, %v; epochs %v", producers, err, r.log().Epochs())
	}
}

func TestDeletedRecordsStayDeletedAfterTheLossOfTheLastDisk(t *testing.T) {
	for _, mayDelete := range []bool{true, false} {
		for _, start := range []int64{5, 10, 15, 20} {
			r := filled(t, 2)
			if !mayDelete {
				r.writeClaim(otherProcess, remotelog.Claim{Offset: 2, Renewal: 1})
				r.settle()
			}
			r.deleteRecords(start)
			r.Run(3 * r.m.grace())
			recorded := r.m.shards[0].next
			if r.settle(); r.m.shards[0].next != recorded {
				t.Errorf("start %d: the leader keeps writing metadata", start)
			}
			r.restart("t-0")
			r.expectLeads(start, 20)
		}
	}
}

// The first segment has epoch 1 from offset 5 to 9. Another copy begins with that epoch.
func TestLogStartIsNotRecordedWithASegmentThatWouldHideALongerOne(t *testing.T) {
	for _, c := range []struct {
		state     remotelog.State
		end, want int64
	}{
		{remotelog.CopyFinished, 14, 0}, {remotelog.CopyStarted, 14, 0}, {remotelog.CopyFinished, 9, 3},
	} {
		r := newRig(t, keepsLocalSegments)
		r.produce(5)
		r.Elect(topicID, 1)
		r.produce(11)
		r.settle()
		first := r.partition().remote().segments[0]
		other := &segment{Segment: first.Segment}
		other.ID[0]++
		other.Start, other.End, other.State, other.Epochs = 5, c.end, c.state, first.Epochs[1:]
		r.m.shards[0].table.add(other)
		r.deleteRecords(3)
		r.partition().recordLogStart()
		if r.settle(); first.deletedBelow != c.want {
			t.Errorf("%+v: recorded %d", c, first.deletedBelow)
		}
	}
}

// The leader of epoch 0 has deleted records whose offsets an unclean election has used again.
func TestRecordedLogStartOfAnotherHistoryIsIgnored(t *testing.T) {
	r := newRig(t, keepsLocalSegments)
	r.produce(11)
	r.settle()
	r.partition().remote().segments[0].deletedBelow = 8
	r.Elect(topicID, 2)
	r.log().TruncateTo(3, r.Must)
	r.settle()
	r.Elect(topicID, 1)
	r.produce(10)
	r.partition().adoptLogStart()
	r.expectLeads(3, 13)
}

func TestLeaderThatCannotLoadTheLastCheckpointTakesItsEpochsFromTheSegments(t *testing.T) {
	r := newRig(t)
	for _, batches := range []int{5, 10, 16} {
		r.produce(batches)
		r.Elect(topicID, 1)
	}
	r.settle()
	r.bucket.Inject(simstore.Fault{Kind: simstore.Reject})
	r.restart("t-0")
	r.Run(r.dynamic.ResumeTimeout + interval)
	r.expectLeads(0, 30)
	for offset, b := range r.batches[:30] {
		if got := r.log().EpochAt(int64(offset)); got != b.LeaderEpoch() {
			t.Fatalf("offset %d: epoch %d, want %d", offset, got, b.LeaderEpoch())
		}
	}
}

// Producer 7 aborts a transaction within the segment. All three have one open at its end.
func TestResumedLeaderRepeatsTheMarkersThatWereNotCopied(t *testing.T) {
	r := newRig(t)
	send := func(id int64, sequence int32) {
		o := record.BatchOptions{ProducerID: id, BaseSequence: sequence, Transactional: true}
		r.append(r.batch(o, batchSize))
	}
	end := func(id int64, isCommit bool) {
		r.append(record.BuildMarker(id, 0, record.Marker{Commit: isCommit}, r.Loop.UnixMilli()))
	}
	send(7, 0)
	end(7, false)
	send(7, 1)
	send(8, 0)
	send(9, 0)
	r.produce(6)
	end(7, true)
	end(8, false)
	end(9, true)
	send(9, 1)
	end(9, false)
	r.settle()
	r.restart("t-0")
	r.expectLeads(0, 13)
	aborted := r.log().AbortedTxns(0, 13)
	if r.log().LastStableOffset() != 13 || len(aborted) != 1 || aborted[0].FirstOffset != 3 {
		t.Errorf("stable up to %d, aborted %v", r.log().LastStableOffset(), aborted)
	}
}

// abortedAfterTheStore has a transaction at offset 5 whose abort marker is not copied.
func abortedAfterTheStore(t *testing.T) *rig {
	r := newRig(t)
	r.produce(5)
	r.append(r.batch(record.BatchOptions{ProducerID: 7, Transactional: true}, batchSize))
	r.produce(5)
	r.append(record.BuildMarker(7, 0, record.Marker{}, r.Loop.UnixMilli()))
	r.settle()
	return r
}

func (r *rig) expectAborted(first, stable int64) {
	r.Helper()
	got, aborted := r.log().LastStableOffset(), r.log().AbortedTxns(0, stable)
	if got != stable || len(aborted) != 1 || aborted[0].FirstOffset != first {
		r.Fatalf("stable up to %d, want %d; aborted %v", got, stable, aborted)
	}
}

func TestResumedLeaderRepeatsAMarkerOnceItsDiskHasSpace(t *testing.T) {
	r := abortedAfterTheStore(t)
	down := r.bucket.Inject(simstore.Fault{Kind: simstore.Reject})
	r.Env.Disk = storage.NewPatientDisk(r.Env, nil)
	r.restart("t-0")
	r.Run(interval)
	r.Disk.SetCapacity(1)
	entries := []replica.ProduceEntry{{
		Partition: event.Partition{Topic: metadataTopic},
		Batch:     r.batch(record.BatchOptions{ProducerID: record.NoProducerID}, batchSize),
	}}
	r.Replicas.Produce(1, time.Second, entries, nil, func([]replica.ProduceResult) {})
	r.Until("the disk is full", r.log().IsFull)
	down.Heal()
	r.Until("the replica leads", r.Replicas.Partition(tiered).IsLeader)
	r.Disk.SetCapacity(0)
	r.settle()
	r.expectAborted(5, 11)
	r.expectEvents(event.RemoteMarkerLost, 1, "offset 5 has lost its marker")
}

func TestResumedLeaderRepeatsAMarkerOfDeletedRecords(t *testing.T) {
	r := abortedAfterTheStore(t)
	r.writeClaim(otherProcess, remotelog.Claim{Offset: 2, Renewal: 1}) // the segment stays
	r.settle()
	r.deleteRecords(10)
	r.settle()
	r.restart("t-0")
	r.settle()
	r.expectLeads(10, 11)
	if stable := r.log().LastStableOffset(); stable != 11 {
		t.Errorf("stable up to %d, want 11", stable)
	}
}

func TestRejectedMarkerPrecedesTheNextBatchOfItsProducer(t *testing.T) {
	r := abortedAfterTheStore(t)
	limit := r.logConfig.MaxMessageBytes
	r.logConfig.MaxMessageBytes = record.HeaderSize
	r.restart("t-0")
	r.settle()
	r.expectLeads(0, 10)
	r.logConfig.MaxMessageBytes = limit
	r.reconfigure()
	o := record.BatchOptions{ProducerID: 7, BaseSequence: 1, Transactional: true}
	r.append(r.batch(o, batchSize))
	r.append(record.BuildMarker(7, 0, record.Marker{Commit: true}, r.Loop.UnixMilli()))
	r.expectAborted(5, 13)
}

func TestResumedLeaderReportsATransactionWithAnUnknownOutcome(t *testing.T) {
	r := newRig(t)
	r.append(r.batch(record.BatchOptions{ProducerID: 7, Transactional: true}, batchSize))
	r.produce(10)
	r.append(record.BuildMarker(7, 0, record.Marker{Commit: true}, r.Loop.UnixMilli()))
	r.settle()
	down := r.bucket.Inject(simstore.Fault{Kind: simstore.Reject})
	r.restart("t-0")
	r.partition().remote().segments[0].outcomes = outcomes{} // as in a copy of Apache Kafka
	down.Heal()
	r.settle()
	r.expectLeads(0, 10)
	r.expectEvents(event.RemoteLogResumed, 1, "the transaction at offset 0 has lost its marker")
	r.expectEvents(event.RemoteMarkerLost, 0, "")
}

func TestEmptyLeaderSkipsTheOffsetsOfDeletedSegments(t *testing.T) {
	r := filled(t, 2)
	r.deleteRecords(20)
	r.Run(3 * r.m.grace())
	r.restart("t-0")
	r.expectLeads(20, 20)
	r.expectEvents(event.RemoteLogResumed, 1, "are deleted")
}

func TestElectedReplicaWaitsForTheStoreUntilItsTimeout(t *testing.T) {
	for name, c := range map[string]struct {
		obstruct         func(*rig) (remedy func())
		obstacle, caveat string
		end              int64 // after the timeout
	}{
		"the store": {
			func(r *rig) func() { return r.bucket.Inject(simstore.Fault{Kind: simstore.Reject}).Heal },
			"segment ", "producers and open transactions are unknown", 20},
		"the metadata": {
			func(r *rig) func() {
				r.metadataErr = kerr.NetworkException
				return func() { r.metadataErr = nil }
			}, "is unavailable", "may be used again", 0},
	} {
		for _, isRemedied := range []bool{true, false} {
			t.Run(name, func(t *testing.T) {
				r := filled(t, 2)
				remedy := c.obstruct(r)
				r.restart("t-0")
				if r.Run(r.dynamic.ResumeTimeout - 4*time.Second); !r.Replicas.Partition(tiered).IsResuming() {
					t.Fatal("the replica does not wait")
				}
				r.expectEvents(event.RemoteResumeWaiting, 1, c.obstacle)
				if isRemedied {
					remedy()
					r.settle()
					r.expectLeads(0, 20)
					return
				}
				r.Run(5 * time.Second)
				r.expectLeads(0, c.end)
				r.expectEvents(event.RemoteLogResumed, 1, c.caveat)
			})
		}
	}
}

func TestUncleanLeaderContinuesAfterTheStoreOnlyIfItsLogEndsEarlier(t *testing.T) {
	for end, want := range map[int64]int64{15: 30, 29: 30, 30: 30, 31: 31} {
		r := newRig(t, keepsLocalSegments)
		r.produce(31)
		r.settle()
		r.Elect(topicID, 2)
		r.log().TruncateTo(end, r.Must)
		r.settle()
		r.electUncleanly()
		r.settle()
		r.expectLeads(0, want)
		if keepsLog := r.log().LocalStartOffset() == 0; keepsLog != (end >= 30) {
			t.Errorf("a log up to %d has local start %d", end, r.log().LocalStartOffset())
		}
	}
}

func (r *rig) electUncleanly() {
	change := metadata.NewPartitionChange(topicID, 0)
	change.Leader, change.LeaderRecoveryState = 1, 1
	r.Apply(change)
}
