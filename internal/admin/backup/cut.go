package backup

import (
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
)

// A cut is an end for each log. No round of high watermarks is consistent by itself, because
// transactions go on while the leaders respond:
//
//  1. A transaction writes to A and B.
//  2. A's leader responds before the record in A, and B's leader after the marker in B.
//  3. A cluster restored from these ends has half of the transaction, committed.
//
// So the search begins with the marks of one round k and extends each log by the records that the
// included ones depend on. The cluster's real state between rounds k and k+1 contains all of them,
// so the result lies within round k+1, however busy the cluster is.

// A window needs two rounds before round k, and three after it, to match the runs around it.
const (
	roundsBefore = 2
	roundsAfter  = 3
)

// dependency says that a cut which includes offset at of one log must reach end in another.
type dependency struct {
	from *logCopy
	at   int64
	to   *logCopy
	end  int64
}

// doubt is a run whose transaction is not known.
type doubt struct {
	producer    int64
	first, last int // the rounds that it spans
}

// search looks for a cut in a window.
type search struct {
	logs  []*logCopy
	byID  map[event.Partition]*logCopy
	marks map[*logCopy]marks
	last  int // round

	txns        map[int64][]*transaction // by producer id
	coordinator map[int64]*logCopy       // by producer id
	inTxns      map[*logCopy]bool        // logs that transactions use, and __transaction_state

	needs   []dependency
	reads   []dependency // that hold only if the transaction's consumer reads committed records
	doubts  []doubt
	matched map[*logCopy][]matchedRun // runs of prepared transactions
}

// matchedRun is a run with records, and its transaction.
type matchedRun struct {
	run
	txn *transaction
}

// cut is where the copies are to end.
type cut struct {
	round int
	ends  map[*logCopy]int64 // of the logs that transactions use; others keep all they have
	from  *search
}

func newSearch(logs []*logCopy, rounds []sample) *search {
	s := &search{
		logs: logs, byID: map[event.Partition]*logCopy{}, marks: map[*logCopy]marks{},
		last: len(rounds), txns: map[int64][]*transaction{}, coordinator: map[int64]*logCopy{},
		inTxns: map[*logCopy]bool{}, matched: map[*logCopy][]matchedRun{},
	}
	for _, l := range logs {
		s.byID[l.partition], s.marks[l] = l, marks{l.tail.begin.next}
		for _, round := range rounds {
			s.marks[l] = append(s.marks[l], round[l.partition].at)
		}
		s.inTxns[l] = l.tail.txns != nil ||
			slices.ContainsFunc(l.tail.batches, func(b tailBatch) bool { return b.IsTransactional() })
	}
	for _, l := range logs {
		if l.tail.txns != nil {
			s.addTransactions(l)
		}
	}
	return s
}

func (s *search) addTransactions(coordinator *logCopy) {
	for _, x := range coordinator.tail.txns.all() {
		s.txns[x.producer], s.coordinator[x.producer] = append(s.txns[x.producer], x), coordinator
		for p := range x.added { // order: into a map
			if l := s.byID[p]; l != nil {
				s.inTxns[l] = true
			}
		}
	}
}

// find returns the earliest consistent cut, or nil if the window has too few rounds to show one.
func (s *search) find() *cut {
	for _, l := range s.logs {
		runs := l.tail.runs(s.marks[l][1], s.marks[l][s.last-1])
		for _, producer := range slices.Sorted(maps.Keys(runs)) {
			s.addRuns(l, producer, runs[producer])
		}
	}
	for _, l := range s.logs {
		if l.partition.Topic == config.ConsumerOffsets {
			s.addOffsets(l)
		}
	}
	withReads := slices.Concat(s.needs, s.reads)
	for k := roundsBefore; k <= s.last-roundsAfter; k++ {
		if slices.ContainsFunc(s.doubts, func(d doubt) bool { return s.matters(d, k) }) {
			continue
		}
		// If only the reads lead beyond round k+1, a consumer has read uncommitted records.
		for _, dependencies := range [][]dependency{withReads, s.needs} {
			if c := s.extend(k, dependencies); c != nil {
				return c
			}
		}
	}
	return nil
}

