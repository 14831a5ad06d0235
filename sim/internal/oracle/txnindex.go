package oracle

import (
	"fmt"
	"slices"
)

// abortedTxn is one entry of a .txnindex file.
type abortedTxn struct{ producerID, firstOffset, markerOffset, lastStableOffset int64 }

// expectedAbort is an entry as a replay derives it.
type expectedAbort struct {
	abortedTxn
	// mayBeOlder is set if the transaction may have begun before the replay. If firstOffset is -1
	// as well, the replay saw no record of it, and the entry is optional.
	mayBeOlder bool
}

// Aborts is the transactions that were aborted in a range of offsets.
type Aborts struct {
	from, replayFrom int64
	expected         []expectedAbort
}

// Replay applies the batches of a segment that begin in [from, to), and adds their aborts.
func (ps *Producers) Replay(s Segment, from, to int64, aborts *Aborts) {
	for _, b := range Batches(s.Bytes) {
		if b.BaseOffset() >= to {
			return
		}
		if b.BaseOffset() < from {
			continue
		}
		if e, isAbort := ps.apply(b); isAbort {
			aborts.expected = append(aborts.expected, e)
		}
	}
}

// NewAborts returns an empty list for a replay that continues at an offset.
func (ps *Producers) NewAborts(from int64) Aborts { return Aborts{from: from, replayFrom: ps.from} }

// CheckTxnIndex compares the entries of a .txnindex file whose markers lie in the range.
func (a *Aborts) CheckTxnIndex(index []byte) error {
	got, err := parseTxnIndex(index)
	if err != nil {
		return err
	}
	got = slices.DeleteFunc(got, func(t abortedTxn) bool { return t.markerOffset < a.from })
	for _, want := range a.expected {
		switch isThere := len(got) > 0 && got[0].markerOffset == want.markerOffset; {
		case isThere && !a.matches(got[0], want):
			return fmt.Errorf("has %v, but the log has %v", got[0], want.abortedTxn)
		case isThere:
			got = got[1:]
		case len(got) > 0 && got[0].markerOffset < want.markerOffset:
			return surplus(got[0])
		case want.firstOffset >= 0:
			return fmt.Errorf("lacks %v", want.abortedTxn)
		}
	}
	if len(got) > 0 {
		return surplus(got[0])
	}
	return nil
}

// matches allows for transactions that began before the replay: they lower the two offsets.
func (a *Aborts) matches(got abortedTxn, want expectedAbort) bool {
	if want.mayBeOlder && got.firstOffset < a.replayFrom {
		got.firstOffset = want.firstOffset
	}
	if got.lastStableOffset >= 0 && got.lastStableOffset < a.replayFrom {
		got.lastStableOffset = want.lastStableOffset
	}
	return got == want.abortedTxn
}

// CheckCompactedTxnIndex is CheckTxnIndex for a segment that the cleaner may have rewritten. Each
// entry must belong to a control batch that is no commit marker. An abort marker needs an entry
// that covers those records of its transaction that are left in the segment. Records before a
// gap that begins below repairedFrom need none: they are deleted, and a repair may have left their
// marker out there.
func (s Segment) CheckCompactedTxnIndex(index []byte, repairedFrom int64) error {
	got, err := parseTxnIndex(index)
	if err != nil {
		return err
	}
	open := map[int64]int64{} // by producer: the first offset that still has records
	next := s.BaseOffset
	for _, b := range Batches(s.Bytes) {
		if next < min(b.BaseOffset(), repairedFrom) {
			clear(open)
		}
		if next = b.LastOffset() + 1; !b.IsTransactional() {
			continue
		}
		id := b.ProducerID()
		first, isOpen := open[id]
		if !b.IsControl() {
			if !isOpen && b.Count() > 0 {
				open[id] = b.BaseOffset()
			}
			continue
		}
		delete(open, id)
		marker, hasMarker := b.Marker()
		if marker.Commit {
			continue
		}
		isThere := len(got) > 0 && got[0].markerOffset == b.BaseOffset() && got[0].producerID == id
		if hasMarker && isOpen && (!isThere || got[0].firstOffset > first) {
			return fmt.Errorf("lacks the aborted records of producer %d from offset %d on", id, first)
		}
		if isThere {
			got = got[1:]
		}
	}
	if len(got) > 0 {
		return surplus(got[0])
	}
	return nil
}

func parseTxnIndex(index []byte) (all []abortedTxn, err error) {
	for in := (reader{rest: index}); len(in.rest) > 0; {
		version := in.int(2)
		all = append(all, abortedTxn{in.int(8), in.int(8), in.int(8), in.int(8)})
		if in.failed || version != 0 {
			return nil, fmt.Errorf("has a malformed entry %d", len(all)-1)
		}
	}
	return all, nil
}

func surplus(t abortedTxn) error { return fmt.Errorf("has %v, which the log does not have", t) }

func (t abortedTxn) String() string {
	return fmt.Sprintf("the aborted transaction of producer %d from offset %d to %d "+
		"(last stable offset %d)", t.producerID, t.firstOffset, t.markerOffset, t.lastStableOffset)
}
