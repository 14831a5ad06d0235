package audit

import (
	"github.com/lockstep/lockstep/core/env"
	"github.com/twmb/franz-go/pkg/kerr"
)

// outcome is what a node knows of the effect of a request on one resource.
type outcome struct {
	kind outcomeKind
	code int16 // of the response
}

type outcomeKind int

const (
	done    outcomeKind = iota
	started             // a later line has the outcome, unless the node is killed
	unknown             // the change may have happened, or may still happen
	failed              // nothing has changed
)

func outcomeOf(c *env.Change, code int16) outcome {
	switch {
	case code == 0:
		return outcome{done, 0}
	case c.IsRepeated, c.HasBegun && isInconclusive(code):
		return outcome{unknown, code}
	}
	return outcome{failed, code}
}

// isInconclusive reports whether a node can return an error after it has written a change.
func isInconclusive(code int16) bool {
	switch kerr.TypedErrorForCode(code) {
	case kerr.RequestTimedOut, kerr.NotEnoughReplicasAfterAppend, kerr.CoordinatorNotAvailable:
		return true // the replicas have not confirmed the write in time
	case kerr.NotController, kerr.NotLeaderForPartition, kerr.FencedLeaderEpoch, kerr.NotCoordinator,
		kerr.CoordinatorLoadInProgress:
		return true // the next leader may have the write
	case kerr.NetworkException, kerr.BrokerNotAvailable:
		return true // another node's response is lost
	case kerr.KafkaStorageError, kerr.UnknownServerError:
		return true // the write may be on the disk, or on a follower's
	}
	return false
}

func (o outcome) String() string {
	switch {
	case o.kind == done:
		return "done"
	case o.kind == started:
		return "started"
	case o.kind == failed:
		return "failed with " + kerr.TypedErrorForCode(o.code).Message
	case o.code == 0:
		return "unknown after a retry"
	}
	return "unknown after " + kerr.TypedErrorForCode(o.code).Message
}