// addRuns adds the dependencies between a producer's runs and its coordinator's records.
func (s *search) addRuns(l *logCopy, producer int64, runs []run) {
	state := s.coordinator[producer]
	m := matching{partition: l.partition, runs: runs, data: s.marks[l], state: s.marks[state]}
	for _, x := range s.txns[producer] {
		if _, ok := x.added[l.partition]; ok {
			m.txns = append(m.txns, x)
		}
	}
	if len(m.txns) == 0 {
		return // a hanging transaction: no cut changes it
	}
	isSolved := m.solve()
	for i, r := range runs {
		switch {
		case r.first < 0:
			s.addBareMarker(l, r, m.txns)
		case isSolved && m.lo[i] == m.hi[i]:
			s.addRun(l, r, m.txns[m.lo[i]])
		case r.marker == nil:
			s.doubts = append(s.doubts, doubt{producer, m.data.round(r.first), s.last})
		default:
			last := m.data.round(r.marker.BaseOffset)
			s.doubts = append(s.doubts, doubt{producer, m.data.round(r.first), last})
		}
	}
}

func (s *search) addRun(l *logCopy, r run, x *transaction) {
	state := s.coordinator[x.producer]
	// A coordinator that does not know of a run would never end it.
	s.needs = append(s.needs, dependency{l, r.first, state, x.added[l.partition] + 1})
	if x.prepared == never {
		return
	}
	s.matched[l] = append(s.matched[l], matchedRun{r, x})
	if x.isCommit { // a decision to commit needs all records
		s.needs = append(s.needs, dependency{state, x.prepared, l, r.last + 1})
	}
	if r.marker != nil {
		// A marker needs the decision, and the completion needs every marker.
		s.needs = append(s.needs, dependency{l, r.marker.BaseOffset, state, x.prepared + 1})
		s.needs = append(s.needs, dependency{state, x.completed, l, r.marker.BaseOffset + 1})
	}
}

// addBareMarker handles a marker without records. It ends nothing, but its producer epoch would
// fence the producers of a coordinator that has not reached that epoch.
func (s *search) addBareMarker(l *logCopy, r run, txns []*transaction) {
	i := slices.IndexFunc(txns, func(x *transaction) bool { return x.epoch == r.epoch })
	if i >= 0 && txns[i].prepared != never && (i == 0 || txns[i-1].epoch < r.epoch) {
		state, joined := s.coordinator[txns[i].producer], txns[i].added[l.partition]
		s.needs = append(s.needs, dependency{l, r.marker.BaseOffset, state, joined + 1})
	}
}

// addOffsets adds the dependencies of offsets that were committed in transactions: on the records
// below them, and on the decisions that made those records visible.
func (s *search) addOffsets(offsets *logCopy) {
	for _, b := range offsets.tail.batches {
		round := min(s.marks[offsets].round(b.BaseOffset)+1, s.last)
		for _, c := range b.offsets {
			l := s.byID[c.partition]
			if l == nil || !s.inTxns[l] || c.offset > s.marks[l][round] {
				continue // the log is not cut, or the offset was ahead of it in the source, too
			}
			s.needs = append(s.needs, dependency{offsets, b.BaseOffset, l, c.offset})
			for _, r := range s.matched[l] {
				if r.first < c.offset && (r.marker == nil || r.marker.BaseOffset >= c.offset) {
					state := s.coordinator[r.txn.producer]
					s.reads = append(s.reads, dependency{offsets, b.BaseOffset, state, r.txn.prepared + 1})
				}
			}
		}
	}
}

// matters reports whether a cut from round k on could depend on a run's transaction. It cannot if
// the producer's state is the same in all such cuts.
func (s *search) matters(d doubt, k int) bool {
	state := s.marks[s.coordinator[d.producer]]
	changes := func(x *transaction) bool { return x.changesWithin(state[k-1], state[k+2]) }
	return d.last >= k && d.first <= k+2 && slices.ContainsFunc(s.txns[d.producer], changes)
}

// extend returns the smallest cut that includes round k and satisfies the dependencies, or nil if
// that cut reaches beyond round k+1.
func (s *search) extend(k int, dependencies []dependency) *cut {
	c := &cut{round: k, ends: map[*logCopy]int64{}, from: s}
	for _, l := range s.logs {
		if s.inTxns[l] {
			c.ends[l] = s.marks[l][k]
		}
	}
	for isChanged := true; isChanged; {
		isChanged = false
		for _, d := range dependencies {
			if c.ends[d.from] <= d.at || c.ends[d.to] >= d.end {
				continue
			}
			if d.end > s.marks[d.to][k+1] {
				return nil
			}
			c.ends[d.to], isChanged = d.to.tail.roundUp(d.end), true
		}
	}
	return c
}
