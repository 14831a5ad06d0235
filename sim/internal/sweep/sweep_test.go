package sweep

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// viewOf is one combined node with a broker, the topic "orders" and the stable scratch topic.
func viewOf(t *testing.T, more ...metadata.Record) *View {
	t.Helper()
	img, one := metadata.NewImage(), []int32{1}
	records := []metadata.Record{&metadata.RegisterBrokerRecord{BrokerID: 1}}
	for i, name := range []string{"orders", stableTopic} {
		id := [16]byte{0xab, 0xcd, byte(1 + i)}
		records = append(records, &metadata.TopicRecord{Name: name, TopicID: id},
			&metadata.PartitionRecord{TopicID: id, Replicas: one, Isr: one, Leader: 1})
	}
	records = append(records, more...)
	for _, r := range records {
		if err := img.Apply(r); err != nil {
			t.Fatal(err)
		}
	}
	img.SetOffset(int64(len(records)), 1)
	node := Node{ID: 1, Broker: true, Controller: true, Active: true, Image: img}
	node.Offset = img.Offset()
	return &View{Newest: img, Offset: img.Offset(), Nodes: []Node{node}}
}

func newSweep() *Sweep { return New(rand.New(rand.NewPCG(1, 2))) }

func TestOneRoundHasEveryVersionOfEveryAPI(t *testing.T) {
	s, v, drawn := newSweep(), viewOf(t), map[card]bool{}
	for ok := true; ok; ok = len(s.deck)+len(s.plan) > 0 || len(drawn) < 10 {
		r := s.Next(v)
		if _, err := wire.DecodeRequest(wire.AppendRequest(nil, r.Body, 1, "test")); err != nil {
			t.Fatalf("%s: %v", r.Name(), err)
		}
		drawn[card{r.Body.Key(), r.Body.GetVersion()}] = true
	}
	for _, a := range wire.APIs {
		for version := a.Min; version <= a.Max; version++ {
			if !drawn[card{a.Key, version}] {
				t.Errorf("%s v%d was not drawn", a.Name, version)
			}
		}
	}
}

func TestOnlyReadsNameTheResourcesOfOtherClients(t *testing.T) {
	s, v, reads := newSweep(), viewOf(t), 0
	s.Groups, s.TransactionalIDs = []string{"orders"}, []string{"orders"}
	realID := v.Newest.Topic("orders").ID
	for range 3000 {
		r := s.Next(v)
		bytes := string(r.Body.AppendTo(nil))
		if !strings.Contains(bytes, "orders") && !strings.Contains(bytes, string(realID[:])) {
			continue
		}
		if reads++; !r.api.reads {
			t.Fatalf("%s names a resource of another client: %+v", r.Name(), r.Body)
		}
	}
	if reads == 0 {
		t.Error("no request names a resource of another client")
	}
}

func TestAnAPIWithoutARowIsFilledByItsFieldNames(t *testing.T) {
	if _, has := apis[kmsg.OffsetDelete]; has {
		t.Fatal("OffsetDelete has a row now: choose another API")
	}
	s, v, valid, invalid := newSweep(), viewOf(t), 0, 0
	for range 50 {
		for _, p := range s.newDraw(v).request(card{kmsg.OffsetDelete.Int16(), 0}, true).parts {
			if p.invalid {
				invalid++
			} else if p.key == "/"+stableTopic+"/0" {
				valid++
			}
		}
	}
	if valid == 0 || invalid == 0 {
		t.Errorf("%d valid and %d invalid parts", valid, invalid)
	}
}

// sent makes a request of a body, as if the sweep had drawn it.
func sent(s *Sweep, v *View, body kmsg.Request, prepare func(*draw)) *Request {
	d := s.newDraw(v)
	if d.api = apiOf(body.Key()); prepare != nil {
		prepare(d)
	}
	r := d.finish(body)
	r.ToController = false
	return r
}

