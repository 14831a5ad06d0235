package triage

import (
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/run"
)

// noticeable is what clients can have noticed of a cluster that has kept its promises, the most
// telling first, and why.
var noticeable = []struct{ kind, why string }{
	{"fault", "a fault"},
	{"clocks-jumped", "records may have expired"},
	{event.UncleanElection.String(), "records may be lost, as the topic allows"},
	{"killed", "its connections closed"},
	{"lost-power", "its connections closed"},
	{event.BecameLeader.String(), "clients use the new leader from now on"},
	{event.IsrCommitted.String(), "the replicas that count for acks=all"},
}

// whatClientsMet tells what the live clients of a run had to cope with.
func (c *cone) whatClientsMet() (causes []Cause) {
	for i := range c.entries {
		e := &c.entries[i]
		if e.T < c.began || config.IsInternal(topicOf(e.Partition)) {
			continue
		}
		for at, n := range noticeable {
			if n.kind == e.Kind {
				causes = append(causes, Cause{
					T: e.T, Node: run.HostName(c.options, e.Node), What: e.String(), Why: n.why,
					order: i, weight: len(noticeable) - at,
				})
			}
		}
	}
	return causes
}
