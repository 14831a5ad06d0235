package coordinator

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/disk/simdisk"
)

// Broker 2 never fetches, so no high watermark advances either.
func TestLoadsInAHangingDirectoryDoNotBlockOtherDirectories(t *testing.T) {
	const partitions = 8
	replicas := []int32{1, 2}
	b := newBroker(t, replicas...)
	b.shard()
	b.loop.Kill()
	b.disk.Kill()
	b.second = simdisk.New(b.loop, 4, simdisk.Options{})
	b.start()
	b.runtime.env.Memory.State = 1
	for i := int32(1); i < partitions; i++ {
		b.apply(&metadata.PartitionRecord{
			TopicID: topicID, PartitionID: i, Replicas: replicas, Isr: replicas, Leader: 1,
		})
	}
	b.elect(1)
	b.run(time.Second)
	b.disk.Freeze()
	for i, s := range b.runtime.shards {
		b.put(s, "k", "v")
		change := metadata.NewPartitionChange(topicID, int32(i))
		change.Leader = 1
		b.apply(change)
	}
	b.publish()
	b.run(time.Second)
	loaded, hanging := 0, 0
	for _, s := range b.runtime.shards {
		if s.loaded {
			loaded++
		} else if s.started {
			hanging++
		}
	}
	if loaded != partitions/2 || hanging != 2 {
		t.Errorf("%d partitions are loaded and %d hang, want %d and 2", loaded, hanging, partitions/2)
	}
}

// The marker comes after each number of turns of the load, and may be unwritten at its last read.
func TestLoadAppliesAMarkerThatIsAppendedMeanwhile(t *testing.T) {
	for turns := 0; ; turns++ {
		b := newBroker(t, 1)
		s := b.shard()
		b.on(func() {
			records := []Record{{[]byte("k"), []byte("v")}}
			if err := s.AppendToTransaction(Transaction{ProducerID: 7}, records, nil); err != nil {
				t.Error(err)
			}
		})
		b.elect(1)
		for range turns {
			b.world.Step()
		}
		if b.table.loaded {
			if turns == 0 {
				t.Fatal("the load has ended before any marker")
			}
			return
		}
		marker := record.BuildMarker(7, 0, record.Marker{Commit: true}, 5)
		if _, err := s.partition.Append(replica.ProduceEntry{Batch: marker}); err != nil {
			t.Fatal(err)
		}
		if b.shard(); b.table.values["k"] != "v" || len(b.table.pending) != 0 {
			t.Errorf("after %d turns: values %v, pending %v", turns, b.table.values, b.table.pending)
		}
	}
}
