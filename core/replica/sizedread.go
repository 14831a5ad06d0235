package replica

import (
	"slices"

	"github.com/lockstep/lockstep/core/storage"
)

// sizedRead is a consumer's read of recent batches that come from the disk to be validated. The log
// knows their size, so a fetch keeps to MinBytes and MaxBytes as if they came from memory.
type sizedRead struct {
	entry int
	p     *Partition
	read  storage.ReadRequest
}

// addSized reports whether it has taken over a read that needs the disk. While the fetch may still
// be parked, it only counts the bytes.
func (op *delayedFetch) addSized(i int, p *Partition, read storage.ReadRequest) bool {
	if !read.ForConsumer || !p.verifiesFetches() {
		return false
	}
	size, isKnown := storage.RecentBytes(p.log, read)
	if size > 0 {
		read.MaxBytes = size
		op.bytes += size
		op.sized = append(op.sized, sizedRead{i, p, read})
	}
	return isKnown
}

// startSized begins the reads that the last pass has counted.
func (op *delayedFetch) startSized() {
	reads := op.sized
	op.sized = nil // a read may end at once, and then maybeAnswer comes here again
	op.reading++
	for _, s := range reads {
		op.readDisk(s.entry, s.p, s.read)
	}
	op.sized = reads
	op.forgetSized()
	op.reading--
}

func (op *delayedFetch) hasSized(entry int) bool {
	return slices.ContainsFunc(op.sized, func(s sizedRead) bool { return s.entry == entry })
}

func (op *delayedFetch) forgetSized() {
	clear(op.sized)
	op.sized = op.sized[:0]
}
