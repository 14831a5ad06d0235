package plan

import "slices"

// hasFailed reports whether a broker has a partition in an offline log directory. Only a move to
// another broker repairs that, so a plan never gives the partition back to this one.
func (l *layout) hasFailed(p *part, b int32) bool {
	return slices.Contains(p.Failed, l.brokers[b].ID)
}

// mayBeOffline reports whether a partition's replica on a broker is offline, or may be once added.
func (l *layout) mayBeOffline(p *part, b int32) bool {
	return l.hasFailed(p, b) || l.brokers[b].Down || l.brokers[b].Degraded && p.copies(b) == 1
}

// avoidOfflineLeaders keeps an offline replica from succeeding a preferred leader that has moved.
func (l *layout) avoidOfflineLeaders() {
	for _, p := range l.parts {
		at := slices.IndexFunc(p.now, func(b int32) bool { return !l.mayBeOffline(p, b) })
		if at < 0 { // a new replica is in sync when its move completes
			at = slices.IndexFunc(p.now, func(b int32) bool { return p.copies(b) == 1 })
		}
		if at > 0 && p.now[0] != p.was[0] {
			p.now[0], p.now[at] = p.now[at], p.now[0]
		}
	}
}

// replaceFailed moves the replicas in offline log directories, as far as brokers and racks allow.
func (l *layout) replaceFailed() {
	for _, p := range l.bySize {
		for _, from := range p.was {
			if p.Offline || !l.hasFailed(p, from) {
				continue
			}
			others := *p
			others.now = Without(p.now, []int32{from})
			to := l.requiredHome(&others)
			if to >= 0 && l.racks(append(others.now, to)) >= l.racks(p.now) {
				l.move(p, from, to)
			}
		}
	}
}

func (l *layout) failedReplicas() []Replica {
	failed := []Replica{}
	for _, p := range l.parts {
		for _, b := range p.now {
			if l.hasFailed(p, b) {
				failed = append(failed, Replica{p.ID, l.brokers[b].ID})
			}
		}
	}
	return failed
}
