package fault

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/oracle"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// rehearsalLook is how often a rehearsal looks at both clusters.
const rehearsalLook = 20 * time.Millisecond

// rehearsal is a copy of the cluster that runs on the cluster's bucket.
type rehearsal struct {
	c       *Chaos
	twin    *cluster.Cluster
	present []*cluster.Node // the original's brokers that have served since the copy began
	isOver  bool
}

// cloneCluster starts a copy of the cluster, whose operator deletes its tiered topics. The copy
// cannot notice an original that does not reach the store, so it ends early in that case.
func (c *Chaos) cloneCluster(s *Strike, _ *cluster.Node) {
	if c.cluster.Bucket != nil && c.claim(s, "copy") {
		c.rehearse(s)
	}
}

// rehearse starts the copy as soon as the original has remote segments and reaches them.
func (c *Chaos) rehearse(s *Strike) {
	if s.Ended {
		return
	}
	r := &rehearsal{c: c, present: slices.Clone(c.cluster.Present())}
	if !r.isOriginalPresent() || !c.hasRemoteSegments() {
		c.world.After(LookEvery, func() { c.rehearse(s) })
		return
	}
	r.twin = c.cluster.StartCopy()
	c.cluster.Bucket.Observe(func(change simstore.Change) {
		if r.isOver && r.isOwn(change.Node) && oracle.IsClaim(change.Key) {
			c.cluster.Bucket.RemoveObject(change.Key) // it was under way at the end
		}
	})
	s.did, s.undo = happened, r.end
	r.look()
}

func (r *rehearsal) isOwn(node int32) bool {
	hasID := func(n *cluster.Node) bool { return n.Loop.ID() == node }
	return slices.ContainsFunc(r.twin.Machines, hasID)
}

// isOriginalPresent reports whether one broker has served and reached the store all the time.
// A call that hangs outlasts its fault by a timeout.
func (r *rehearsal) isOriginalPresent() bool {
	c := r.c
	r.present = slices.DeleteFunc(r.present, func(n *cluster.Node) bool {
		if n.Store == nil || !n.IsServing() || n.Loop.Paused() {
			return true
		}
		own := n.Broker.Image().Broker(n.ID)
		return own == nil || own.Fenced
	})
	return len(r.present) > 0 && !slices.ContainsFunc(c.Active, func(s *Strike) bool {
		return s.Fault.Kind.Has(schedule.FailsStore|schedule.SpoilsObjects) &&
			(!s.Ended || c.world.Now().Sub(s.EndedAt) < c.storeTimeout())
	})
}

func (r *rehearsal) look() {
	if r.isOver || !r.isOriginalPresent() {
		r.end()
		return
	}
	r.c.world.After(rehearsalLook, r.look)
	n := r.twin.Controller()
	if n == nil {
		return
	}
	req, img := kmsg.NewPtrDeleteTopicsRequest(), n.Broker.Image()
	img.Topics(func(t *metadata.Topic) bool {
		if img.IsTiered(t.Name) {
			req.TopicNames = append(req.TopicNames, t.Name)
		}
		return true
	})
	if len(req.TopicNames) > 0 {
		n.Loop.After(0, func() {
			n.Broker.Controller().DeleteTopics(req, nil, func(*kmsg.DeleteTopicsResponse) {})
		})
	}
}

// end follows the manual: the operator stops the copy and deletes all claims.
func (r *rehearsal) end() {
	if r.isOver {
		return
	}
	r.isOver = true
	for _, n := range r.twin.Machines {
		n.Crash(false)
	}
	bucket := r.c.cluster.Bucket
	for _, key := range bucket.Keys("") {
		if oracle.IsClaim(key) {
			bucket.RemoveObject(key)
		}
	}
}
