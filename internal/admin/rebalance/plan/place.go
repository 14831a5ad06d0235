package plan

import (
	"cmp"
	"fmt"
	"slices"
)

// placeRequired replaces the replicas of removed brokers, and adds those that the replication
// factor lacks. It returns the partitions that it cannot change because they are offline.
func (l *layout) placeRequired() (offline []ID, err error) {
	isRemoved := func(b int32) bool { return l.brokers[b].removed }
	isRequired := func(p *part) bool {
		return len(p.now) < l.goal.ReplicationFactor || slices.ContainsFunc(p.now, isRemoved)
	}
	for _, p := range l.bySize {
		if p.Offline || !isRequired(p) {
			continue
		}
		p.now = p.now[:0]
		for _, b := range p.was {
			if isRemoved(b) {
				l.count(p, b, -1)
			} else {
				p.now = append(p.now, b)
			}
		}
		if err := l.fill(p, max(len(p.was), l.goal.ReplicationFactor)); err != nil {
			return nil, err
		}
	}
	offline = []ID{}
	for _, p := range l.parts {
		if isRequired(p) {
			offline = append(offline, p.ID)
		}
	}
	return offline, nil
}

// fill adds replicas until a partition has factor of them.
func (l *layout) fill(p *part, factor int) error {
	for len(p.now) < factor {
		b := l.requiredHome(p)
		if b < 0 {
			return fmt.Errorf("%s needs %d replicas, but only %d brokers can hold one (%s): add a "+
				"broker", p.ID, factor, len(p.now), l.census())
		}
		l.add(p, b)
	}
	if was, now := l.racks(p.was), l.racks(p.now); now < was && !l.goal.AllowFewerRacks {
		return fmt.Errorf("%s would span %d racks instead of %d: add a broker to the rack, or "+
			"pass --allow-fewer-racks", p.ID, now, was)
	}
	return nil
}

// requiredHome returns the broker for a replica that the goal needs, or -1. That is a degraded one
// only if the partition would otherwise lack a replica or lose a rack.
func (l *layout) requiredHome(p *part) int32 {
	addsRack := func(b int32) bool { return b >= 0 && l.inRack(p.now, b) == 0 }
	needsRack := l.racks(p.now) < l.racks(p.was) && !l.goal.AllowFewerRacks
	healthy := l.bestHome(p, false)
	if healthy >= 0 && (!needsRack || addsRack(healthy)) {
		return healthy
	}
	if degraded := l.bestHome(p, true); healthy < 0 || addsRack(degraded) {
		return degraded
	}
	return healthy
}

// bestHome returns the broker for one more replica: in the rack that has the fewest replicas of
// the partition, the one with the least load. It considers either the degraded brokers or the
// other open ones, and returns -1 if each of them has a replica.
func (l *layout) bestHome(p *part, degraded bool) int32 {
	best, bestInRack := int32(-1), 0
	for _, b := range l.open {
		if p.has(b) || l.hasFailed(p, b) || l.brokers[b].Degraded != degraded {
			continue
		}
		inRack := l.inRack(p.now, b)
		if best < 0 || cmp.Or(inRack-bestInRack, l.compareLoad(b, best)) < 0 {
			best, bestInRack = b, inRack
		}
	}
	return best
}

func (l *layout) compareLoad(a, b int32) int {
	x, y := &l.brokers[a], &l.brokers[b]
	return cmp.Or(x.replicas-y.replicas, cmp.Compare(x.bytes, y.bytes))
}

// racks returns how many racks some replicas span.
func (l *layout) racks(replicas []int32) (n int) {
	for i, b := range replicas {
		if l.inRack(replicas[:i], b) == 0 {
			n++
		}
	}
	return n
}

// census explains why brokers are missing.
func (l *layout) census() string {
	var removed, down, cordoned int
	for i := range l.brokers {
		switch b := &l.brokers[i]; {
		case b.removed:
			removed++
		case b.Down:
			down++
		case b.Cordoned:
			cordoned++
		}
	}
	return fmt.Sprintf("%d brokers: %d to remove, %d down, %d cordoned or out of disk space",
		len(l.brokers), removed, down, cordoned)
}

// spreadOverRacks moves replicas out of a rack that has at least two more of their partition than
// another rack.
func (l *layout) spreadOverRacks() {
	for _, p := range l.bySize {
		for {
			from := l.mostCrowded(p)
			if from < 0 {
				break
			}
			to := l.bestHome(p, false)
			if to < 0 || l.inRack(p.now, to)+2 > l.inRack(p.now, from) {
				break
			}
			l.move(p, from, to)
		}
	}
}

// mostCrowded returns the replica that shares its rack with the most others; -1 if none that may
// move shares its rack.
func (l *layout) mostCrowded(p *part) int32 {
	worst, worstInRack := int32(-1), 0
	for _, b := range p.now {
		inRack := l.inRack(p.now, b)
		if inRack < 2 || !l.mayGiveUp(p, b) {
			continue
		}
		if worst < 0 || cmp.Or(inRack-worstInRack, l.compareLoad(b, worst)) > 0 {
			worst, worstInRack = b, inRack
		}
	}
	return worst
}
