package tier

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/twmb/franz-go/pkg/kerr"
)

// resumeWithoutMarkers loses the log, and has the new one reject its markers. The next restart or
// reconfigure ends that.
func (r *rig) resumeWithoutMarkers() {
	limit := r.logConfig.MaxMessageBytes
	r.logConfig.MaxMessageBytes = record.HeaderSize
	r.restart("t-0")
	r.settle()
	r.logConfig.MaxMessageBytes = limit
}

func (r *rig) transactional(sequence int32) record.Batch {
	o := record.BatchOptions{ProducerID: 7, BaseSequence: sequence, Transactional: true}
	return r.batch(o, batchSize)
}

func (r *rig) marker(isCommit bool) record.Batch {
	return record.BuildMarker(7, 0, record.Marker{Commit: isCommit}, r.Loop.UnixMilli())
}

func TestLeaderThatDidNotResumeRepeatsALostMarker(t *testing.T) {
	for name, elect := range map[string]func(*rig){
		"after a restart": func(r *rig) { r.restart() },
		"a former follower": func(r *rig) {
			r.restartUnder(2)
			r.settle()
			r.expectStable(5, 10)
			r.Elect(topicID, 1)
		},
		"the appended marker was truncated": func(r *rig) {
			r.reconfigure()
			r.expectAborted(5, 11)
			r.Elect(topicID, 2)
			r.log().TruncateTo(10, r.Must)
			r.settle()
			r.Elect(topicID, 1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := abortedAfterTheStore(t)
			r.resumeWithoutMarkers()
			elect(r)
			r.settle()
			r.expectLeads(0, 11)
			r.expectAborted(5, 11)
		})
	}
}

func (r *rig) expectStable(stable, logEnd int64) {
	r.Helper()
	if log := r.log(); log.LastStableOffset() != stable || log.LogEndOffset() != logEnd {
		r.Fatalf("stable up to %d of %d, want %d of %d", log.LastStableOffset(),
			log.LogEndOffset(), stable, logEnd)
	}
}

func TestProducerWaitsUntilTheLeaderKnowsTheOutcomeOfItsRemoteTransaction(t *testing.T) {
	r := abortedAfterTheStore(t)
	r.resumeWithoutMarkers()
	r.metadataErr = kerr.NetworkException
	r.restart()
	for _, b := range []record.Batch{r.transactional(1), r.marker(true)} {
		var got error
		entries := []replica.ProduceEntry{{Partition: tiered, Batch: b}}
		r.Replicas.Produce(1, time.Second, entries, nil, func(all []replica.ProduceResult) {
			got = all[0].Err
		})
		if r.settle(); got != kerr.KafkaStorageError {
			t.Fatalf("the producer got %v", got)
		}
	}
	r.append(r.batch(record.BatchOptions{ProducerID: 8}, batchSize))
	r.metadataErr = nil
	r.settle()
	r.append(r.transactional(1))
	r.append(r.marker(true))
	r.expectAborted(5, 14)
}

func TestElectedLeaderLeavesTheNextTransactionOfAProducerOpen(t *testing.T) {
	for _, metadataErr := range []error{nil, kerr.NetworkException} {
		r := abortedAfterTheStore(t)
		r.append(r.transactional(1))
		r.settle()
		r.metadataErr = metadataErr
		r.restart()
		r.settle()
		r.append(r.transactional(2))
		r.expectStable(12, 14)
	}
}

// The log lacks the marker at offset 11, and its producer has continued at that offset.
func TestElectedLeaderLeavesATransactionOpenThatContinuesAfterTheStore(t *testing.T) {
	r := abortedAfterTheStore(t)
	r.Elect(topicID, 2)
	r.log().TruncateTo(11, r.Must)
	r.settle()
	_, err := r.log().AppendAsLeader(r.transactional(1), 1, nil, nil)
	r.Must(err)
	r.Elect(topicID, 1)
	r.settle()
	r.expectStable(5, 12)
}

func TestRejectedMarkerIsRepeatedAfterTheLogStartHasPassedItsSegment(t *testing.T) {
	r := abortedAfterTheStore(t)
	r.resumeWithoutMarkers()
	r.deleteRecords(10)
	r.Run(3 * r.m.grace())
	r.reconfigure()
	r.Elect(topicID, 1)
	r.settle()
	r.expectStable(11, 11)
}

// The replay skips the corrupt abort marker at offset 6, so the transaction seems open.
func TestSoleReplicaDoesNotCommitATransactionWhoseAbortMarkerIsCorrupt(t *testing.T) {
	r := newRig(t, keepsLocalSegments)
	change := metadata.NewPartitionChange(topicID, 0)
	change.Replicas = []int32{1}
	r.Apply(change)
	r.produce(5)
	r.append(r.transactional(0))
	r.append(r.marker(false))
	r.produce(15)
	r.settle()
	r.Disk.CorruptBit("t-0/00000000000000000000.log", 6*batchSize+record.HeaderSize+2, 0)
	var snapshots []string
	for _, name := range r.Disk.Names() {
		if strings.HasPrefix(name, "t-0/") && strings.HasSuffix(name, ".snapshot") {
			snapshots = append(snapshots, name)
		}
	}
	r.restart(snapshots...)
	r.settle()
	r.expectStable(5, 22)
}

func TestAnEarlierSegmentsAbortOutranksTheSilenceOfTheLast(t *testing.T) {
	endingAt := func(end int64, aborted ...int64) span {
		s := &segment{outcomes: outcomes{true, aborted}}
		s.End = end - 1
		return span{s, end}
	}
	v := &view{spans: []span{endingAt(10, 7), endingAt(20)}}
	r := repeater{last: v.spans[1]}
	for first, want := range map[int64]bool{9: true, 10: false} {
		if got := r.isAborted(storage.ProducerState{ProducerID: 7, TxnFirstOffset: first}, v); got != want {
			t.Errorf("a transaction from offset %d on: aborted=%t", first, got)
		}
	}
}
