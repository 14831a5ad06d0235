package kafkatools

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/internal/format/remotelog"
)

var remoteStateNames = [...]string{
	remotelog.CopyStarted:    "COPY_SEGMENT_STARTED",
	remotelog.CopyFinished:   "COPY_SEGMENT_FINISHED",
	remotelog.DeleteStarted:  "DELETE_SEGMENT_STARTED",
	remotelog.DeleteFinished: "DELETE_SEGMENT_FINISHED",
}

// describeRemoteRecord formats a value of __remote_log_metadata as Kafka's tool does.
func describeRemoteRecord(offset int64, value []byte) string {
	r, err := remotelog.ParseRecord(value)
	if err == nil && r.Type > remotelog.UpdateRecord {
		err = fmt.Errorf("records of type %d are not decoded", r.Type)
	}
	if err != nil {
		return fmt.Sprintf("Error at offset %d, skipping. %v", offset, err)
	}
	s := &r.Segment
	id := fmt.Sprintf("RemoteLogSegmentId{topicIdPartition=%s:%s-%d, id=%s}",
		remotelog.FormatID(s.Partition.TopicID), s.Partition.Topic, s.Partition.Index,
		remotelog.FormatID(s.ID))
	custom := "Optional.empty"
	if s.Custom != nil {
		custom = fmt.Sprintf("Optional[CustomMetadata{%d bytes}]", len(s.Custom))
	}
	if r.Type == remotelog.UpdateRecord {
		return fmt.Sprintf("RemoteLogSegmentMetadataUpdate{remoteLogSegmentId=%s, "+
			"customMetadata=%s, state=%s, eventTimestampMs=%d, brokerId=%d}",
			id, custom, remoteStateNames[s.State], s.EventTime, s.Broker)
	}
	var epochs []string
	for _, e := range s.Epochs {
		epochs = append(epochs, fmt.Sprintf("%d=%d", e.Epoch, e.Start))
	}
	return fmt.Sprintf("RemoteLogSegmentMetadata{remoteLogSegmentId=%s, startOffset=%d, "+
		"endOffset=%d, brokerId=%d, maxTimestampMs=%d, eventTimestampMs=%d, "+
		"segmentLeaderEpochs={%s}, segmentSizeInBytes=%d, customMetadata=%s, state=%s, "+
		"txnIdxEmpty=%t}", id, s.Start, s.End, s.Broker, s.MaxTimestamp, s.EventTime,
		strings.Join(epochs, ", "), s.Size, custom, remoteStateNames[s.State], s.NoTxnIndex)
}
