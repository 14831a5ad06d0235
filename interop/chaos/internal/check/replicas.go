package check

import (
	"bytes"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
	"github.com/lockstep/lockstep/interop/chaos/internal/segment"
)

// checkPartition reads all copies of a partition, compares them, and keeps their union.
func (c *checker) checkPartition(end *history.Event) {
	l := &partitionLog{
		Partition: end.Partition, end: end.Offset,
		batches: map[int64]*segment.Batch{}, records: map[int64]record{},
	}
	c.logs, c.byName[l.Partition] = append(c.logs, l), l
	remote := segment.Files(history.StoreDir(c.dir), "kafka-tiered-storage/"+l.Name()+"-*")
	var remoteEnd int64 // the store has all offsets below it
	for _, b := range c.merge(l, remote) {
		if b.FirstOffset <= remoteEnd {
			remoteEnd = max(remoteEnd, b.End())
		}
	}
	replicas := map[int32][]segment.Batch{}
	for _, node := range end.Nodes {
		replicas[node] = c.merge(l, segment.Files(history.LogDir(c.dir, node), l.Name()))
	}
	l.resolve()
	for _, node := range end.Nodes {
		if l.compacted() {
			c.checkCompacted(l, node, replicas[node])
		} else {
			c.checkComplete(l, node, replicas[node], remoteEnd)
		}
	}
}

// merge adds the batches of some files to the union, and returns them.
func (c *checker) merge(l *partitionLog, files []string) []segment.Batch {
	var all []segment.Batch
	for _, file := range files {
		batches, err := segment.Read(file)
		if err != nil {
			c.fail("corrupt", "%s: %v", file, err)
		}
		for i := range batches {
			// Internal topics grow until the nodes stop, so their tails may differ.
			if b := &batches[i]; !c.add(l, b) && b.FirstOffset < l.end {
				c.fail("diverged", "%s differs from another copy at offset %d", file, b.FirstOffset)
			}
		}
		all = append(all, batches...)
	}
	return all
}

// add reports whether a batch equals its other copies: in its bytes, or only in its remaining
// records if compaction has rewritten it.
func (c *checker) add(l *partitionLog, b *segment.Batch) bool {
	equal := true
	if !l.compacted() || !b.Rewritten() {
		if other, ok := l.batches[b.FirstOffset]; ok {
			equal = bytes.Equal(b.Bytes, other.Bytes)
			c.Counts[batchesCompared]++
		}
		l.batches[b.FirstOffset] = b
	}
	for _, r := range recordsOf(l.Partition, b) {
		if other, ok := l.records[r.offset]; ok && other != r {
			equal = false
		}
		l.records[r.offset] = r
	}
	return equal
}

// checkComplete requires that a replica continues the remote segments, without a gap, to the end.
func (c *checker) checkComplete(l *partitionLog, node int32, log []segment.Batch, remoteEnd int64) {
	next := remoteEnd
	if l.Topic == history.Metadata {
		next = l.end // a snapshot may replace any prefix
	}
	if len(log) > 0 {
		next = min(next, log[0].FirstOffset)
	}
	for _, b := range log {
		if b.FirstOffset != next {
			c.fail("gap", "node %d has offset %d in place of %v",
				node, b.FirstOffset, place{l.Partition, next})
		}
		next = b.End()
	}
	if next < l.end {
		c.fail("gap", "%s ends at offset %d on node %d, not at %d", l.Name(), next, node, l.end)
	}
}

// checkCompacted requires that a replica lacks only aborted and superseded records. Tombstones and
// markers stay, because delete.retention.ms is longer than the run.
func (c *checker) checkCompacted(l *partitionLog, node int32, log []segment.Batch) {
	has, next := map[int64]bool{}, int64(0)
	for _, b := range log {
		if b.FirstOffset < next {
			c.fail("diverged", "node %d repeats %v", node, place{l.Partition, b.FirstOffset})
		}
		for _, r := range b.Decoded {
			has[b.FirstOffset+int64(r.OffsetDelta)] = true
		}
		next = b.End()
	}
	for _, r := range l.ordered {
		removable := l.states[r.offset] == aborted || l.superseded(r.key, r.offset)
		if r.offset < l.end && !has[r.offset] && !removable {
			c.fail("compaction", "node %d lacks %v, which has the key %q", node, r.place, r.key)
		}
	}
}
