package daemon

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/core/event"
)

// storeOutage is the consequence of an object store that fails.
const storeOutage = "Producers and consumers of local records continue. Reads of remote records " +
	"fail, and local segments are kept until they are copied, so the disk fills"

// remoteCause is the error in an event's note. A note begins with the request, as in "reading KEY",
// which is omitted if the store's error names the key too.
func remoteCause(e *event.Event) any {
	request, cause, _ := strings.Cut(e.Note, ": ")
	if _, key, ok := strings.Cut(request, " "); ok && strings.Contains(cause, `"`+key+`"`) {
		return withoutClass(cause)
	}
	return withoutClass(e.Note)
}

// remoteSegment names the segment of an event whose note begins with the segment's id.
func remoteSegment(e *event.Event) any {
	id, _ := cutSegmentID(e.Note)
	return fmt.Sprintf("remote segment %s of %s (offsets %d to %d)", id, e.Partition, e.Offset, last(e))
}

// segmentCause is the rest of such a note.
func segmentCause(e *event.Event) any {
	_, rest := cutSegmentID(e.Note)
	return withoutClass(rest)
}

func cutSegmentID(note string) (id, rest string) {
	id, rest, _ = strings.Cut(note, " ")
	return strings.TrimRight(id, ":,"), rest
}

// repeating marks a line whose cause recurs with each retry.
func repeating(line eventLine) eventLine {
	line.repeats = true
	return line
}
