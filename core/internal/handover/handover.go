// Package handover is how a live broker tells the controller that it should not lead.
//
// It uses tagged fields of existing requests, so a node that does not know them ignores them.
package handover

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/tagged"
)

// The reasons for which a leader resigns. They are labels of a metric.
const (
	CorruptLog = "corrupt-log" // the leader cannot read a part of its log
	CutOff     = "cut-off"     // the leader explains the stalled links
	Other      = "other"       // a reason that the controller does not know
)

// Reasons lists the reasons.
func Reasons() []string { return []string{CorruptLog, CutOff, Other} }

// reasonTag is a tagged field of a partition in AlterPartition, far from Kafka's own.
const reasonTag = 0x4c54

// SetReason marks a proposed ISR that lacks the leader as the leader's resignation. Apache Kafka's
// controller rejects such an ISR with INVALID_REQUEST.
func SetReason(p *kmsg.AlterPartitionRequestTopicPartition, why string) {
	p.UnknownTags.Set(reasonTag, []byte(why))
}

// Reason returns why the leader resigns, or "" if the request is an ordinary ISR change.
func Reason(p *kmsg.AlterPartitionRequestTopicPartition) string {
	return string(tagged.Find(&p.UnknownTags, reasonTag))
}
