package run

import (
	"fmt"
	"time"
)

// How long the nodes of a rebuilt cluster have to start. Most is for those that wait for something
// that may never come, such as a partition whose replicas have no copy.
const (
	mostAwakening = 60 * time.Second
	calmFor       = 15 * time.Second // longer than a session or an election
)

// awake has the nodes of a rebuilt cluster start, and goes on when the cluster is well or nothing
// changes any more: it may have been broken when it was copied.
func (r *run) awake() bool {
	last := time.Duration(0) // when the last node starts
	for _, n := range r.schedule.Options.Cluster.Nodes {
		last = max(last, n.After)
	}
	changed, was := r.world.Now().Add(last), ""
	return r.until(changed.Add(mostAwakening), func() bool {
		now := r.changes()
		if now != was {
			changed, was = max(changed, r.world.Now()), now
		}
		return r.cluster.Ailment() == "" || r.world.Now().Sub(changed) >= calmFor
	}) != interrupted
}

// changes differs whenever an election, a change of an ISR or a replica has got on.
func (r *run) changes() string {
	s, written := &r.result.Stats, uint64(0)
	for _, n := range r.cluster.Machines {
		written += n.Written
	}
	elections := s.Elections + s.QuorumElections
	return fmt.Sprint(elections, s.ISRChanges, s.Truncations, written, r.cluster.Ailment())
}
