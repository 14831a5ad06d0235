package raft

import (
	"errors"
	"testing"

	"github.com/lockstep/lockstep/core/storage"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestLoneLeaderChangePassesOnlyWithItsOwnEpoch(t *testing.T) {
	const before, own = 1, 5
	tagged := (&Node{election: electionState{epoch: own}}).leaderChange(nil)
	untagged := controlRecord{controlLeaderChange, new(kmsg.LeaderChangeMessage).AppendTo(nil)}
	for epoch := range int32(2 * own) {
		for _, c := range []struct {
			record controlRecord
			passes bool
		}{{tagged, epoch == own}, {untagged, epoch > before}} {
			run := epochRun{last: before, isChecked: true}
			err := run.add(controlBatch(7, epoch, 0, c.record))
			if errors.Is(err, storage.ErrCorrupt) == c.passes {
				t.Errorf("record %x in epoch %d: %v", c.record.value, epoch, err)
			}
		}
	}
}

func TestOnlyAVoterRejectsAnOrdinarySnapshotThatIsAheadOfQuorumState(t *testing.T) {
	voter, broker := Config{CanBecomeVoter: true}, Config{}
	if voter.mayPrecedeQuorumState(2) || !voter.mayPrecedeQuorumState(2*recoveryEpochs) ||
		!broker.mayPrecedeQuorumState(2) {
		t.Error("a voter needs a forced snapshot, and a broker accepts any")
	}
}
