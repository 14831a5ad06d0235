package fault

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/schedule"
)

// loseLog shuts all replicas of one partition down cleanly, and then deletes or shortens the log of
// one of them. Its directory still has the mark of a clean shutdown, and it returns first. The
// broker must notice the loss, and must not lead the partition.
func (p *procedure) loseLog(n *cluster.Node) bool {
	logs := n.LastSegments()
	if !n.Ready || len(logs) == 0 || !p.allows(p.strike, n) {
		return false
	}
	log := logs[p.stream("partition").IntN(len(logs))]
	reg := p.cluster.Registration(log.Partition)
	if reg == nil || !reg.HasReplica(n.ID) {
		return false
	}
	p.harms.Lose(n.ID, harm.Synced)
	nodes := []*cluster.Node{n}
	for _, id := range reg.Replicas {
		if other := p.cluster.ByID(id); other != nil && other != n {
			nodes = append(nodes, other)
		}
	}
	p.shutDown(nodes, func() {
		p.shorten(n, log.Partition)
		delays := slices.Repeat([]time.Duration{max(p.left(), time.Second)}, len(nodes))
		delays[0] = 0
		p.start(nodes, delays, p.finish)
	})
	return true
}

// shutDown shuts some nodes down cleanly, and calls then when all are down. It kills a node that
// takes too long, as a service manager does.
func (p *procedure) shutDown(nodes []*cluster.Node, then func()) {
	for _, n := range nodes {
		n.Held = true
		if n.Up() && !n.Stopping {
			n.ShutDown(func() { p.world.After(0, func() { stop(n, schedule.OutageKills) }) })
		}
	}
	deadline := p.world.Now().Add(AckWithin)
	areDown := func() bool {
		return p.world.Now() >= deadline || !slices.ContainsFunc(nodes, (*cluster.Node).Up)
	}
	p.await("the brokers to shut down", areDown, func() {
		for _, n := range nodes {
			stop(n, schedule.OutageKills)
		}
		then()
	})
}

// shorten deletes a partition's directory on a stopped node, or the second half of its last segment.
func (p *procedure) shorten(n *cluster.Node, id event.Partition) {
	name := n.LastSegment(id)
	if name == "" || hasSecondCopy(n, id) {
		return // the replica has moved meanwhile, or is moving
	}
	if p.strike.Fault.Size != schedule.LostHalfSegment {
		n.Disk.Lose(id.String())
		p.witness.Replaced(n.ID, func(other event.Partition) bool { return other == id })
		return
	}
	was := bytes.Clone(n.Disk.Peek(name))
	// After a crash the journal writes later batches again, and the log has a corrupt range instead.
	// That is a DamagedFile.
	if len(was) == 0 || !slices.Contains(n.Disk.Names(), storage.CleanShutdownFile) {
		return
	}
	n.Disk.Lose(name)
	if err := n.Disk.Put(name, was[:len(was)/2]); err != nil {
		panic(cluster.HarnessError(err.Error()))
	}
	p.witness.Damaged(n.ID, id, cluster.BatchAt(was, int64(len(was)/2)))
}

// hasSecondCopy reports whether a further disk of a node has a partition's log or its future log.
func hasSecondCopy(n *cluster.Node, id event.Partition) bool {
	for _, d := range n.More {
		for _, name := range d.Names() {
			if strings.HasPrefix(name, id.String()+"/") || strings.HasPrefix(name, id.String()+".") {
				return true
			}
		}
	}
	return false
}
