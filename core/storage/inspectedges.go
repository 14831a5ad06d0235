package storage

// No CRC covers a batch's offset, and a corrupt neighbour cannot contradict it. So a batch between
// a corrupt range and a gap joins the range, unless compaction explains the gap.
//
// Counter-example without it: the batch with offsets 1 and 2 is corrupt, and a flipped bit raises
// the batch before it from 0 to 2. The range begins at 3, so the repair drops two records.

// placement is where an inspection has seen a batch.
type placement struct {
	pos, end   int64 // its bytes
	base, next int64 // its offsets
	expected   int64 // the offset after its predecessor
}

// isOddGap reports whether the offsets [from, to) are missing although they are not cleaned.
func (l *Log) isOddGap(from, to int64) bool {
	return from < to && from >= max(l.cleaned, l.onceCleaned)
}

// openRange begins a corrupt range where a scan has failed, or at a gap just before that.
func (x *inspection) openRange(r scanResult) {
	bad := corruptRange{r.next, x.end, r.pos, x.size, r.err}
	for _, b := range x.latest {
		followsRange := len(x.found) > 0 && b.pos <= x.found[len(x.found)-1].end
		if b.end <= r.pos && !followsRange && x.log.isOddGap(b.expected, b.base) {
			bad.from, bad.pos = b.expected, b.pos
			break
		}
	}
	x.found, x.isOpen = append(x.found, bad), true
}

// closeRange ends the open range before the first batch of a scan, or after that batch. head has
// the scan's first two batches, or its only one.
func (x *inspection) closeRange(head []placement, r scanResult) {
	bad, first := &x.found[len(x.found)-1], head[0]
	bad.to, bad.end, x.isOpen = first.base, first.pos, false
	following := first.next // without a valid successor, nothing contradicts the batch
	if r.pos > first.end {
		following = head[1].base
	} else if r.err == nil {
		following = x.end
	}
	if x.log.isOddGap(first.next, following) {
		bad.to, bad.end = following, first.end
	}
}
