package exchange

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func textOfBody(body any, partition string, names map[string]bool) string {
	r := reader{message: &Message{key: kmsg.ListOffsets.Int16()},
		topics: map[[16]byte]string{{1}: "t0"}}
	r.read(reflect.ValueOf(body).Elem(), "", &r.message.Part)
	return r.message.text(partition, true, names)
}

func TestMessageShowsItsDecisiveFields(t *testing.T) {
	list := kmsg.NewPtrListOffsetsRequest()
	list.IsolationLevel, list.TimeoutMillis = 1, 5
	list.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: "t0",
		Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Timestamp: -1}}}}
	for want, body := range map[string]any{ // order: each alone
		"isolation-level=1 t0-0 leader-epoch=0 timestamp=-1": list,
		"t0-0 offset=-1": &kmsg.OffsetFetchResponseGroupTopic{Topic: "t0",
			Partitions: []kmsg.OffsetFetchResponseGroupTopicPartition{{Offset: -1, LeaderEpoch: -1}}},
		"t0-0 FENCED_LEADER_EPOCH": &kmsg.AlterPartitionResponseTopic{TopidID: [16]byte{1},
			Partitions: []kmsg.AlterPartitionResponseTopicPartition{{ErrorCode: 74}}},
		"topic=t0 count=3":      &kmsg.CreatePartitionsRequestTopic{Topic: "t0", Count: 3},
		"group=a group=b":       &kmsg.DeleteGroupsRequest{Groups: []string{"a", "b"}},
		`group=line\u000abreak`: &kmsg.DeleteGroupsRequest{Groups: []string{"line\nbreak"}},
		"":                      &kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte("secret")},
	} {
		if got := textOfBody(body, "", nil); got != want {
			t.Errorf("%T is %q, want %q", body, got, want)
		}
	}
}

func TestLongMessageKeepsTheFieldsThatAreNamed(t *testing.T) {
	var body kmsg.AlterConfigsRequestResource
	for i := range 40 {
		body.Configs = append(body.Configs, kmsg.AlterConfigsRequestResourceConfig{
			Name: fmt.Sprint("key", i), Value: kmsg.StringPtr(fmt.Sprint(i))})
	}
	got := textOfBody(&body, "", map[string]bool{"key30": true})
	if !strings.HasSuffix(got, "name=key4 value=4 .. name=key30 value=30 ..") {
		t.Error(got)
	}
}

// fill gives every field a value, and every list one element.
func fill(v reflect.Value) {
	switch {
	case !v.CanSet():
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i))
		}
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case v.Kind() == reflect.String:
		v.SetString("x")
	case v.CanInt():
		v.SetInt(3)
	}
}

func TestEveryResponseCanBeRead(t *testing.T) {
	for key := range int16(kmsg.MaxKey + 1) {
		request := kmsg.RequestForKey(key)
		if request == nil {
			continue
		}
		response := request.ResponseKind()
		fill(reflect.ValueOf(request).Elem())
		fill(reflect.ValueOf(response).Elem())
		asked := textOfBody(request, "", nil)
		if got := textOfBody(response, "", nil); !strings.Contains(got, errorName(3)) {
			t.Errorf("%s (%s): the response %q lacks its error", kmsg.NameForKey(key), asked, got)
		}
	}
}
