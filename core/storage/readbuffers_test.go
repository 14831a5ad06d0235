package storage

import (
	"testing"

	"github.com/lockstep/lockstep/network"
)

func TestBuffersOfAWholeResponseServeTheNextAndAreThenFreed(t *testing.T) {
	for _, partitions := range []int{50, 1000} {
		n := newNode(t, 1)
		m, seen := heldMemory{loop: n.loop}, map[*byte]bool{}
		for range 3 {
			var response []*network.Frame
			for range partitions {
				f := m.takeBuffer(50 << 20 / partitions)
				response, seen[&f.Bytes[0]] = append(response, f), true
			}
			for _, f := range response {
				f.Release()
			}
		}
		if len(seen) != partitions {
			t.Errorf("three responses for %d partitions took %d buffers", partitions, len(seen))
		}
		for n.world.Step() {
		}
		if m.spareBytes > idleSpareBytes {
			t.Errorf("an idle broker keeps %d bytes", m.spareBytes)
		}
	}
}
