package statelimit

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/tagged"
)

// SetUnadmitted marks a partition in a WriteTxnMarkers response: the marker has created the
// producer's entry, on a broker whose room is tight.
func SetUnadmitted(tags *kmsg.Tags) { tags.Set(roomTag, []byte{1}) }

// IsUnadmitted reports whether SetUnadmitted has marked a partition.
func IsUnadmitted(tags *kmsg.Tags) bool { return len(tagged.Find(tags, roomTag)) > 0 }
