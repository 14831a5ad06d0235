package metadata

import (
	"reflect"
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/event"
)

// Each case has two images that differ in one thing. A snapshot may lead from either to the other.
func TestTheDeltaOfASnapshotNamesEachDifferenceInBothDirections(t *testing.T) {
	partition := func(topic [16]byte) Record {
		one := []int32{1}
		return &PartitionRecord{
			TopicID: topic, Replicas: one, Isr: one, Leader: 1, Directories: make([][16]byte, 1),
		}
	}
	base := []Record{
		&TopicRecord{"a", idA}, partition(idA), &RegisterBrokerRecord{BrokerID: 1},
		&ConfigRecord{ResourceBroker, "1", "k", text("v")}, &FeatureLevelRecord{"f", 1},
	}
	leaderless := NewPartitionChange(idA, 0)
	leaderless.Leader = NoLeader
	a0, b0 := []event.Partition{{Topic: "a"}}, []event.Partition{{Topic: "b"}}
	type pair struct {
		records     []Record
		forth, back Delta
	}
	both := func(d Delta, r Record) pair { return pair{[]Record{r}, d, d} }
	config := func(resource int8, name, key string, value *string) pair {
		d := Delta{Configs: []ResourceKey{{resource, name}}}
		return both(d, &ConfigRecord{resource, name, key, value})
	}
	for name, c := range map[string]pair{
		"nothing": {},
		"topic": {
			[]Record{&TopicRecord{"b", idB}, partition(idB)},
			Delta{Topics: []string{"b"}, Partitions: b0, Created: b0},
			Delta{Topics: []string{"b"}, Partitions: b0, Deleted: []TopicRef{{"b", idB}}},
		},
		"leader":         both(Delta{Topics: []string{"a"}, Partitions: a0}, leaderless),
		"new broker":     both(Delta{Brokers: []int32{2}}, &RegisterBrokerRecord{BrokerID: 2}),
		"fenced broker":  both(Delta{Brokers: []int32{1}}, &FenceBrokerRecord{ID: 1}),
		"new feature":    both(Delta{Features: true}, &FeatureLevelRecord{"g", 1}),
		"feature level":  both(Delta{Features: true}, &FeatureLevelRecord{"f", 2}),
		"producer ids":   both(Delta{ProducerIDs: true}, &ProducerIdsRecord{1, 0, 1000}),
		"topic config":   config(ResourceTopic, "a", "k", text("v")),
		"broker config":  config(ResourceBroker, "2", "k", text("v")),
		"default config": config(ResourceBroker, "", "k", text("v")),
		"group config":   config(ResourceGroup, "g", "k", text("v")),
		"metrics config": config(ResourceClientMetrics, "m", "k", text("v")),
		"second key":     config(ResourceBroker, "1", "l", text("v")),
		"other value":    config(ResourceBroker, "1", "k", text("w")),
		"deleted key":    config(ResourceBroker, "1", "k", nil),
	} {
		expect := func(direction string, from, to []Record, want Delta) {
			lt, img := newLoaderTest(t), NewImage()
			lt.OnCommit(lt.batch(false, from...), lt.next)
			mustApply(t, img, to...)
			lt.OnSnapshot(100, 7, MarshalAll(img.Records(), DefaultVersion))
			want.Snapshot, want.Quotas = true, true // quotas are not compared
			if got := *lt.published[1].delta; !reflect.DeepEqual(got, want) {
				t.Errorf("%s, %s: delta %+v, want %+v", name, direction, got, want)
			}
		}
		changed := slices.Concat(base, c.records)
		expect("forth", base, changed, c.forth)
		expect("back", changed, base, c.back)
	}
}
