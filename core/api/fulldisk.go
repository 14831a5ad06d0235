package api

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxMovedWhenFull is how many partitions one request may reassign while the controller's disk is full: each costs a record.
const maxMovedWhenFull = 100

// freesSpace reports whether a config says how long records are kept.
func freesSpace(config string) bool {
	switch config {
	case "retention.ms", "retention.bytes", "cleanup.policy", "segment.ms", "segment.bytes", "delete.retention.ms", "min.cleanable.dirty.ratio",
		"min.compaction.lag.ms", "max.compaction.lag.ms",
		"log.retention.ms", "log.retention.bytes", "log.cleanup.policy", "log.roll.ms", "log.segment.bytes", "log.cleaner.delete.retention.ms",
		"log.cleaner.min.cleanable.ratio", "log.cleaner.min.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms":
		return true
	}
	return false
}

// refuseStale answers a Metadata request if this broker does not know any more which brokers lead,
// and reports whether it did. The answer names no broker, so the client asks another one.
func (k *call) refuseStale(req *kmsg.MetadataRequest) bool {
	if !k.server.isStale() {
		return false
	}
	if s := k.server; k.conn != nil && s.MissesDemotion != nil && s.MissesDemotion() {
		k.disconnect() // librdkafka asks no other broker while it has a connection to this one
		return true
	}
	k.reply(metadataRefused(req, kerr.LeaderNotAvailable))
	return true
}

func (s *Server) isStale() bool { return s.IsStale != nil && s.IsStale() }
