package txn

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/internal/statelimit"
)

// Estimates of the memory that a transactional id takes, in bytes.
const (
	idBytes = 400
	// partitionBytes includes the producer's entry in the partition, which the marker creates
	// without an admission.
	partitionBytes = 32 + statelimit.ProducerBytes
	// usualRoom is what an id keeps for its partitions from the start.
	usualRoom = 2 * (partitionBytes + 32)
)

// roomAfter returns the room that an id keeps for its partitions: that of its largest transaction,
// so that a producer continues while the node rejects growth. was may be nil.
func (t *transaction) roomAfter(was *transaction) int64 {
	var bytes int64
	for _, p := range t.partitions {
		bytes += partitionBytes + int64(len(p.Topic))
	}
	if was != nil {
		bytes = max(bytes, was.room)
	}
	return max(bytes, usualRoom)
}

func weigh(id string, room int64) int64 { return idBytes + int64(len(id)) + room }

func (m *machine) weight() (bytes int64) {
	m.byID.Ascend(func(t *transaction) bool {
		bytes += weigh(t.id, t.room)
		return true
	})
	return bytes
}

// admit decides whether the present client may change an id's state from was, which is nil for a
// new id. The error is THROTTLING_QUOTA_EXCEEDED.
func (m *machine) admit(was, t *transaction) error {
	if m.gauge == nil {
		return nil
	}
	want, bytes := statelimit.New, weigh(t.id, t.roomAfter(was))
	if was != nil {
		want, bytes = statelimit.Growth, bytes-weigh(was.id, was.room)
	}
	if r := m.gauge.Admit(want, bytes); r != nil {
		return r.As(kerr.ThrottlingQuotaExceeded)
	}
	return nil
}