func wantText(t *testing.T, got, want string) {
	t.Helper()
	if want == "" && got != "" || !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// producers is a DescribeProducers response with pairs of an index and an error code.
func producers(results ...[2]int32) kmsg.Response {
	topic := kmsg.DescribeProducersResponseTopic{Topic: "orders"}
	for _, r := range results {
		topic.Partitions = append(topic.Partitions,
			kmsg.DescribeProducersResponseTopicPartition{Partition: r[0], ErrorCode: int16(r[1])})
	}
	return &kmsg.DescribeProducersResponse{Topics: []kmsg.DescribeProducersResponseTopic{topic}}
}

func mixedRequest() kmsg.Request {
	return &kmsg.DescribeProducersRequest{
		Topics: []kmsg.DescribeProducersRequestTopic{{Topic: "orders", Partitions: []int32{0, -1}}},
	}
}

func TestEachPartNeedsOneFittingResult(t *testing.T) {
	valid, invalid := [2]int32{0, 0}, [2]int32{-1, 3}
	for want, resp := range map[string]kmsg.Response{ // order: independent cases
		"":                              producers(valid, invalid),
		"no result for /orders/-1":      producers(valid),
		"2 results for /orders/0":       producers(valid, valid, invalid),
		"no error for the invalid part": producers(valid, [2]int32{-1, 0}),
		"the request does not name":     producers(valid, invalid, [2]int32{7, 0}),
		"UNKNOWN_SERVER_ERROR":          producers(valid, [2]int32{-1, -1}),
	} {
		s, v := newSweep(), viewOf(t)
		wantText(t, s.Check(sent(s, v, mixedRequest(), nil), resp, v).Form, want)
	}
}

func TestAValidPartMustNotFailBecauseOfAnInvalidOne(t *testing.T) {
	for code, want := range map[int32]string{0: "next to an invalid part", 3: ""} { // order: any
		s, v := newSweep(), viewOf(t)
		mixed := sent(s, v, mixedRequest(), func(d *draw) { d.spoils = true })
		first := s.Check(mixed, producers([2]int32{0, 3}, [2]int32{-1, 3}), v)
		wantText(t, first.Form, "")
		alone := s.Next(v)
		if got := alone.Body.(*kmsg.DescribeProducersRequest).Topics[0].Partitions; len(got) != 1 {
			t.Fatalf("the second request has the partitions %v", got)
		}
		wantText(t, s.Check(alone, producers([2]int32{0, code}), v).Form, want)
	}
}

func TestAnErrorOfAValidRequestNeedsACause(t *testing.T) {
	for err, want := range map[*kerr.Error]string{ // order: independent cases
		kerr.NotLeaderForPartition: "", kerr.UnknownTopicOrPartition: "which is valid",
	} {
		s, v := newSweep(), viewOf(t)
		req := &kmsg.DescribeProducersRequest{
			Topics: []kmsg.DescribeProducersRequestTopic{{Topic: "orders", Partitions: []int32{0}}},
		}
		wantText(t, s.Check(sent(s, v, req, nil), producers([2]int32{0, int32(err.Code)}), v).Form, want)
	}
}

func TestASweepOfReadsChangesNothing(t *testing.T) {
	s, v := newSweep(), viewOf(t)
	s.OnlyReads, s.Groups = true, []string{"orders"}
	for range 500 {
		if r := s.Next(v); !r.api.reads || r.Body.Key() == kmsg.FindCoordinator.Int16() {
			t.Fatalf("drew %s", r.Name())
		}
	}
}

func TestTheMetadataMustHaveExactlyTheAcknowledgedChanges(t *testing.T) {
	for _, c := range []struct {
		validates, applied, slow bool
		code                     int16
		want                     string
	}{
		{applied: true},
		{validates: true},
		{code: kerr.InvalidConfig.Code},
		{applied: true, code: kerr.RequestTimedOut.Code},
		{applied: true, code: kerr.TopicAlreadyExists.Code, slow: true},
		{want: "acknowledged a change"},
		{validates: true, applied: true, want: "only to be validated"},
		{applied: true, code: kerr.InvalidConfig.Code, want: "and changed it"},
	} {
		s, before, after := newSweep(), viewOf(t), viewOf(t)
		after.Newest = before.Newest // a node changes its image in place
		if c.slow {
			after.At = time.Second
		}
		req := &kmsg.CreateTopicsRequest{
			Version: 7, ValidateOnly: c.validates,
			Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "new"}},
		}
		r := sent(s, before, req, func(d *draw) {
			d.expect(&req.Topics[0], "topic new", func(i *metadata.Image) bool {
				return i.Topic("new") != nil
			})
		})
		if c.applied {
			created := &metadata.TopicRecord{Name: "new", TopicID: [16]byte{9}}
			if err := after.Newest.Apply(created); err != nil {
				t.Fatal(err)
			}
		}
		resp := &kmsg.CreateTopicsResponse{
			Topics: []kmsg.CreateTopicsResponseTopic{{Topic: "new", ErrorCode: c.code}},
		}
		wantText(t, s.Check(r, resp, after).State, c.want)
	}
}

