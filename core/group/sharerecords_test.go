package group

import (
	"reflect"
	"testing"
)

func TestTheRecordOfReadyPartitionsIsReadBackWithAnyNumberOfTopicsInEachList(t *testing.T) {
	c := &shareGroup{modernGroup: &modernGroup[partitionSet, shareMetadata]{}}
	c.group = &Group{id: "g"}
	for counts := range byte(27) { // 0 to 2 topics in each of three lists
		ready := shareReady{}.clone()
		for i := range counts % 3 {
			ready.beginning[[16]byte{1, i}] = &readyTopic{name: "a", partitions: []int32{0, 2}}
		}
		for i := range counts / 3 % 3 {
			ready.topics[[16]byte{2, i}] = &readyTopic{name: "b", partitions: []int32{1}}
		}
		for i := range counts / 9 {
			ready.deleting[[16]byte{3, i}] = "c"
		}
		if got, ok := readReady(c.readyRecord(ready).Value); !ok || !reflect.DeepEqual(got, ready) {
			t.Errorf("read %+v, %t; want %+v", got, ok, ready)
		}
	}
}

func TestAPartitionWhoseStateIsBeingDeletedIsNotReady(t *testing.T) {
	ready, beginning, kept := [16]byte{1}, [16]byte{2}, [16]byte{3}
	before := shareReady{}.
		with([]topicPartition{{topic: ready}, {topic: kept}}, nil).
		withBeginning([]topicPartition{{topic: beginning}}, nil)
	after := before.without(map[[16]byte]string{ready: "a", beginning: "b"})
	if after.has(topicPartition{topic: ready}) || len(after.beginning) > 0 {
		t.Errorf("a deleted topic is left in %+v", after)
	}
	if !after.has(topicPartition{topic: kept}) || !after.mayHaveState(ready) {
		t.Errorf("too much is missing from %+v", after)
	}
}
