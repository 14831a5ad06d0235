package serve

import (
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestBrokerNeverSeesALostRequest(t *testing.T) {
	c := startRaw(t, 1, nil)
	ask[*kmsg.OffsetCommitResponse](c, commitOf("", -1, 1))
	label := c.strike(Fault{Kind: LoseRequest, API: "OffsetCommit"})
	c.send(commitOf("", -1, 2))
	if _, err := c.read(); !errors.Is(err, io.EOF) {
		t.Errorf("the connection ends with %v", err)
	}
	c.pass(time.Second)
	c.wantHits(label, 1)
	if got := must[*State](t)(c.server.State()).Groups[0].Committed[0].Offset; got != 1 {
		t.Errorf("offset %d is committed", got)
	}
}

func TestThrottleIsInTheRealResponseOfAVersionThatHasTheField(t *testing.T) {
	c := startRaw(t, 1, nil)
	delay := Duration(1500 * time.Millisecond)
	label := c.strike(Fault{Kind: ThrottleRequest, API: "Metadata", Delay: delay})
	var sent []errorreply.Header
	for _, version := range []int16{2, 12, 12} {
		sent = append(sent, c.send(&kmsg.MetadataRequest{Version: version}))
	}
	for i, want := range []int32{0, 1500, 0} {
		resp := c.receive(sent[i]).(*kmsg.MetadataResponse)
		if resp.ThrottleMillis != want || len(resp.Topics) != 3 {
			t.Errorf("response %d: %d ms, %d topics", i, resp.ThrottleMillis, len(resp.Topics))
		}
	}
	c.wantHits(label, 1)

	label = c.strike(Fault{Kind: ThrottleRequest, API: "Produce", Delay: delay})
	c.send(&kmsg.ProduceRequest{Version: 9, Acks: 0})
	ask[*kmsg.MetadataResponse](c, &kmsg.MetadataRequest{Version: 12})
	c.wantHits(label, 0)
}

// hitLog begins its faults at the first Fetch, and keeps the labels of all hits.
type hitLog struct {
	faults []Fault
	hits   []string
}

func (h *hitLog) OnHealAll()         {}
func (h *hitLog) OnHit(label string) { h.hits = append(h.hits, label) }

func (h *hitLog) OnRequest(_ *run.Live, _ int32, frame []byte) (faults []Fault) {
	if header, _ := errorreply.ReadHeader(frame); header.API == kmsg.Fetch {
		faults, h.faults = h.faults, nil
	}
	return faults
}

func TestObserverLearnsOfHitsButNotOfSparedRequests(t *testing.T) {
	log := &hitLog{faults: []Fault{
		{Label: "fenced", Kind: FailRequest, API: "Fetch", Error: "FENCED_LEADER_EPOCH"},
	}}
	c := startRaw(t, 1, log)
	for i, step := range []struct {
		version              int16
		session, leaderEpoch int32
		whole, partition     int16
		hits                 []string
	}{
		{8, -1, 0, 0, 0, nil},
		{12, 1, 0, kerr.FetchSessionIDNotFound.Code, 0, nil},
		{12, 0, 0, 0, kerr.FencedLeaderEpoch.Code, []string{"fenced"}},
	} {
		req, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
		req.Version, req.SessionEpoch = step.version, step.session
		p.CurrentLeaderEpoch = step.leaderEpoch
		req.Topics = []kmsg.FetchRequestTopic{
			{Topic: "a", Partitions: []kmsg.FetchRequestTopicPartition{p}},
		}
		resp := ask[*kmsg.FetchResponse](c, req)
		var hits []string
		_ = c.server.Do(func(*run.Live) error { hits = slices.Clone(log.hits); return nil })
		if resp.ErrorCode != step.whole || !slices.Equal(hits, step.hits) ||
			step.whole == 0 && resp.Topics[0].Partitions[0].ErrorCode != step.partition {
			t.Errorf("step %d: hits %v, %+v", i, hits, resp)
		}
	}
}

// shareSession is a member of the share group g that reads a-0.
type shareSession struct {
	*rawConn
	topic [16]byte
	epoch int32
}

// fetch accepts the records up to an offset, or none for -1.
func (s *shareSession) fetch(accepted int64) kmsg.ShareFetchResponseTopicPartition {
	s.Helper()
	var p kmsg.ShareFetchRequestTopicPartition
	if accepted >= 0 {
		p.AcknowledgementBatches = []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
			{FirstOffset: accepted, LastOffset: accepted, AcknowledgeTypes: []int8{1}},
		}
	}
	resp := ask[*kmsg.ShareFetchResponse](s.rawConn, &kmsg.ShareFetchRequest{
		Version: 1, GroupID: kmsg.StringPtr("g"), MemberID: kmsg.StringPtr("m"),
		ShareSessionEpoch: s.epoch, MaxBytes: 1 << 20, MaxRecords: 10, BatchSize: 10,
		Topics: []kmsg.ShareFetchRequestTopic{
			{TopicID: s.topic, Partitions: []kmsg.ShareFetchRequestTopicPartition{p}},
		},
	})
	if s.epoch++; resp.ErrorCode != 0 {
		s.Fatal(kerr.ErrorForCode(resp.ErrorCode))
	}
	if len(resp.Topics) == 0 {
		return kmsg.ShareFetchResponseTopicPartition{}
	}
	return resp.Topics[0].Partitions[0]
}