func TestADescriptionMustAgreeWithTheNodesMetadata(t *testing.T) {
	for want, brokers := range map[string][]kmsg.DescribeClusterResponseBroker{ // order: independent
		"":                            {{NodeID: 1}},
		"left out":                    nil,
		"where the node's metadata":   {{NodeID: 1, IsFenced: true}},
		"node's metadata does not ha": {{NodeID: 1}, {NodeID: 2}},
	} {
		s, v := newSweep(), viewOf(t)
		r := sent(s, v, &kmsg.DescribeClusterRequest{Version: 2}, nil)
		wantText(t, s.Check(r, &kmsg.DescribeClusterResponse{Brokers: brokers}, v).State, want)
	}
}

func TestARejectedCommitMustNotBeFetched(t *testing.T) {
	s, v, note := newSweep(), viewOf(t), kmsg.StringPtr(scratch+"1")
	commit := &kmsg.OffsetCommitRequest{Version: 8, Topics: []kmsg.OffsetCommitRequestTopic{
		{Topic: stableTopic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Metadata: note}}},
	}}
	rejected := &kmsg.OffsetCommitResponse{Topics: []kmsg.OffsetCommitResponseTopic{{
		Topic:      stableTopic,
		Partitions: []kmsg.OffsetCommitResponseTopicPartition{{ErrorCode: kerr.IllegalGeneration.Code}},
	}}}
	fetched := &kmsg.OffsetFetchResponse{Topics: []kmsg.OffsetFetchResponseTopic{
		{Topic: stableTopic, Partitions: []kmsg.OffsetFetchResponseTopicPartition{{Metadata: note}}},
	}}
	fetch := func() string {
		return s.Check(sent(s, v, &kmsg.OffsetFetchRequest{Version: 7}, nil), fetched, v).State
	}
	wantText(t, fetch(), "")
	s.Check(sent(s, v, commit, nil), rejected, v)
	wantText(t, fetch(), "whose commit was rejected")
}

func TestAResponseMustHaveTheFormOfItsVersion(t *testing.T) {
	frame := func(asked, encoded int16) []byte {
		key := kmsg.Heartbeat.Int16()
		r := &wire.Request{Key: key, Version: encoded, CorrelationID: wire.CorrelationID(key, asked, 0)}
		return wire.AppendResponse(nil, r, &kmsg.HeartbeatResponse{})
	}
	got := []bool{
		CheckFrame(frame(1, 1)) == nil, CheckFrame(frame(1, 0)) == nil, CheckFrame(frame(0, 1)) == nil,
	}
	if want := []bool{true, false, false}; !reflect.DeepEqual(got, want) {
		t.Errorf("accepted the right, a shorter and a longer version: %v, want %v", got, want)
	}
}
