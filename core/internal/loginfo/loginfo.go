// Package loginfo describes a replica's log to the controller, which compares such descriptions to
// elect the most complete log (the unclean recovery of KIP-966).
//
// Queries and reports travel in a tagged field of BrokerHeartbeat. So the controller needs no
// connection to brokers and no credentials for their listeners, and nodes that do not know the
// field ignore it.
package loginfo

import "fmt"

// Query requests the description of one replica. The broker responds when it knows that the
// partition has no leader in LeaderEpoch: its log does not change from then on.
type Query struct {
	TopicID     [16]byte
	Partition   int32
	LeaderEpoch int32
}

// Report is the response to a Query.
type Report struct {
	Query
	Log
}

// MaxEpochs is how many of its last leader epochs a Log lists.
const MaxEpochs = 32

// Log is the end of a replica's log.
type Log struct {
	EndOffset     int64
	HighWatermark int64   // after a crash the last checkpoint, which may be lower than it was
	Epochs        []Epoch // ascending; each has a batch below EndOffset, or had one
}

// Epoch says that the batches from Start on were written in a leader epoch.
type Epoch struct {
	Epoch int32
	Start int64
}

// noEpoch is the epoch of an offset that a Log does not describe.
const noEpoch = -1

// IsEmpty reports whether the log has never had a record, as on a new disk.
func (l *Log) IsEmpty() bool { return l.EndOffset == 0 }

// LastEpoch is the leader epoch of the last batch; -1 if there is none.
func (l *Log) LastEpoch() int32 { return l.epochAt(l.EndOffset - 1) }

func (l *Log) epochAt(offset int64) int32 {
	for i := len(l.Epochs) - 1; i >= 0; i-- {
		if l.Epochs[i].Start <= offset {
			return l.Epochs[i].Epoch
		}
	}
	return noEpoch
}

func (l *Log) String() string {
	if l.IsEmpty() {
		return "an empty log"
	}
	return fmt.Sprintf("end offset %d in epoch %d", l.EndOffset, l.LastEpoch())
}
