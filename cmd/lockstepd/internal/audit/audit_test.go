package audit

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestFailuresAreLimitedAndChangesAreNot(t *testing.T) {
	var log Log
	lines := func(code int16, second int64) []string {
		resp := &kmsg.DeleteGroupsResponse{}
		for i := range 100 {
			resp.Groups = append(resp.Groups, kmsg.DeleteGroupsResponseGroup{Group: fmt.Sprint(i), ErrorCode: code})
		}
		return log.Lines(env.Change{
			Request: &kmsg.DeleteGroupsRequest{}, Response: resp, IsDecidedHere: true, IsFinal: true,
		}, time.Unix(second, 0))
	}
	code := kerr.GroupAuthorizationFailed.Code
	failed, made, later := lines(code, 1), lines(0, 1), lines(code, 2)
	if len(failed) != 10 || len(made) != 100 || !strings.Contains(later[0], "(90 earlier failures") {
		t.Errorf("%d failures, %d changes, and then %q", len(failed), len(made), later[0])
	}
}

func TestRequestWithoutItsOwnWordingHasTheOutcomesOfItsElements(t *testing.T) {
	lines := func(resp kmsg.Response) string {
		return strings.Join(new(Log).Lines(env.Change{
			Request: resp.RequestKind(), Response: resp, IsDecidedHere: true, IsFinal: true,
		}, time.Now()), "\n")
	}
	if got := lines(&kmsg.AlterReplicaLogDirsResponse{}); got != "" { // also after a denial
		t.Errorf("an empty request: %s", got)
	}
	got := lines(&kmsg.OffsetDeleteResponse{Topics: []kmsg.OffsetDeleteResponseTopic{{
		Partitions: []kmsg.OffsetDeleteResponseTopicPartition{{}, {}, {ErrorCode: 3}},
	}}})
	if !strings.Contains(got, `2 of the 3 elements of Group="": done`) ||
		!strings.Contains(got, `1 of the 3 elements of Group="": failed with UNKNOWN_TOPIC`) {
		t.Errorf("a partial success: %s", got)
	}
}

// outcomes returns the lines of a change without their common start.
func outcomes(c env.Change) string {
	start := "audit: this node sent " + wire.KeyName(c.Request.Key()) + " for "
	return strings.ReplaceAll(strings.Join(new(Log).Lines(c, time.Now()), "\n"), start, "")
}

func topicDeletions(c env.Change, n int, err *kerr.Error) env.Change {
	resp := &kmsg.DeleteTopicsResponse{}
	for range n {
		resp.Topics = append(resp.Topics, kmsg.DeleteTopicsResponseTopic{Topic: new("t"), ErrorCode: err.Code})
	}
	c.Request, c.Response = resp.RequestKind(), resp
	return c
}

func TestErrorIsAFailureOnlyIfNothingCanHaveChanged(t *testing.T) {
	for _, c := range []struct {
		by   env.Change
		err  *kerr.Error
		want string
	}{
		{env.Change{IsFinal: true}, kerr.RequestTimedOut, "failed with"}, // no controller was known
		{env.Change{IsFinal: true, HasBegun: true}, kerr.RequestTimedOut, "unknown after"},
		{env.Change{IsFinal: true, HasBegun: true}, kerr.KafkaStorageError, "unknown after"},
		{env.Change{IsFinal: true, HasBegun: true}, kerr.UnknownTopicOrPartition, "failed with"},
		{env.Change{IsFinal: true, IsRepeated: true}, kerr.UnknownTopicOrPartition, "unknown after"},
		{env.Change{IsFinal: true, IsDecidedHere: true}, kerr.NotController, "failed with"},
		{env.Change{IsDecidedHere: true, HasBegun: true}, kerr.NotController, "unknown after"},
	} {
		got := outcomes(topicDeletions(c.by, 1, c.err))
		if want := `topic "t": ` + c.want + " " + c.err.Message; got != want {
			t.Errorf("%+v: %s, want %s", c.by, got, want)
		}
	}
}

func TestUnknownOutcomesAreLimitedOnlyForClientsWithoutACLs(t *testing.T) {
	var log Log
	for _, c := range []struct {
		isUnprivileged bool
		want           int
	}{{true, 10}, {false, 100}, {true, 0}} {
		by := env.Change{IsFinal: true, HasBegun: true, IsUnprivileged: c.isUnprivileged}
		lines := log.Lines(topicDeletions(by, 100, kerr.RequestTimedOut), time.Unix(1, 0))
		if len(lines) != c.want {
			t.Errorf("%+v: %d lines", c, len(lines))
		}
	}
}

