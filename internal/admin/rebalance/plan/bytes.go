package plan

import (
	"slices"
	"sort"
)

// leastGap is the difference in bytes between two brokers that is never worth a move.
const leastGap = 1 << 20

// byteLeveller swaps large replicas for small ones, which keeps the counts even. It starts on two
// brokers that differ by more than a tenth of the mean, and stops at half of that, so that a
// second plan finds nothing to do although partitions have grown a little.
type byteLeveller struct {
	*layout
	mean, tolerance int64
	held            [][]int // by broker: indexes into bySize; a partition stays after it has left
}

// levelBytes reports whether it moved anything.
func (l *layout) levelBytes() bool {
	v := byteLeveller{layout: l, held: make([][]int, len(l.brokers))}
	for _, b := range l.open {
		v.mean += l.brokers[b].bytes
	}
	v.mean /= int64(max(len(l.open), 1))
	v.tolerance = max(v.mean/10, leastGap)
	for i, p := range l.bySize {
		for _, b := range p.now {
			if l.mayGiveUp(p, b) {
				v.held[b] = append(v.held[b], i)
			}
		}
	}
	// A broker that passes the mean must give bytes up again. But racks may allow nothing else.
	return v.pass(true) || v.pass(false)
}

// pass visits each pair of brokers, the most different first.
func (v *byteLeveller) pass(stopsAtMean bool) (changed bool) {
	order := slices.Clone(v.open)
	sort.SliceStable(order, func(i, j int) bool { return v.gap(order[i], order[j]) > 0 })
	for i, heavy := range order {
		for j := len(order) - 1; j > i; j-- {
			if v.gap(heavy, order[j]) > v.tolerance && v.narrow(heavy, order[j], stopsAtMean) {
				changed = true
			}
		}
	}
	return changed
}

func (v *byteLeveller) gap(a, b int32) int64 { return v.brokers[a].bytes - v.brokers[b].bytes }

// narrow gives the largest replicas of heavy to light, and the smallest of light back.
func (v *byteLeveller) narrow(heavy, light int32, stopsAtMean bool) (changed bool) {
	h, l := &v.brokers[heavy], &v.brokers[light]
	isDone := func() bool {
		return v.gap(heavy, light) <= v.tolerance/2 ||
			stopsAtMean && (h.bytes <= v.mean || l.bytes >= v.mean)
	}
	if isDone() {
		return false
	}
	slices.Sort(v.held[heavy])
	slices.Sort(v.held[light])
	small := v.held[light]
	for _, large := range v.held[heavy] {
		p := v.bySize[large]
		if isDone() {
			break
		}
		if !v.mayMove(p, heavy, light) {
			continue
		}
		for len(small) > 0 && !v.mayMove(v.bySize[small[len(small)-1]], light, heavy) {
			small = small[:len(small)-1]
		}
		switch last := len(small) - 1; {
		case h.replicas > l.replicas && v.isWorth(p.Bytes, 0, heavy, light):
			v.give(large, heavy, light)
		case last >= 0 && v.isWorth(p.Bytes, v.bySize[small[last]].Bytes, heavy, light):
			v.give(small[last], light, heavy)
			v.give(large, heavy, light)
		default:
			continue
		}
		changed = true
	}
	return changed
}

// isWorth reports whether to swap replicas of two sizes. The swap must not turn the gap around,
// must gain a fair part of what it copies, and must matter: next to one huge partition, swaps of
// all the small ones would not close the gap.
func (v *byteLeveller) isWorth(large, small int64, heavy, light int32) bool {
	gain, gap := large-small, v.gap(heavy, light)
	return gain > 0 && gain <= gap/4*3 && gain >= large/4 &&
		gain >= gap/int64(2*v.brokers[heavy].replicas)
}

func (v *byteLeveller) give(at int, from, to int32) {
	v.move(v.bySize[at], from, to)
	v.held[to] = append(v.held[to], at)
}
