package raft

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
)

func TestLoadingEndsOnceWithAnErrorAtAnInvalidBatch(t *testing.T) {
	for name, c := range map[string]struct {
		spoil     func(b record.Batch) record.Batch
		isCorrupt bool
	}{
		"a wrong checksum": {func(b record.Batch) record.Batch { b[len(b)-1] ^= 1; return b }, true},
		"an epoch that no leader began": {func(b record.Batch) record.Batch {
			return controlBatch(b.BaseOffset(), b.LeaderEpoch()+1, 0, controlRecord{kind: 99})
		}, true},
		"unreadable voters": {func(b record.Batch) record.Batch {
			return controlBatch(b.BaseOffset(), b.LeaderEpoch(), 0, controlRecord{kind: controlVoters})
		}, false},
	} {
		cluster := newCluster(t, 1, 1, 0)
		cluster.awaitCaughtUp()
		cluster.commitSome(false)
		n := cluster.machines[0].proc.raft
		all := n.log.(*fakeLog).all
		all[len(all)-1] = c.spoil(slices.Clone(all[len(all)-1]))
		var errs []error
		n.readLog(0, &epochRun{isChecked: true}, func(err error) { errs = append(errs, err) })
		cluster.run(time.Second)
		if len(errs) != 1 || errs[0] == nil || c.isCorrupt && !errors.Is(errs[0], storage.ErrCorrupt) {
			t.Errorf("%s: %v", name, errs)
		}
	}
}
