package fault

import (
	"cmp"
	"slices"

	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/schedule"
)

// budget keeps what a run promises provable: the machines that lost their power or their disk and have not caught up again
// are at most as many replicas of any partition as its promise survives, which is one less than its min.insync.replicas.
//
// A topic with a min.insync.replicas of 1 or with unclean election promises nothing when machines die; what it loses is
// expected. One that syncs each append promises everything when the power goes, and no more than others when a disk does.
// The quorum syncs before it votes or acknowledges, so that its log bounds nothing but lost disks: no voter may lose its
// own. Without ELR (KIP-966) no machine may die.
type budget struct {
	cluster   *cluster.Cluster
	harms     *harm.Record
	topics    map[string]*schedule.TopicOptions
	unbounded bool

	// downgrades counts the faults that have turned ELR off, or whose request may still do so.
	downgrades int
	others     *schedule.TopicOptions // of the topics that clients create; nil: they have no promise
}

func newBudget(c *cluster.Cluster, o *schedule.Options) budget {
	b := budget{cluster: c, topics: map[string]*schedule.TopicOptions{}, unbounded: o.Unbounded}
	b.harms = harm.Of(c)
	for _, t := range o.TopicPointers() {
		effective := *t
		if o.FlushesEveryAppend(t) {
			effective.FlushMessages = 1
		}
		b.topics[t.Name] = &effective
	}
	if o.HasTier() {
		b.topics[o.Tier.Log.Name] = &o.Tier.Log
	}
	if o.IsSafe() {
		b.others = &schedule.TopicOptions{RF: 3, MinISR: 2}
		if o.FlushesEveryAppend(b.others) {
			b.others.FlushMessages = 1
		}
	}
	return b
}

// allows reports whether a node may lose now what a kind of fault takes.
func (b *budget) allows(n *cluster.Node, k schedule.Kind) bool {
	takes := cluster.LostPower
	if k.Has(schedule.TakesDisk) {
		takes = cluster.LostDisk
	}
	if k == schedule.WipedDisk && n.IsController() {
		return false
	}
	img := b.cluster.NewestImage()
	switch {
	case b.unbounded:
		return true
	case img == nil:
		return false
	}
	b.forgive()
	if !b.mayRelyOnELR(img) {
		return false
	}
	allowed := true
	img.Partitions(func(p *metadata.Partition) bool {
		allowed = !p.HasReplica(n.ID) || b.survives(p, n, takes)
		return allowed
	})
	return allowed
}

// forgive forgets the losses of those that have caught up, and whose disk does not forget.
func (b *budget) forgive() {
	for _, n := range b.cluster.Machines {
		if b.hasLost(n) && !n.Forgetful && !n.Held && b.cluster.CaughtUp(n) {
			b.harms.CaughtUp(n.ID)
		}
	}
}

// survives reports whether the promise of a partition survives one more loss.
func (b *budget) survives(p *metadata.Partition, n *cluster.Node, takes cluster.Loss) bool {
	t := cmp.Or(b.topics[p.Key().Topic], b.others)
	if t == nil {
		return true
	}
	lost := []cluster.Loss{takes}
	for _, id := range p.Replicas {
		if other := b.cluster.ByID(id); other != nil && other != n {
			lost = append(lost, cluster.Loss(b.harms.Lost(id)))
		}
	}
	return Survives(t, lost)
}

// Survives reports whether what a topic promises survives that each of some replicas has lost something: whatever
// min.insync.replicas of them have a record, one still has it.
func Survives(t *schedule.TopicOptions, lost []cluster.Loss) bool {
	if t.MinISR < 2 || t.Unclean {
		return true
	}
	gone := 0
	for _, l := range lost {
		if l == cluster.LostDisk || l == cluster.LostPower && t.FlushMessages != 1 {
			gone++
		}
	}
	return gone < min(t.MinISR, t.RF)
}

// anyLost reports whether a machine that died has not caught up yet.
func (b *budget) anyLost() bool {
	b.forgive()
	return slices.ContainsFunc(b.cluster.Machines, b.hasLost)
}

func (b *budget) hasLost(n *cluster.Node) bool { return b.harms.Lost(n.ID) != harm.Nothing }

// mayRelyOnELR reports whether ELR is on, and no request that was sent can still turn it off.
func (b *budget) mayRelyOnELR(img *metadata.Image) bool { return b.downgrades == 0 && hasELR(img) }

func hasELR(img *metadata.Image) bool { return img.Feature(controller.FeatureELR) > 0 }
