package timeline

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// script plays clients, request by request, in simulated time. Broker n1 leads the topics.
type script struct {
	*testing.T
	live      *run.Live
	conns     int
	responses map[int][]byte
	// fault changes the next request.
	fault func(*schedule.Input)
	// staysConnected keeps connections open after their requests.
	staysConnected bool
	// reusesConn sends requests on the last connection, which must be open.
	reusesConn bool
}

const oneBroker = `cluster brokers=1 voters=1
live brokers=a:1
property offsets.topic.replication.factor=1
property offsets.topic.num.partitions=1
property transaction.state.log.replication.factor=1
property transaction.state.log.min.isr=1
property transaction.state.log.num.partitions=1
property group.initial.rebalance.delay.ms=0
property group.coordinator.rebalance.protocols=classic,consumer,streams
property group.streams.initial.rebalance.delay.ms=0
topic name=in partitions=2 rf=1 min.isr=1
topic name=out partitions=1 rf=1 min.isr=1
`

func newScript(t *testing.T, cluster string) *script {
	plan, err := schedule.ParseSchedule("seed 1\nfor 1s\nunbounded true\n" + cluster)
	if err != nil {
		t.Fatal(err)
	}
	s := &script{T: t, responses: map[int][]byte{}}
	s.live, err = run.NewLive(plan, run.LiveOptions{Listener: s})
	s.must(err)
	t.Cleanup(s.live.Close)
	return s
}

func (s *script) Answered(conn int, frame []byte) { s.responses[conn] = slices.Clone(frame) }
func (s *script) Closed(int, error)               {}

func (s *script) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *script) pass(d time.Duration) { s.must(s.live.Advance(s.live.Now() + d)) }

func (s *script) loseResponse() { s.fault = func(in *schedule.Input) { in.Lost = true } }

// failProduce fails the next Produce to out-0 before the broker sees it.
func (s *script) failProduce(err *kerr.Error) {
	s.fault = func(in *schedule.Input) {
		resp := kmsg.ProduceResponse{Version: 9, Topics: []kmsg.ProduceResponseTopic{{
			Topic:      "out",
			Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: err.Code}},
		}}}
		in.Response = resp.AppendTo(append(slices.Clone(in.Frame[4:8]), 0))
	}
}

// fail sends a request that gets an error before the broker sees it.
func (s *script) fail(client string, version int16, req kmsg.Request, err *kerr.Error) {
	s.fault = func(in *schedule.Input) {
		id := int32(binary.BigEndian.Uint32(in.Frame[4:]))
		header := errorreply.Header{API: kmsg.Key(req.Key()), CorrelationID: id}
		in.Response = header.Frame(errorreply.New(req, err.Code))
	}
	s.send(client, version, req)
}

// send sends a request to n1 on a new connection. It returns nil if no response comes.
func (s *script) send(client string, version int16, req kmsg.Request) kmsg.Response {
	if !s.reusesConn {
		s.conns++
		s.must(s.live.Take(schedule.Input{Kind: schedule.Connect, Conn: s.conns, Broker: 1}))
	}
	req.SetVersion(version)
	frame := wire.AppendRequest(nil, req, wire.CorrelationID(req.Key(), version, 0), client)
	in := schedule.Input{Kind: schedule.Request, Conn: s.conns, Frame: frame}
	if s.fault != nil {
		s.fault(&in)
		s.fault = nil
	}
	s.must(s.live.Take(in))
	s.pass(200 * time.Millisecond)
	if !s.staysConnected {
		s.must(s.live.Take(schedule.Input{Kind: schedule.HangUp, Conn: s.conns}))
	}
	if s.responses[s.conns] == nil {
		return nil
	}
	msg, err := wire.DecodeResponse(s.responses[s.conns])
	s.must(err)
	return msg.(*wire.Response).Body
}

// findCoordinators has the internal topics created.
func (s *script) findCoordinators() {
	for kind := range int8(2) {
		s.send("c", 2, &kmsg.FindCoordinatorRequest{CoordinatorKey: "k", CoordinatorType: kind})
	}
	s.pass(time.Second)
}

// producer writes to partition 0 of its topic.
type producer struct {
	*script
	client, topic string
	acks          int16
	txn           *string
	id            int64
	epoch         int16
	sequence      int32
	headers       []kmsg.Header // of every record
}

func (s *script) plain(client, topic string) *producer {
	return &producer{script: s, client: client, topic: topic, acks: -1, id: -1, epoch: -1}
}

// idempotent returns a producer that is also transactional if txn is not nil.
func (s *script) idempotent(client string, txn *string) *producer {
	req := &kmsg.InitProducerIDRequest{
		TransactionalID: txn, TransactionTimeoutMillis: 5000, ProducerID: -1, ProducerEpoch: -1,
	}
	for range 10 {
		if resp := s.send(client, 4, req).(*kmsg.InitProducerIDResponse); resp.ErrorCode == 0 {
			return &producer{s, client, "out", -1, txn, resp.ProducerID, resp.ProducerEpoch, 0, nil}
		}
	}
	s.Fatal("InitProducerId keeps failing")
	return nil
}

