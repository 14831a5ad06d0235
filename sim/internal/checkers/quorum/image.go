package quorum

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I15: the metadata image at an offset is the same on every node.

// imageHash is the hash of the image of everything below offset, as the first node that got there
// had it.
type imageHash struct {
	offset int64
	hash   int64
	node   int32
}

// imageHashes is sorted by offset.
type imageHashes []imageHash

func (c *Checker) onMetadataApplied(n *logmodel.Node, e *event.Event) {
	c.checkApplied(n, e)
	i, found := slices.BinarySearchFunc(c.images, e.Offset, func(h imageHash, offset int64) int {
		return cmp.Compare(h.offset, offset)
	})
	if !found {
		c.images = slices.Insert(c.images, i, imageHash{e.Offset, e.Len, n.ID})
		return
	}
	check := c.ledger.Compare(judge.I15)
	if h := c.images[i]; h.hash != e.Len {
		check.Fail("P4", c.Did(n.ID, fmt.Sprintf("applied the records below %d", e.Offset)),
			"nodes %d and %d have different metadata at offset %d (hashes %016x and %016x)", h.node,
			n.ID, e.Offset, uint64(h.hash), uint64(e.Len))
	}
}

// checkApplied: only what is committed is applied.
func (c *Checker) checkApplied(n *logmodel.Node, e *event.Event) {
	committed := &c.Metadata.Committed
	if check := c.ledger.Compare(judge.I15); e.Offset > committed.End && committed.End > 0 {
		check.Fail("P4", c.Did(n.ID, fmt.Sprintf("applied the records below %d", e.Offset)),
			"node %d applied the metadata below %d, but only offsets below %d are committed", n.ID,
			e.Offset, committed.End)
	}
}
