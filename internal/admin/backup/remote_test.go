package backup

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// tieredLeader leads t-0, whose offsets 0 to 29 are in batches of ten. It has 20 to 29 on disk.
type tieredLeader struct {
	seam.Host
	now      time.Time
	epoch    int32
	failures int   // how many more reads of remote records fail
	code     int16 // of such a read; 0: the response is empty
	sent     int   // batches
}

func (f *tieredLeader) Now() time.Time              { return f.now }
func (f *tieredLeader) Sleep(d time.Duration) error { f.now = f.now.Add(d); return nil }

func (f *tieredLeader) Parallel(n, _ int, job func(int)) {
	for i := range n {
		job(i)
	}
}

func (f *tieredLeader) Request(_ int32, req kmsg.Request) (kmsg.Response, error) {
	switch req := req.(type) {
	case *kmsg.FetchRequest:
		p := kmsg.FetchResponseTopicPartition{HighWatermark: 30}
		if at := req.Topics[0].Partitions[0].FetchOffset; at < 20 && f.failures > 0 {
			f.failures, p.ErrorCode = f.failures-1, f.code
		} else {
			f.sent, p.RecordBatches = f.sent+1, batchAt(at/10*10, 10)
		}
		t := kmsg.FetchResponseTopic{Topic: "t", Partitions: []kmsg.FetchResponseTopicPartition{p}}
		return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{t}}, nil
	case *kmsg.ListOffsetsRequest:
		offsets := map[int64]int64{earliest: 0, earliestLocal: 20, latest: 30}
		t := kmsg.ListOffsetsResponseTopic{Topic: "t"}
		t.Partitions = append(t.Partitions, kmsg.ListOffsetsResponseTopicPartition{
			Offset: offsets[req.Topics[0].Partitions[0].Timestamp],
		})
		return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{t}}, nil
	case *kmsg.OffsetForLeaderEpochRequest:
		t := kmsg.OffsetForLeaderEpochResponseTopic{}
		t.Partitions = append(t.Partitions, kmsg.OffsetForLeaderEpochResponseTopicPartition{EndOffset: 30})
		return &kmsg.OffsetForLeaderEpochResponse{Topics: []kmsg.OffsetForLeaderEpochResponseTopic{t}}, nil
	}
	return nil, errors.New("not served")
}

// backUpTo copies t-0 up to an offset, in the leader's current epoch.
func (f *tieredLeader) backUpTo(l *logCopy, end int64, skipRemote bool) error {
	p := kmsg.MetadataResponseTopicPartition{Leader: 1, LeaderEpoch: f.epoch}
	t := &sourceTopic{id: l.topicID, partitions: []kmsg.MetadataResponseTopicPartition{p}}
	b := newBackup(Options{Host: f, Client: f, SkipRemote: skipRemote}, retryFor)
	b.cluster.view, b.logs = &view{topics: map[string]*sourceTopic{"t": t}}, []*logCopy{l}
	l.isTiered = true
	return b.copyTo(sample{l.partition: {end, f.epoch}})
}

// storeFailures are how Lockstep and Apache Kafka respond while they cannot read the store.
var storeFailures = []int16{
	0, kerr.KafkaStorageError.Code, kerr.UnknownServerError.Code, kerr.OffsetOutOfRange.Code,
}

func TestBackupWaitsForRemoteRecords(t *testing.T) {
	for _, code := range storeFailures {
		l, leader := emptyLog(t), &tieredLeader{failures: 10 * emptyAnswers, code: code}
		must(t, leader.backUpTo(l, 30, false))
		if leader.sent != 3 || l.passedTo != 0 {
			t.Errorf("code %d: %d of 3 batches were copied", code, leader.sent)
		}
		mustOpen(t, l, 0, 30)
	}
}

func TestBackupFailsWhileTheStoreStaysDown(t *testing.T) {
	for _, code := range storeFailures {
		l, leader := emptyLog(t), &tieredLeader{failures: 1 << 30, code: code}
		err := leader.backUpTo(l, 30, false)
		const want = "t-0: offsets 0 to 19 are in the remote store, and broker 1 does not return them"
		if err == nil || !strings.Contains(err.Error(), want) || l.next != 0 {
			t.Errorf("code %d: the copy is at offset %d: %v", code, l.next, err)
		}
	}
}

func TestSkipRemoteNeedsNoStore(t *testing.T) {
	l, leader := emptyLog(t), &tieredLeader{}
	must(t, leader.backUpTo(l, 10, false)) // local retention then overtakes the backup
	leader.epoch, leader.failures = 1, 1<<30
	must(t, leader.backUpTo(l, 30, true))
	if !l.skipsRemote {
		t.Error("the copy does not know that it is incomplete")
	}
	mustOpen(t, l, 20, 30)
}

func TestSlowStoreOfANewLeaderDoesNotRestartTheCopy(t *testing.T) {
	l, leader := emptyLog(t), &tieredLeader{}
	must(t, leader.backUpTo(l, 20, false))
	leader.epoch, leader.failures, leader.sent = 1, 3, 0
	must(t, leader.backUpTo(l, 30, false))
	if leader.sent != 2 { // one to compare the logs, and the new one
		t.Errorf("the new leader sent %d batches", leader.sent)
	}
}

// Earlier releases copied these from Apache Kafka like any other config and topic.
func TestOlderBackupLosesTheSourcesRemoteMetadata(t *testing.T) {
	set := func(topic, key, value string) metadata.Record {
		return &metadata.ConfigRecord{
			ResourceType: metadata.ResourceTopic, ResourceName: topic, Name: key, Value: &value,
		}
	}
	m := &Manifest{Topics: []Topic{{Name: remoteMetadataTopic}, {Name: "a"}, {Name: "b"}}}
	kept := set("b", topicTieringKey, "false")
	records := m.takeTiering([]metadata.Record{
		set(remoteMetadataTopic, "retention.ms", "-1"), set("a", topicTieringKey, "TRUE"), kept,
	})
	if len(m.Topics) != 2 || !m.Topics[0].Tiered || m.Topics[1].Tiered {
		t.Errorf("topics: %+v", m.Topics)
	}
	if len(records) != 1 || records[0] != kept {
		t.Errorf("records: %+v", records)
	}
}
