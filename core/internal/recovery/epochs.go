package recovery

import "sort"

// Epoch says that the batches from Start on have a leader epoch, until the next entry.
type Epoch struct {
	Epoch int32
	Start Offset
}

// Epochs is a history of leader epochs. No method changes its receiver.
//
// Invariant: Epoch and Start both increase strictly.
type Epochs []Epoch

// latest is the last epoch, or -1.
func (all Epochs) latest() int32 {
	if len(all) == 0 {
		return -1
	}
	return all[len(all)-1].Epoch
}

// at is the epoch of the batch at an offset, or -1.
func (all Epochs) at(offset Offset) int32 { return all.before(offset + 1).latest() }

// before returns the entries that start before an offset.
func (all Epochs) before(end Offset) Epochs {
	n := sort.Search(len(all), func(i int) bool { return all[i].Start >= end })
	return all[:n:n]
}

// within returns the entries of the offsets from start-1 to just before end.
func (all Epochs) within(start, end Offset) Epochs {
	all = all.before(end)
	return all[max(len(all.before(start))-1, 0):]
}

// assign adds an entry to a history that its caller owns, and drops the entries that contradict
// it. It reports whether the history has changed.
func assign(history *Epochs, e Epoch) bool {
	all, n := *history, len(*history)
	if n > 0 && all[n-1].Epoch == e.Epoch && all[n-1].Start <= e.Start {
		return false
	}
	for n > 0 && (all[n-1].Epoch >= e.Epoch || all[n-1].Start >= e.Start) {
		n--
	}
	*history = append(all[:n], e)
	return true
}
