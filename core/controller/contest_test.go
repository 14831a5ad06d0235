package controller

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/internal/loginfo"
)

// The last leader was elected without the records of epoch 1, so none of them is committed.
func TestLogThatDivergesFromTheLastLeadersIsNeverElected(t *testing.T) {
	diverged := loginfo.Log{EndOffset: 20, Epochs: []loginfo.Epoch{{Epoch: 0}, {Epoch: 1, Start: 5}}}
	for followerEnd, want := range map[int64]int32{7: 1, 10: 1, 12: 3} {
		all := []candidate{
			{id: 1, live: true, log: new(logTo(10))},
			{id: 2, live: true, log: &diverged},
			{id: 3, live: true, log: new(logTo(followerEnd))},
		}
		for first := range all {
			for _, unclean := range []bool{false, true} {
				k := contest{
					candidates: slices.Concat(all[first:], all[:first]), lastLeader: 1, lastEpoch: 2,
					unclean: unclean,
				}
				if leader, _ := k.decide(); leader != want {
					t.Errorf("broker %d leads, want %d: %v", leader, want, &k)
				}
			}
		}
	}
}
