// Package barrier is how a broker learns an offset of the metadata log that covers every decision
// that was committed before it asked.
//
// The request is an AlterPartition without topics and with a tagged field. A controller that does
// not know the field responds without it.
package barrier

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/tagged"
)

// tag is a tagged field of AlterPartition requests and responses, far from Kafka's own.
const tag = 0x4c60

// Request marks a request as one for a barrier.
func Request(req *kmsg.AlterPartitionRequest) { req.UnknownTags.Set(tag, []byte{1}) }

// IsRequested reports whether Request has marked a request.
func IsRequested(req *kmsg.AlterPartitionRequest) bool {
	return len(tagged.Find(&req.UnknownTags, tag)) > 0
}

// SetOffset adds the offset after the barrier's record to a response.
func SetOffset(resp *kmsg.AlterPartitionResponse, offset int64) {
	resp.UnknownTags.Set(tag, binary.BigEndian.AppendUint64(nil, uint64(offset)))
}

// Offset returns the offset of a response, if it has one.
func Offset(resp *kmsg.AlterPartitionResponse) (offset int64, ok bool) {
	value := tagged.Find(&resp.UnknownTags, tag)
	if resp.ErrorCode != 0 || len(value) != 8 {
		return 0, false
	}
	return int64(binary.BigEndian.Uint64(value)), true
}
