package api

import (
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An offset reset is an OffsetCommit without a generation. A consumer that assigns its own
// partitions sends the same request many times a second. The audit log therefore gets only the
// offsets that group.Coordinator.CommitAsNonMember returns, and few of the errors.

// failedCommitInterval is the least time between two reports of a connection's failed commits.
const failedCommitInterval = time.Minute

// committer is a connection that commits offsets without a generation.
type committer struct {
	id         uint32 // 0: none yet
	quietUntil scheduler.Instant
}

func isCommitOfNonMember(k *call) bool {
	return k.conn != nil && k.req.Body.(*kmsg.OffsetCommitRequest).Generation < 0
}

// commitAsNonMember is Groups.CommitOffsets for a commit that may be a reset.
func (k *call) commitAsNonMember(
	req *kmsg.OffsetCommitRequest, done func(*kmsg.OffsetCommitResponse, error),
) {
	by := &k.conn.committer
	for by.id == 0 { // the counter may wrap
		k.server.committers++
		by.id = k.server.committers
	}
	k.change.resets = k.server.Groups.CommitAsNonMember(req, by.id, done)
}

// replyToCommit responds to an OffsetCommit, and spares the audit log a consumer's routine.
func (k *call) replyToCommit(resp *kmsg.OffsetCommitResponse) {
	if k.change.isReported && len(k.change.resets) == 0 {
		by, now := &k.conn.committer, k.server.Env.Loop.Now()
		k.change.isReported = now >= by.quietUntil && hasFailedCommit(resp)
		if k.change.isReported {
			by.quietUntil = now.Add(failedCommitInterval)
		}
	}
	k.reply(resp)
}

// hasFailedCommit ignores the errors that each consumer gets when its coordinator moves.
func hasFailedCommit(resp *kmsg.OffsetCommitResponse) bool {
	for i := range resp.Topics {
		for _, p := range resp.Topics[i].Partitions {
			switch p.ErrorCode {
			case 0, kerr.NotCoordinator.Code, kerr.CoordinatorLoadInProgress.Code,
				kerr.CoordinatorNotAvailable.Code:
			default:
				return true
			}
		}
	}
	return false
}
