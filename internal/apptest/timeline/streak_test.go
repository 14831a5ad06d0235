package timeline

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func listOffsets(topic string, partitions ...int32) *kmsg.ListOffsetsRequest {
	t := kmsg.ListOffsetsRequestTopic{Topic: topic}
	for _, index := range partitions {
		t.Partitions = append(t.Partitions,
			kmsg.ListOffsetsRequestTopicPartition{Partition: index, Timestamp: -2})
	}
	return &kmsg.ListOffsetsRequest{ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{t}}
}

// failListOffsets takes 200 ms for each error.
func (s *script) failListOffsets(times int) {
	for range times {
		s.fail("app", 1, listOffsets("in", 1, 0), kerr.NotLeaderForPartition)
	}
}

// more is what expect prints for a count.
func more(count int) string { return strings.Repeat(" +", count-1) }

func TestClientThatKeepsAskingAFollowerHasOneLine(t *testing.T) {
	s := newScript(t, `cluster brokers=2 voters=1
live brokers=a:1,a:2
topic name=in partitions=1 rf=2 min.isr=1 replicas=2,1
`)
	for range 50 {
		s.send("app", 1, listOffsets("in", 0))
	}
	lines := s.timeline()
	s.compare(lines, `
app | keeps getting NOT_LEADER_OR_FOLLOWER from n1 for ListOffsets of in-0, `+
		`with no success afterwards`+more(50))
	if span := lines[0].Until.Sub(lines[0].T).Round(100 * time.Millisecond); span != 49*200e6 {
		t.Errorf("the line spans %s of simulated time", span)
	}
}

func TestErrorsOfAFailoverHaveNoLine(t *testing.T) {
	s := newScript(t, oneBroker)
	for range 3 {
		s.failListOffsets(20)
		s.send("app", 1, listOffsets("in", 0, 1))
	}
	s.failListOffsets(20) // and the client turns to other work
	s.pass(time.Minute)
	s.send("app", 1, listOffsets("out", 0))
	s.expectOf(RepeatedError, "")
}

func TestLongStreakThatEndsIsNoHighlight(t *testing.T) {
	s := newScript(t, oneBroker)
	s.failListOffsets(30)
	s.send("app", 1, listOffsets("in", 0, 1))
	s.expectOf(RepeatedError, `
app | keeps getting NOT_LEADER_OR_FOLLOWER from n1 for ListOffsets of in-0 in-1, `+
		`and succeeds later`+more(30))
	s.compare(s.timeline().Highlights(), "")
}

func TestSuccessOfOnePartitionHidesNoErrorOfAnother(t *testing.T) {
	s := newScript(t, oneBroker)
	for range fewestErrors {
		s.send("app", 1, listOffsets("in", 0, 7))
	}
	s.expect(`
app | keeps getting UNKNOWN_TOPIC_OR_PARTITION from n1 for ListOffsets of in-7, ` +
		`with no success afterwards` + more(fewestErrors))
}

func TestStreakReplacesTheLinesOfItsErrors(t *testing.T) {
	s := newScript(t, oneBroker)
	s.findCoordinators()
	for range 6 {
		s.send("app", 3, &kmsg.HeartbeatRequest{Group: "g", MemberID: "m"})
	}
	s.expect(`
app | keeps getting UNKNOWN_MEMBER_ID from n1 for Heartbeat of group g, ` +
		`with no success afterwards` + more(6))
}

func TestStreakUntilTheEndIsAHighlightAmongManyLosses(t *testing.T) {
	s := newScript(t, oneBroker)
	for i := range 12 {
		s.failProduce(kerr.NotEnoughReplicas)
		s.plain(fmt.Sprint("p", i), "out").produce(fmt.Sprint(i))
	}
	s.failListOffsets(fewestErrors)
	s.pass(time.Minute) // the application has stopped, and the test checks its result
	if few := s.timeline().Highlights(); last(few).Kind != RepeatedError {
		t.Errorf("got:\n%s", strings.Join(few.Strings(), "\n"))
	}
}

func TestErrorOfEveryAPIIsFound(t *testing.T) {
	l := newLogs()
	for _, api := range wire.APIs {
		req := kmsg.RequestForKey(api.Key)
		if !api.Broker || errorreply.Check(kmsg.Key(api.Key), 7) != nil {
			continue
		}
		fill(reflect.ValueOf(req).Elem())
		for version := api.Min; version <= api.Max; version++ {
			req.SetVersion(version)
			c := &call{Request: &wire.Request{Body: req}, response: errorreply.New(req, 7)}
			if c.response == nil {
				continue // this version has no error code
			}
			var codes []int16
			l.eachCode(c, func(_ subject, code int16) { codes = append(codes, code) })
			if !slices.Contains(codes, 7) {
				t.Errorf("%s/%d: %v", api.Name, version, codes)
			}
		}
	}
}

// fill gives each array one element.
func fill(v reflect.Value) {
	switch {
	case v.Kind() == reflect.Slice && v.CanSet():
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i))
		}
	}
}

func TestSuccessInAFetchSessionEndsAStreak(t *testing.T) {
	s := newScript(t, oneBroker)
	s.staysConnected = true // a session ends with its connection
	req := kmsg.NewPtrFetchRequest()
	req.ReplicaID, req.SessionEpoch = -1, 0
	part := kmsg.NewFetchRequestTopicPartition()
	req.Topics = []kmsg.FetchRequestTopic{
		{Topic: "in", Partitions: []kmsg.FetchRequestTopicPartition{part}},
	}
	for _, offset := range []int64{0, 9, 9, 9, 9, 9, 0} {
		req.Topics[0].Partitions[0].FetchOffset = offset
		req.SessionID = s.send("app", 12, req).(*kmsg.FetchResponse).SessionID
		req.SessionEpoch, s.reusesConn = req.SessionEpoch+1, true
		s.pass(2 * time.Second)
	}
	s.expect(`
app | keeps getting OFFSET_OUT_OF_RANGE from n1 for Fetch of in-0, and succeeds later` + more(5))
}
