package replica

import (
	"errors"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
)

// A replica empties its log only here, and only for a reason in the table. A truncation, which
// keeps the records before an offset, is truncateTo.

// logOffset is the offset of a record, as opposed to a position or a size.
type logOffset int64

// reason is why a replica empties its log.
type reason uint8

const (
	leaderStartsLater reason = iota // the leader has deleted all that the log has; see reset
	epochForgotten                  // the leader cannot tell where the logs diverge; see truncate
	producersArrived                // the same, for a replica that had to keep its producers
	startInDoubt                    // the log has lost its oldest segments; see checkStart
	filesMixed                      // its files are from different moments; see checkStart
	removalsMissed                  // it may lack tombstones or markers; see takeRemovable
	startWithinBatch                // its start is inside the leader's first batch
	movedToStore                    // the leader has the next records only in the remote store
	storeIsAhead                    // the store has records that an elected replica lacks
	storeExpired                    // the same, but all of them have expired
)

// protection is why a restart loses no record.
type protection uint8

const (
	hasNoRecord protection = iota // the log has no record
	endsBefore                    // it ends at or below the new start
	keepsCopy                     // mayDrop first copies the records that may be committed
)

// continuation is the state with which the emptied log continues.
type continuation uint8

const (
	noProducers  continuation = iota // the replica then requests the leader's
	ownProducers                     // it keeps them
	remoteState                      // the producers and leader epochs of a remote segment
)

// reasons has what must hold for each restart. restart asserts the row.
var reasons = [...]struct {
	name           string
	role           Role
	protection     protection
	needsOutOfSync bool // no election may count on the replica's records
	continuation   continuation
}{
	leaderStartsLater: {"leader-starts-later", Follower, endsBefore, false, noProducers},
	epochForgotten:    {"epoch-forgotten", Follower, keepsCopy, false, noProducers},
	producersArrived:  {"producers-arrived", Follower, endsBefore, false, noProducers},
	startInDoubt:      {"start-in-doubt", Follower, keepsCopy, true, noProducers},
	filesMixed:        {"files-mixed", Follower, keepsCopy, true, noProducers},
	removalsMissed:    {"removals-missed", Follower, keepsCopy, true, noProducers},
	startWithinBatch:  {"start-within-batch", Follower, hasNoRecord, false, ownProducers},
	movedToStore:      {"moved-to-store", Follower, endsBefore, false, remoteState},
	storeIsAhead:      {"store-is-ahead", Resuming, keepsCopy, false, remoteState},
	storeExpired:      {"store-expired", Resuming, hasNoRecord, false, noProducers},
}

// restart is a request to empty the log.
type restart struct {
	why reason
	at  logOffset // where the log continues

	unsaved    logOffset            // with keepsCopy: other replicas may lack the records from here on
	divergedAt logOffset            // with epochForgotten: the end of the epoch, as the leader gave it
	remote     *storage.RemoteState // with remoteState
}

var errCopyingTail = errors.New("the replica first copies the records that it will drop")

// restart empties the log, or returns an error and leaves it as it is. The error is errCopyingTail
// until the copy of the unsaved records is durable; the caller tries again later. Only a remote
// state can cause another error.
func (f *following) restart(r restart) error {
	p, row, at := f.p, &reasons[r.why], int64(r.at)
	p.checkRestart(r)
	if row.protection == keepsCopy && !f.mayDrop(int64(r.unsaved)) {
		return errCopyingTail
	}
	if r.why == epochForgotten {
		p.emit(event.Diverged, p.leaderID, int64(r.divergedAt), "")
	}
	switch row.continuation {
	case noProducers:
		p.log.TruncateFullyAndStartAt(at, ignoreResult)
		// Left behind, it would be below the log start of what may be the next leader (KAFKA-9491).
		p.log.SetHighWatermark(at)
		f.wantsProducers = at > 0
		f.changed()
	case ownProducers:
		p.log.StartWithBatch(at, ignoreResult)
		f.changed()
	case remoteState:
		if err := p.log.StartAfterRemote(*r.remote, ignoreResult); err != nil {
			return err
		}
		p.m.env.Event.Emit(&event.Event{
			Kind: event.RemoteStateRestored, Partition: p.id, TopicID: p.topicID,
			Peer: p.leaderID, Epoch: p.log.EpochAt(at - 1), Offset: at,
		})
	}
	return nil
}

// checkRestart asserts the row of a restart's reason.
func (p *Partition) checkRestart(r restart) {
	row := &reasons[r.why]
	check := func(ok bool, broken string) {
		p.assert(ok, "the replica empties its log ("+row.name+"), but "+broken)
	}
	start, end := logOffset(p.log.LogStartOffset()), logOffset(p.log.LogEndOffset())
	check(p.role == row.role, "it has another role")
	check(!row.needsOutOfSync || p.isOutOfSync(), "it may be elected")
	check(row.protection != hasNoRecord || end == start, "the log has records")
	check(row.protection != endsBefore || end <= r.at, "the log ends after the new start")
	check((row.continuation == remoteState) == (r.remote != nil && r.remote.End == int64(r.at)),
		"the remote state does not match")
}
