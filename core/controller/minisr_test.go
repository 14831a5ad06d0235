package controller

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// With a lower min.insync.replicas the leader commits alone, so broker 2 must not stay eligible.
func TestEachWayToLowerMinISREmptiesTheELR(t *testing.T) {
	const topic, broker = kmsg.ConfigResourceTypeTopic, kmsg.ConfigResourceTypeBroker
	const set, remove = kmsg.IncrementalAlterConfigOpSet, kmsg.IncrementalAlterConfigOpDelete
	for name, lower := range map[string]func(*world){
		"set":    func(w *world) { w.setConfig(topic, "a", keyMinInsyncReplicas, set, "1") },
		"delete": func(w *world) { w.setConfig(topic, "a", keyMinInsyncReplicas, remove, "") },
		"omit in AlterConfigs": func(w *world) {
			resources := []kmsg.AlterConfigsRequestResource{{ResourceType: topic, ResourceName: "a"}}
			got(w, w.AlterConfigs, &kmsg.AlterConfigsRequest{Resources: resources})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, nil)
			w.up(1, 2)
			w.topic("a", 1, 2)
			w.setConfig(broker, "", keyMinInsyncReplicas, set, "1")
			w.setConfig(topic, "a", keyMinInsyncReplicas, set, "2")
			w.expire(2)
			w.expect("a", 1, []int32{1}, []int32{2})
			lower(w)
			w.expect("a", 1, []int32{1}, nil)
		})
	}
}
