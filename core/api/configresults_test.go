package api

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Apache Kafka's controller lists the denied resources first.
func TestAControllersConfigResultsAreMatchedByResource(t *testing.T) {
	const topic = kmsg.ConfigResourceTypeTopic
	denied := kerr.TopicAuthorizationFailed.Code
	names := []string{"allowed", "denied", "omitted"}
	want := []int16{0, denied, kerr.UnknownServerError.Code}

	var whole kmsg.AlterConfigsRequest
	var partial kmsg.IncrementalAlterConfigsRequest
	for _, name := range names {
		whole.Resources = append(whole.Resources,
			kmsg.AlterConfigsRequestResource{ResourceType: topic, ResourceName: name})
		partial.Resources = append(partial.Resources,
			kmsg.IncrementalAlterConfigsRequestResource{ResourceType: topic, ResourceName: name})
	}
	faults := make([]error, len(names))
	a := mergeAlterConfigs(&whole, faults, &kmsg.AlterConfigsResponse{
		Resources: []kmsg.AlterConfigsResponseResource{
			{ResourceType: topic, ResourceName: "denied", ErrorCode: denied},
			{ResourceType: topic, ResourceName: "allowed"},
		},
	})
	b := mergeIncrementalAlterConfigs(&partial, faults, &kmsg.IncrementalAlterConfigsResponse{
		Resources: []kmsg.IncrementalAlterConfigsResponseResource{
			{ResourceType: topic, ResourceName: "denied", ErrorCode: denied},
			{ResourceType: topic, ResourceName: "allowed"},
		},
	})
	var ofWhole, ofPartial []int16
	for i := range names {
		ofWhole = append(ofWhole, a.Resources[i].ErrorCode)
		ofPartial = append(ofPartial, b.Resources[i].ErrorCode)
	}
	if !slices.Equal(ofWhole, want) || !slices.Equal(ofPartial, want) {
		t.Errorf("AlterConfigs has the codes %v, and IncrementalAlterConfigs %v; want %v",
			ofWhole, ofPartial, want)
	}
}
