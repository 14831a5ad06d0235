package errorreply

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// codes lists the non-zero error codes of a response, each with its path.
func codes(v reflect.Value, path string) (found []string) {
	for i := range v.NumField() {
		name, field := v.Type().Field(i).Name, v.Field(i)
		if name == "ErrorCode" && field.Int() != 0 {
			found = append(found, fmt.Sprint(path, field.Int()))
		}
		for j := 0; isStructs(field.Type()) && j < field.Len(); j++ {
			found = append(found, codes(field.Index(j), path+name+".")...)
		}
	}
	return found
}

// overWire returns the response as the project's own decoder reads it.
func overWire(t *testing.T, resp kmsg.Response) kmsg.Response {
	t.Helper()
	id := wire.CorrelationID(resp.Key(), resp.GetVersion(), 1)
	h := Header{API: kmsg.Key(resp.Key()), CorrelationID: id}
	decoded, err := wire.DecodeResponse(h.Frame(resp))
	if err != nil {
		t.Fatal(err)
	}
	return decoded.(*wire.Response).Body
}

func sampleOverWire(t *testing.T, api kmsg.Key, version int16) kmsg.Request {
	t.Helper()
	sent := Sample(api)
	sent.SetVersion(version)
	req := api.Request()
	req.SetVersion(version)
	if err := req.ReadFrom(sent.AppendTo(nil)); err != nil {
		t.Fatal(api.Name(), version, err)
	}
	return req
}

func TestEveryVersionOfEveryAPICarriesTheCode(t *testing.T) {
	var without []string
	for _, api := range wire.APIs {
		key := kmsg.Key(api.Key)
		if !api.Broker {
			continue
		}
		if Check(key, 7) != nil {
			without = append(without, api.Name)
			continue
		}
		for version := api.Min; version <= api.Max; version++ {
			resp, _ := Topic{}.Fail(sampleOverWire(t, key, version), 7)
			if resp == nil {
				without = append(without, fmt.Sprint(api.Name, "/", version))
			} else if len(codes(reflect.ValueOf(overWire(t, resp)).Elem(), "")) == 0 {
				t.Errorf("%s/%d has no error code", api.Name, version)
			}
		}
	}
	want := []string{"AlterReplicaLogDirs", "DescribeLogDirs/1", "DescribeLogDirs/2"}
	if !slices.Equal(without, want) {
		t.Errorf("no code fits into %v, want %v", without, want)
	}
}

func TestCodeIsWhereClientsLookForIt(t *testing.T) {
	for _, c := range []struct {
		api     kmsg.Key
		version int16
		err     *kerr.Error
		want    string
	}{
		{kmsg.Produce, 13, kerr.NotEnoughReplicas, "Topics.Partitions.19"},
		{kmsg.Fetch, 17, kerr.NotLeaderForPartition, "Topics.Partitions.6"},
		{kmsg.Fetch, 17, kerr.FetchSessionIDNotFound, "70"},
		{kmsg.Metadata, 13, kerr.LeaderNotAvailable, "Topics.5"},
		{kmsg.Metadata, 13, kerr.RebootstrapRequired, "129"},
		{kmsg.OffsetFetch, 1, kerr.NotCoordinator, "Topics.Partitions.16"},
		{kmsg.OffsetFetch, 7, kerr.NotCoordinator, "16"},
		{kmsg.OffsetFetch, 9, kerr.NotCoordinator, "Groups.16"},
		{kmsg.OffsetFetch, 7, kerr.UnstableOffsetCommit, "Topics.Partitions.88"},
		{kmsg.OffsetFetch, 9, kerr.UnstableOffsetCommit, "Groups.Topics.Partitions.88"},
		{kmsg.OffsetFetch, 9, kerr.StaleMemberEpoch, "Groups.113"},
		{kmsg.OffsetFetch, 10, kerr.UnknownTopicID, "Groups.Topics.Partitions.100"},
		{kmsg.OffsetForLeaderEpoch, 4, kerr.FencedLeaderEpoch, "Topics.Partitions.74"},
		{kmsg.LeaveGroup, 5, kerr.NotCoordinator, "16"},
		{kmsg.ShareFetch, 1, kerr.NotLeaderForPartition, "Topics.Partitions.6"},
		{kmsg.ShareFetch, 1, kerr.ShareSessionNotFound, "122"},
		{kmsg.ShareAcknowledge, 1, kerr.UnknownTopicID, "Topics.Partitions.100"},
		{kmsg.ShareAcknowledge, 1, kerr.InvalidShareSessionEpoch, "123"},
		{kmsg.FindCoordinator, 3, kerr.CoordinatorNotAvailable, "15"},
		{kmsg.FindCoordinator, 4, kerr.CoordinatorNotAvailable, "Coordinators.15"},
		{kmsg.AddPartitionsToTxn, 3, kerr.ConcurrentTransactions, "Topics.Partitions.51"},
	} {
		resp := overWire(t, New(sampleOverWire(t, c.api, c.version), c.err.Code))
		if got := strings.Join(codes(reflect.ValueOf(resp).Elem(), ""), " "); got != c.want {
			t.Errorf("%s/%d: %q, want %q", c.api.Name(), c.version, got, c.want)
		}
	}
}

func TestResponseNamesTheElementsOfItsRequest(t *testing.T) {
	find := &kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: []string{"g"}}
	c := New(find, 15).(*kmsg.FindCoordinatorResponse).Coordinators[0]
	if c.Key != "g" || c.NodeID != -1 {
		t.Errorf("%+v", c)
	}
	remove := &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{"a", "b"}}
	failed, rest := Topic{Name: "b"}.Fail(remove, 41)
	topics := failed.(*kmsg.DeleteTopicsResponse).Topics
	left := rest.(*kmsg.DeleteTopicsRequest).TopicNames
	if len(topics) != 1 || *topics[0].Topic != "b" || !slices.Equal(left, []string{"a"}) {
		t.Errorf("%+v failed, and %v is left", topics, left)
	}
	epochs := New(sampleOverWire(t, kmsg.OffsetForLeaderEpoch, 4), 74)
	end := epochs.(*kmsg.OffsetForLeaderEpochResponse).Topics[0].Partitions[0]
	if end.LeaderEpoch != -1 || end.EndOffset != -1 {
		t.Errorf("%+v", end)
	}
	add := &kmsg.AddPartitionsToTxnRequest{Version: 3}
	add.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "a", Partitions: []int32{4}}}
	a := New(add, 51).(*kmsg.AddPartitionsToTxnResponse).Topics[0]
	if a.Topic != "a" || a.Partitions[0].Partition != 4 {
		t.Errorf("%+v", a)
	}
}
