package localstorage

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// I13, checkpoints: a log that has become shorter lowers its checkpoints before it grows again.
// After a crash the broker would otherwise take the new records for fsynced or committed.

var loweredCheckpoints = [...]string{
	"recovery-point-offset-checkpoint", "replication-offset-checkpoint",
}

func (c *Checker) onShortened(r *logmodel.Replica, _ *event.Event) {
	if r.Partition != c.Metadata {
		c.shortened[r] = true
	}
}

// checkCheckpoints takes the first write after a truncation or a recovery.
func (c *Checker) checkCheckpoints(r *logmodel.Replica, _ *event.Event) {
	if !c.shortened[r] {
		return
	}
	delete(c.shortened, r)
	id := r.Partition.ID
	for _, name := range loweredCheckpoints {
		files := c.DurableCheckpoints(r, name)
		if len(files) != 1 {
			return // another log directory may keep an entry from before a move
		}
		at := oracle.CheckpointedOffset(files[0], id.Topic, id.Index)
		if check := c.ledger.Compare(judge.I13); at > r.Written {
			check.Fail(r.Safety("P8"), c.Did(r.Node.ID, "wrote to the shortened log"),
				"broker %d has written %s up to offset %d, but its %s still has %d",
				r.Node.ID, id, r.Written, name, at)
		}
	}
}
