package plan

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

// candidates is how many partitions a leveller compares for one step. It keeps the time of a step
// independent of the size of the cluster.
const candidates = 32

// leveller makes a count even over the open brokers: replicas, or preferred leaders. A step
// shifts one unit from a broker to one that has at least two fewer, if necessary through others.
// Each step lowers the sum of the squared counts, so the steps end.
type leveller struct {
	*layout
	holders func(p *part) []int32              // the brokers for which a partition counts
	allows  func(p *part, from, to int32) bool // false if from is not a holder
	cost    func(p *part, from, to int32) int
	apply   func(p *part, from, to int32)

	total   []int     // by broker
	ofTopic []int32   // by topic and broker
	held    [][]*part // by broker; a partition stays listed after it has left
	cursor  []int     // by broker: where in held the next search begins
	noWay   []bool    // by pair of brokers: a search of this pass found nothing
}

func (l *layout) levelReplicas() {
	v := leveller{layout: l, allows: l.mayMove, apply: l.move}
	v.holders = func(p *part) []int32 { return p.now }
	v.cost = func(p *part, from, to int32) int {
		// The fewest copies first. Then a partition that does not move yet: new brokers that got
		// the same partitions could not take over from each other.
		cost := (p.copies(to) - p.copies(from)) * len(l.brokers)
		for _, b := range p.now {
			cost += p.copies(b)
		}
		return cost
	}
	v.run()
}

// levelLeaders only changes the order of replicas, which copies nothing.
func (l *layout) levelLeaders() {
	v := leveller{layout: l}
	v.holders = func(p *part) []int32 { return p.now[:1] }
	v.allows = func(p *part, from, to int32) bool {
		return p.now[0] == from && p.has(to) && !p.Offline && !l.mayBeOffline(p, to)
	}
	v.cost = func(p *part, from, to int32) int { // the leader changes that clients see
		switch p.was[0] {
		case from:
			return 1
		case to:
			return -1
		}
		return 0
	}
	v.apply = func(p *part, from, to int32) { p.now[slices.Index(p.now, to)], p.now[0] = from, to }
	v.run()
}

func (v *leveller) run() {
	n := len(v.brokers)
	v.total, v.cursor, v.held = make([]int, n), make([]int, n), make([][]*part, n)
	v.ofTopic = make([]int32, v.topics*n)
	// A fixed shuffle, so that the candidates of a step are of many topics.
	for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(len(v.parts)) {
		for _, b := range v.holders(v.parts[i]) {
			v.tally(v.parts[i], b, 1)
		}
	}
	for v.pass() {
	}
}

func (v *leveller) tally(p *part, b int32, n int) {
	v.total[b] += n
	v.ofTopic[p.topic*len(v.brokers)+int(b)] += int32(n)
	if n > 0 {
		v.held[b] = append(v.held[b], p)
	}
}

func (v *leveller) shift(p *part, from, to int32) {
	v.apply(p, from, to)
	v.tally(p, from, -1)
	v.tally(p, to, 1)
}

// pass relieves the fullest broker until none can be relieved. It reports whether it changed
// anything.
func (v *leveller) pass() (changed bool) {
	v.noWay = make([]bool, len(v.brokers)*len(v.brokers))
	for left := slices.Clone(v.open); len(left) > 0; {
		at := 0
		for i, b := range left {
			if cmp.Or(v.total[b]-v.total[left[at]], v.compareLoad(b, left[at])) > 0 {
				at = i
			}
		}
		if v.relieve(left[at]) {
			changed = true
		} else {
			left = slices.Delete(left, at, at+1)
		}
	}
	return changed
}

// relieve searches breadth first for the shortest chain from source to a broker with at least two
// units fewer, and shifts a unit along it.
func (v *leveller) relieve(source int32) bool {
	var targets []int32
	for _, b := range v.open {
		if v.total[b]+2 <= v.total[source] {
			targets = append(targets, b)
		}
	}
	previous := map[int32]int32{source: source}
	for queue := []int32{source}; len(queue) > 0 && len(targets) > 0; queue = queue[1:] {
		from := queue[0]
		if p, to := v.pickTarget(from, targets); p != nil {
			return v.shiftChain(p, to, from, previous)
		}
		for _, b := range v.open {
			if _, seen := previous[b]; !seen && v.pick(from, b) != nil {
				previous[b], queue = from, append(queue, b)
			}
		}
	}
	return false
}

// pickTarget returns the emptiest of targets to which from can give a partition, and that one.
func (v *leveller) pickTarget(from int32, targets []int32) (*part, int32) {
	for {
		to := int32(-1)
		for _, b := range targets {
			if !*v.isBlocked(from, b) && (to < 0 || v.total[b] < v.total[to]) {
				to = b
			}
		}
		if to < 0 {
			return nil, to
		}
		if p := v.pick(from, to); p != nil {
			return p, to
		}
	}
}

// shiftChain shifts p, and refills each broker of the chain from the previous one. It takes all
// back if a link has gone, as when two links need the same partition in the same rack.
func (v *leveller) shiftChain(p *part, to, from int32, previous map[int32]int32) bool {
	if p == nil {
		return false
	}
	v.shift(p, from, to)
	before := previous[from]
	if before == from || v.shiftChain(v.pick(before, from), from, before, previous) {
		return true
	}
	v.shift(p, to, from)
	return false
}

func (v *leveller) isBlocked(from, to int32) *bool {
	return &v.noWay[int(from)*len(v.brokers)+int(to)]
}

// pick returns the best of the next candidates to shift, or nil if no partition may.
func (v *leveller) pick(from, to int32) (best *part) {
	if *v.isBlocked(from, to) {
		return nil
	}
	held := v.held[from]
	for seen, found := 0, 0; seen < len(held) && found < candidates; seen++ {
		v.cursor[from] = (v.cursor[from] + 1) % len(held)
		if p := held[v.cursor[from]]; v.allows(p, from, to) {
			if found++; best == nil || v.isBetter(p, best, from, to) {
				best = p
			}
		}
	}
	*v.isBlocked(from, to) = best == nil
	return best
}

// isBetter prefers the lower cost, then the topic that is less even between the two brokers, then
// the size with which bytes get even together with replicas.
func (v *leveller) isBetter(p, q *part, from, to int32) bool {
	skew := func(p *part) int {
		ofTopic := v.ofTopic[p.topic*len(v.brokers):]
		return int(ofTopic[from] - ofTopic[to])
	}
	if order := cmp.Or(v.cost(p, from, to)-v.cost(q, from, to), skew(q)-skew(p)); order != 0 {
		return order < 0
	}
	a, b := &v.brokers[from], &v.brokers[to]
	ideal := (a.bytes - b.bytes) / int64(max(a.replicas-b.replicas, 1))
	return max(p.Bytes-ideal, ideal-p.Bytes) < max(q.Bytes-ideal, ideal-q.Bytes)
}