func TestOnlyAWaitingDeletionOfRecordsHasAnUnknownOutcome(t *testing.T) {
	c := env.Change{
		Request: &kmsg.DeleteRecordsRequest{Topics: []kmsg.DeleteRecordsRequestTopic{{
			Topic: "t", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 7}, {Partition: 1}},
		}}},
		IsDecidedHere: true, IsFinal: true, HasBegun: true,
		Partitions: &env.ChangedPartitions{Waiting: map[event.Partition]bool{{Topic: "t"}: true}},
	}
	if got := outcomes(c); got != `topic "t", partition 0 (before offset 7): started` {
		t.Error(got)
	}
	code := kerr.NotLeaderForPartition.Code
	c.Response = &kmsg.DeleteRecordsResponse{Topics: []kmsg.DeleteRecordsResponseTopic{{
		Topic: "t", Partitions: []kmsg.DeleteRecordsResponseTopicPartition{
			{ErrorCode: code}, {Partition: 1, ErrorCode: code, LowWatermark: -1},
		},
	}}}
	name := kerr.NotLeaderForPartition.Message
	if got := outcomes(c); got != `topic "t", partition 0 (before offset 7): unknown after `+name+"\n"+
		`topic "t", partition 1 (log start offset -1): failed with `+name {
		t.Error(got)
	}
}

func TestRetriedDeletionOfACLsShowsItsFilter(t *testing.T) {
	got := outcomes(env.Change{
		Request: &kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{{
			PermissionType: 1, Operation: 1, Principal: new("User:bob"), ResourcePatternType: 1, ResourceType: 2,
		}}},
		Response: &kmsg.DeleteACLsResponse{Results: []kmsg.DeleteACLsResponseResult{{}}},
		IsFinal:  true, IsRepeated: true,
	})
	if got != `filter 1 (ANY ANY to "User:bob" from ANY on ANY TOPIC ANY): unknown after a retry` {
		t.Error(got)
	}
}

func TestFailingRepeatDoesNotHideAChange(t *testing.T) {
	got := outcomes(env.Change{
		Request: &kmsg.AlterPartitionAssignmentsRequest{Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{
			Topic: "t", Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: []int32{1}}, {}},
		}}},
		Response: &kmsg.AlterPartitionAssignmentsResponse{Topics: []kmsg.AlterPartitionAssignmentsResponseTopic{{
			Topic: "t", Partitions: []kmsg.AlterPartitionAssignmentsResponseTopicPartition{{}, {ErrorCode: 42}},
		}}},
		IsDecidedHere: true,
	})
	if got != `topic "t", partition 0 (replicas [1]): done` {
		t.Error(got)
	}
}

func TestPaddingHidesNoChangeAndLengthensNoFailure(t *testing.T) {
	configs := make([]kmsg.AlterConfigsRequestResourceConfig, 1000)
	for i := range configs {
		configs[i].Name = strings.Repeat("\x00", 1000)
	}
	configs[999].Name = "retention.ms"
	resp := &kmsg.AlterConfigsResponse{Resources: make([]kmsg.AlterConfigsResponseResource, 1)}
	c := env.Change{
		Request:  &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{Configs: configs}}},
		Response: resp, IsDecidedHere: true, IsFinal: true,
	}
	if got := outcomes(c); !strings.HasSuffix(got, "retention.ms, delete all other configs): done") {
		t.Errorf("the change ends with %s", got[len(got)-100:])
	}
	resp.Resources[0].ErrorCode = kerr.TopicAuthorizationFailed.Code
	if got := outcomes(c); len(got) > 2*mostDetailSize || !strings.Contains(got, ", and 997 more)") {
		t.Errorf("the failure has %d bytes, and ends with %s", len(got), got[len(got)-100:])
	}
}

func TestRepeatedPartitionOfAResetHasOneLine(t *testing.T) {
	req := &kmsg.OffsetCommitRequest{Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "t"}}}
	resp := &kmsg.OffsetCommitResponse{Topics: []kmsg.OffsetCommitResponseTopic{{
		Topic: "t", Partitions: make([]kmsg.OffsetCommitResponseTopicPartition, 100),
	}}}
	for offset := range int64(100) {
		req.Topics[0].Partitions = append(req.Topics[0].Partitions,
			kmsg.OffsetCommitRequestTopicPartition{Offset: offset})
	}
	got := outcomes(env.Change{
		Request: req, Response: resp, IsDecidedHere: true,
		Partitions: &env.ChangedPartitions{Resets: map[event.Partition]int64{{Topic: "t"}: 7}},
	})
	if want := `group "", topic "t", partition 0 (offset 99, was 7): done`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestReplacedConfigsShowAPaddedValueAndWhatTheyDelete(t *testing.T) {
	const topic = kmsg.ConfigResourceTypeTopic
	value := strings.Repeat(" ", 1000) + "7"
	req := &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{
		Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: &value}},
	}}}
	for code, want := range map[int16]string{
		0: ` 7", delete all other configs): done`, kerr.InvalidConfig.Code: "[1001 bytes, sha256",
	} {
		resp := &kmsg.AlterConfigsResponse{
			Resources: []kmsg.AlterConfigsResponseResource{{ResourceType: topic, ErrorCode: code}},
		}
		got := outcomes(env.Change{Request: req, Response: resp, IsDecidedHere: true, IsFinal: true})
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in %s", want, got)
		}
	}
}
