package logmodel

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
)

// RecordName names a record: orders-2@1841; orders-2@? if no client knows its offset.
func RecordName(p event.Partition, offset int64) string {
	if offset < 0 {
		return p.String() + "@?"
	}
	return fmt.Sprintf("%s@%d", p, offset)
}

// ParseIDs appends the ids of "1,2,3" to dst.
func ParseIDs(dst []int32, note string) []int32 {
	id, digits := int32(0), false
	for i := 0; i < len(note); i++ {
		if c := note[i]; c >= '0' && c <= '9' {
			id, digits = id*10+int32(c-'0'), true
			continue
		}
		if digits {
			dst = append(dst, id)
		}
		id, digits = 0, false
	}
	if digits {
		dst = append(dst, id)
	}
	return dst
}

// Safety is the promise that a safety violation breaks: P4 in the metadata log.
func (r *Replica) Safety(promise string) string {
	if r.Partition.ID == event.MetadataPartition {
		return "P4"
	}
	return promise
}