func TestFailedSharePartitionKeepsItsSessionAndItsRecords(t *testing.T) {
	c := startRaw(t, 1, nil)
	member, epoch := joinShare(c)
	s := &shareSession{rawConn: c, topic: metadataOf(c, "a").Topics[0].TopicID}
	for range 3 { // the group's state for the partition comes into being
		ask[kmsg.Response](c, shareHeartbeat(member, epoch))
		c.pass(time.Second)
		s.fetch(-1)
	}
	producer := client(t, c.server)
	produce := func() {
		must[int](t)(0, producer.ProduceSync(t.Context(), &kgo.Record{Topic: "a"}).FirstErr())
	}
	produce()
	if p := s.fetch(-1); len(p.AcquiredRecords) != 1 {
		t.Fatalf("%+v", p)
	}
	produce()
	const notLeader = 6
	c.strike(Fault{Kind: FailRequest, API: "ShareFetch", Error: "6"})
	if p := s.fetch(0); p.ErrorCode != notLeader || p.AcknowledgeErrorCode != notLeader ||
		p.CurrentLeader.LeaderID != -1 {
		t.Errorf("the failed fetch: %+v", p)
	}
	c.strike(Fault{Kind: FailRequest, API: "ShareAcknowledge", Error: "6"})
	batches := []kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
		{AcknowledgeTypes: []int8{1}},
	}
	resp := ask[*kmsg.ShareAcknowledgeResponse](c, &kmsg.ShareAcknowledgeRequest{
		Version: 1, GroupID: kmsg.StringPtr("g"), MemberID: &member, ShareSessionEpoch: s.epoch,
		Topics: []kmsg.ShareAcknowledgeRequestTopic{{
			TopicID: s.topic,
			Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{
				{AcknowledgementBatches: batches},
			},
		}},
	})
	if s.epoch++; resp.ErrorCode != 0 || resp.Topics[0].Partitions[0].ErrorCode != notLeader {
		t.Errorf("the failed acknowledgement: %+v", resp)
	}
	// The member still holds offset 0, and the failed fetch has not acquired offset 1.
	p := s.fetch(0)
	if p.AcknowledgeErrorCode != 0 || len(p.AcquiredRecords) != 1 ||
		p.AcquiredRecords[0].FirstOffset != 1 {
		t.Errorf("the next fetch: %+v", p)
	}
}
