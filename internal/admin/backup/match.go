package backup

import (
	"math"
	"sort"

	"github.com/lockstep/lockstep/core/event"
)

// marks are the high watermarks of one log in the rounds of a window. Round 0 is where the window
// begins. A round begins after the previous one has ended in all logs, so a record below a mark was
// committed before any record, of any log, that lies at or above the next round's mark.
type marks []int64

// round returns the first round that includes an offset, or len(m) if none does.
func (m marks) round(offset int64) int {
	return sort.Search(len(m), func(i int) bool { return offset < m[i] })
}

// matching finds the transaction of each run that one producer wrote to one partition.
//
// No batch names its transaction, and before transaction.version 2 consecutive transactions share
// a producer epoch. The matching narrows a range of candidates for each run with these facts:
//
//  1. Each transaction writes a marker after it is prepared and before it is completed.
//  2. The marker has the transaction's producer epoch and outcome.
//  3. Runs come in the order of their transactions. A marker without records may be a repetition.
type matching struct {
	partition   event.Partition
	runs        []run          // those with a marker from round 2 on, or without one
	txns        []*transaction // that include the partition
	data, state marks          // of the partition and of the coordinator's log

	// lo and hi bound, for each run, the index of the last transaction that has written to the
	// partition up to there. That is the run's own, unless the run is a repeated marker.
	lo, hi []int
}

// solve narrows the ranges. It reports false if the logs contradict the facts.
func (m *matching) solve() bool {
	m.bound()
	if !m.narrow() {
		return false
	}
	if shift, ok := m.shiftByTimestamps(); ok {
		for i := range m.runs {
			m.lo[i], m.hi[i] = i+shift, i+shift
		}
	}
	return true
}

// before returns how many transactions have reached a step by the end of a round.
func (m *matching) before(round int, step func(*transaction) int64) int {
	end := m.state[min(round, len(m.state)-1)]
	return sort.Search(len(m.txns), func(i int) bool { return step(m.txns[i]) >= end })
}

// bound applies fact 1.
func (m *matching) bound() {
	added := func(x *transaction) int64 { return x.added[m.partition] }
	prepared := func(x *transaction) int64 { return min(x.prepared, x.completed) }
	completed := func(x *transaction) int64 { return x.completed }
	m.lo, m.hi = make([]int, len(m.runs)), make([]int, len(m.runs))
	round := len(m.data) - 1 // of the next marker; the runs end one round before the marks
	for i := len(m.runs) - 1; i >= 0; i-- {
		r := m.runs[i]
		m.lo[i], m.hi[i] = m.before(round-2, completed)-1, len(m.txns)-1
		if r.marker != nil {
			round = m.data.round(r.marker.BaseOffset)
			m.hi[i] = m.before(round+1, prepared) - 1
		}
		if r.first >= 0 {
			m.lo[i] = max(m.lo[i], m.before(round-2, completed))
			m.hi[i] = min(m.hi[i], m.before(m.data.round(r.first)+1, added)-1)
		}
	}
}

// narrow applies facts 2 and 3 until nothing changes.
func (m *matching) narrow() bool {
	for isChanged := true; isChanged; {
		isChanged = false
		for i := range m.runs {
			isChanged = m.narrowRun(i) || isChanged
		}
		for i := len(m.runs) - 1; i >= 0; i-- {
			if isChanged = m.narrowRun(i) || isChanged; m.lo[i] > m.hi[i] {
				return false
			}
		}
	}
	return true
}

func (m *matching) narrowRun(i int) (isChanged bool) {
	lo, hi := m.lo[i], m.hi[i]
	if i > 0 {
		lo, hi = max(lo, m.lo[i-1]+m.leastStep(i)), min(hi, m.hi[i-1]+1)
	}
	if i+1 < len(m.runs) {
		lo, hi = max(lo, m.lo[i+1]-1), min(hi, m.hi[i+1]-m.leastStep(i+1))
	}
	if r := m.runs[i]; r.first >= 0 {
		for lo <= hi && !m.txns[lo].mayOwn(r) {
			lo++
		}
		for lo <= hi && !m.txns[hi].mayOwn(r) {
			hi--
		}
	}
	isChanged = lo != m.lo[i] || hi != m.hi[i]
	m.lo[i], m.hi[i] = lo, hi
	return isChanged
}

// leastStep is 1 if a run has records, and so cannot belong to the previous run's transaction.
func (m *matching) leastStep(i int) int {
	if m.runs[i].first >= 0 {
		return 1
	}
	return 0
}

const (
	leastTimestamps = 16 // markers that must fit before their timestamps count as evidence
	roundingMs      = 2  // of two clocks
)

// shiftByTimestamps matches the runs of a producer that commits many times per round without a
// pause, which the rounds cannot tell apart. It returns the only shift for which run i can belong
// to transaction i+shift, for all i.
//
// The clocks of the leader and the coordinator need not agree. For the right shift, one constant
// difference between them puts every marker between its transaction's prepare and completion.
// A repeated marker or a step of a clock leaves no shift that fits.
func (m *matching) shiftByTimestamps() (shift int, ok bool) {
	if len(m.runs) == 0 || m.lo[0] == m.hi[0] {
		return 0, false
	}
	fitting := 0
	for s := max(m.lo[0], 0); s <= m.hi[0]; s++ {
		if fits, markers := m.fits(s); fits && markers < leastTimestamps {
			return 0, false
		} else if fits {
			shift, fitting = s, fitting+1
		}
	}
	return shift, fitting == 1
}

// fits tests one shift, and returns how many timestamps it has compared.
func (m *matching) fits(shift int) (fits bool, markers int) {
	least, most := int64(math.MinInt64), int64(math.MaxInt64) // the clocks' difference
	for i, r := range m.runs {
		if i+shift < m.lo[i] || i+shift > m.hi[i] {
			return false, 0
		}
		if x := m.txns[i+shift]; r.marker != nil && x.prepared != never && x.completed != never {
			least = max(least, x.preparedMs-r.marker.MaxTimestamp-roundingMs)
			most = min(most, x.completedMs-r.marker.MaxTimestamp)
			markers++
		}
	}
	return least <= most, markers
}