func (p *producer) produce(values ...string) {
	batch := kmsg.RecordBatch{
		Magic: 2, LastOffsetDelta: int32(len(values) - 1), NumRecords: int32(len(values)),
		FirstTimestamp: p.live.UnixMilli(), MaxTimestamp: p.live.UnixMilli(),
		ProducerID: p.id, ProducerEpoch: p.epoch, FirstSequence: -1,
	}
	if p.id >= 0 {
		batch.FirstSequence, p.sequence = p.sequence, p.sequence+batch.NumRecords
	}
	if p.txn != nil {
		batch.Attributes = 0x10
		p.send(p.client, 3, &kmsg.AddPartitionsToTxnRequest{
			TransactionalID: *p.txn, ProducerID: p.id, ProducerEpoch: p.epoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: p.topic, Partitions: []int32{0}}},
		})
	}
	for i, value := range values {
		r := kmsg.Record{OffsetDelta: int32(i), Value: []byte(value), Headers: p.headers}
		r.Length = int32(len(r.AppendTo(nil)) - 1)
		batch.Records = r.AppendTo(batch.Records)
	}
	raw := batch.AppendTo(nil)
	binary.BigEndian.PutUint32(raw[8:], uint32(len(raw)-12))
	binary.BigEndian.PutUint32(raw[17:], crc32.Checksum(raw[21:], crc32.MakeTable(crc32.Castagnoli)))
	p.send(p.client, 9, &kmsg.ProduceRequest{
		TransactionID: p.txn, Acks: p.acks, TimeoutMillis: 100,
		Topics: []kmsg.ProduceRequestTopic{
			{Topic: p.topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: raw}}},
		},
	})
}

func (p *producer) sendOffset(offset int64) {
	p.send(p.client, 3, &kmsg.AddOffsetsToTxnRequest{
		TransactionalID: *p.txn, ProducerID: p.id, ProducerEpoch: p.epoch, Group: "g",
	})
	p.send(p.client, 3, &kmsg.TxnOffsetCommitRequest{
		TransactionalID: *p.txn, ProducerID: p.id, ProducerEpoch: p.epoch, Group: "g", Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{
			{Topic: "in", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}},
		},
	})
}

func (p *producer) end(commit bool) {
	p.send(p.client, 3, &kmsg.EndTxnRequest{
		TransactionalID: *p.txn, ProducerID: p.id, ProducerEpoch: p.epoch, Commit: commit,
	})
}

func (s *script) fetch(client, topic string, offset int64, isolation int8) {
	part := kmsg.NewFetchRequestTopicPartition()
	part.FetchOffset, part.PartitionMaxBytes = offset, 1<<20
	req := kmsg.NewPtrFetchRequest()
	req.ReplicaID, req.IsolationLevel = -1, isolation
	req.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{part}}}
	s.send(client, 12, req)
}

// membership is a member of the classic group g. Its zero generation stands for no member.
type membership struct {
	id         string
	generation int32
}

func (s *script) commit(client string, m membership, offset int64) {
	if m.generation == 0 {
		m.generation = -1
	}
	s.send(client, 8, &kmsg.OffsetCommitRequest{
		Group: "g", MemberID: m.id, Generation: m.generation,
		Topics: []kmsg.OffsetCommitRequestTopic{
			{Topic: "in", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}},
		},
	})
}

// join makes a client the only member of the classic group g, with all of the topic in.
func (s *script) join(client string) membership {
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{"in"}}
	joined := s.send(client, 3, &kmsg.JoinGroupRequest{
		Group: "g", SessionTimeoutMillis: 6000, RebalanceTimeoutMillis: 6000, ProtocolType: "consumer",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}},
	}).(*kmsg.JoinGroupResponse)
	s.must(kerr.ErrorForCode(joined.ErrorCode))
	all := kmsg.ConsumerMemberAssignment{
		Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "in", Partitions: []int32{1, 0}}},
	}
	s.send(client, 3, &kmsg.SyncGroupRequest{
		Group: "g", Generation: joined.Generation, MemberID: joined.MemberID,
		GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{
			{MemberID: joined.MemberID, MemberAssignment: all.AppendTo(nil)},
		},
	})
	return membership{joined.MemberID, joined.Generation}
}

func (s *script) kill(node string) {
	_, err := s.live.Strike(schedule.Fault{Kind: schedule.Kill, Target: node, For: time.Hour})
	s.must(err)
	s.pass(3 * time.Second)
}

func (s *script) leader(topic string) int32 {
	return s.live.Cluster().Leader(event.Partition{Topic: topic}).ID
}

// timeline takes the recording through its text form.
func (s *script) timeline() Timeline {
	s.pass(time.Second)
	recording, err := schedule.ParseSchedule(s.live.Recording().String())
	s.must(err)
	lines, err := Of(recording, nil)
	s.must(err)
	return lines
}

// expect compares the whole timeline, without its times.
func (s *script) expect(want string) {
	s.Helper()
	s.compare(s.timeline(), want)
}

// expectOf compares the lines of one kind.
func (s *script) expectOf(k Kind, want string) {
	s.Helper()
	s.compare(slices.DeleteFunc(s.timeline(), func(l Line) bool { return l.Kind != k }), want)
}

func (s *script) compare(lines Timeline, want string) {
	s.Helper()
	var got bytes.Buffer
	for _, l := range lines {
		got.WriteString("\n" + l.actor() + " | " + l.Text + strings.Repeat(" +", l.Count-1))
	}
	if got.String() != want {
		s.Errorf("got:%s\nwant:%s", &got, want)
	}
}
