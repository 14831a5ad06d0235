package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
)

// After a crash, recovery always reads the last segment and takes its epochs from the batches. So
// the first batch of an epoch does not wait for the epoch checkpoint. The checkpoint must have the
// epoch before recovery could miss that batch:
//
//  1. before another segment follows, by a roll or a truncation;
//  2. before the log is closed cleanly;
//  3. before a checkpointed log start passes the batch, which recovery may then drop as corrupt;
//  4. before a checkpointed recovery point passes it, because recovery keeps it if it is corrupt.
//
// Otherwise the directory's epochWriter writes it: recovery and `lockstepd verify` use the
// checkpoint to locate a corrupt epoch, which no CRC covers.

// epochCheckpoint is the state of a log's leader-epoch-checkpoint file.
type epochCheckpoint struct {
	log  *Log
	last EpochEntry // of the latest write; {-1, -1} if it had none
	sum  uint32     // of the file; 0: there is none
	// lacks has, for each deferred write that has not ended, the offset from which the file may
	// lack epochs without it. Oldest first.
	lacks    []int64
	isDue    bool // the last of these writes is not in the pipeline yet
	isListed bool // in the epochWriter
	isQueued bool // a write waits in the pipeline
	isBehind bool // the next batch must call beforeBatch
}

// lackFrom notes that the file may lack the epochs from an offset on.
func (c *epochCheckpoint) lackFrom(offset int64) {
	if !c.isDue {
		c.lacks, c.isDue = append(c.lacks, offset), true
	}
	last := &c.lacks[len(c.lacks)-1]
	*last = min(*last, offset)
}

// covered lowers an offset until the file has the epochs of all batches below it.
func (c *epochCheckpoint) covered(offset int64) int64 {
	for _, from := range c.lacks {
		offset = min(offset, from)
	}
	return offset
}

// HasDeferredEpochs reports whether the epoch checkpoint may lack epochs of the last segment.
func (l *Log) HasDeferredEpochs() bool { return len(l.checkpoint.lacks) > 0 }

// UncheckedEpoch returns where the log's last epoch starts, and whether the log is as it was
// opened. No CRC covers the last batch's epoch, and only a later batch can confirm it.
func (l *Log) UncheckedEpoch() (start int64, isUnchecked bool) {
	start = l.epochs.latest().Start
	return start, l.generation == 0 && start < l.next && l.next == l.openedEnd
}

// mayDefer is false for the metadata log, and for a log that may be tiered: that one deletes
// remote segments by its checkpointed log start, which therefore must not lag.
func (c *epochCheckpoint) mayDefer() bool { return c.log.home != nil && !c.log.tier.isPossible }

// beforeBatch runs before the first batch after a change of the epochs. The file may lack
// entries, but must not contradict a batch.
func (c *epochCheckpoint) beforeBatch() {
	l := c.log
	last := c.last
	if !c.mayDefer() || last.Epoch >= 0 && !slices.Contains(l.epochs.entries, last) {
		c.queue()
		return
	}
	c.isBehind = false
	c.lackFrom(l.next)
	c.writeSoon()
}

// queueDeferred puts the deferred write into the pipeline, if one is due. done may be nil,
// and runs only in that case.
//
// It writes the epochs as they are now. A later truncation drops epochs from memory while their
// segments are still on disk.
func (c *epochCheckpoint) queueDeferred(done func(error)) {
	l := c.log
	if !c.isDue {
		return
	}
	c.isDue = false
	epochs := epochCache{l.Epochs()}
	if epochs.truncateFromEnd(l.next) { // a leader that has not written yet
		c.isBehind = true
	}
	l.pipeline.queueTask("deferred epochs", func(next func(error)) {
		c.writeFile(epochs, func(err error) {
			if err == nil {
				c.lacks = c.lacks[1:]
			}
			next(err)
		})
	}, done)
}

const epochsTask = "epochs"

// queue makes the epoch checkpoint durable before anything that is appended from here on.
func (c *epochCheckpoint) queue() {
	l := c.log
	c.isBehind = false
	if c.isQueued {
		last := len(l.pipeline.tasks) - 1
		if last >= 0 && l.pipeline.tasks[last].what == epochsTask &&
			l.pipeline.tasks[last].after == l.pipeline.appended {
			return // the queued task will write this too
		}
	}
	c.isQueued = true
	l.pipeline.queueTask(epochsTask, func(done func(error)) {
		c.isQueued = false
		c.write(done)
	}, nil)
}

func (c *epochCheckpoint) write(done func(error)) {
	l := c.log
	if l.tier.restarts > 0 { // the epochs in memory are not those of the segments on disk
		done(nil)
		return
	}
	c.writeFile(l.epochs, done)
}

func (c *epochCheckpoint) writeFile(epochs epochCache, done func(error)) {
	l := c.log
	content := marshalEpochs(epochs.entries)
	c.last, c.sum = epochs.latest(), checksum(content)
	WriteFileAtomic(l.env.Disk, l.path(epochFile), content, done)
}

// deferEpochs defers the write of the recovered epochs if the file only lacks some of the last
// segment, and reports whether it did.
func (p *opener) deferEpochs(stored []EpochEntry) bool {
	l, n := p.log, len(stored)
	all, isUnread := l.epochs.entries, stored == nil && p.names.has(epochFile)
	if !l.checkpoint.mayDefer() || isUnread || n > len(all) || !slices.Equal(all[:n], stored) {
		return false
	}
	from := l.next
	if n < len(all) {
		from = all[n].Start
	}
	if from < max(l.active.base, l.logStart) {
		return false
	}
	l.checkpoint.lackFrom(from)
	return true
}

// writeSoon gives the deferred write to the directory's epochWriter.
func (c *epochCheckpoint) writeSoon() {
	l := c.log
	invariant.Check(c.isDue, "%s: no epoch checkpoint is due", l.partition)
	if c.isListed {
		return
	}
	c.isListed = true
	l.home.epochWriter.add(l.env.Loop, func(done func()) {
		if c.isListed = false; !c.isDue || l.down() != nil {
			done()
			return
		}
		c.queueDeferred(func(error) { done() }) // an error fails the log
	})
}
