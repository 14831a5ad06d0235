package daemon

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
)

// offsets names the offsets that an event covers, or their place if it covers none.
func offsets(e *event.Event) any {
	if e.Len <= 1 {
		return fmt.Sprintf("offset %d", e.Offset)
	}
	return fmt.Sprintf("offsets %d to %d", e.Offset, last(e))
}

func repairOutcome(e *event.Event) any {
	if e.Len == 0 {
		return fmt.Sprintf("removed corrupt bytes before offset %d from %s: their records were "+
			"deleted, and needed no repair", e.Offset, e.Partition)
	}
	return fmt.Sprintf("repaired %s at %s from another replica", e.Partition, offsets(e))
}
