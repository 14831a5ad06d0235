package controller

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/internal/metaweight"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
)

// Every node holds all metadata, so a client's change must fit the node that has the least room.
// Brokers report their room in heartbeats. The controller counts their metadata itself, because the
// reports would lag behind its own writes.

// weight is the count of the image at some time, with the changes that were admitted after that.
type weight struct {
	*metaweight.Count
	epoch int32
	until scheduler.Instant
}

// weigh walks over the image at most once a second. So a deletion frees its room within that time.
func (c *Controller) weigh() *metaweight.Count {
	if now := c.env.Loop.Now(); c.weight.epoch != c.epoch || now >= c.weight.until {
		c.weight = weight{metaweight.OfImage(c.img), c.epoch, now.Add(time.Second)}
	}
	return c.weight.Count
}

// admit returns POLICY_VIOLATION if a node has no room for the records of a client's request.
//
// Settings and reassignments count as growth, so that an operator can still deny a client, shorten
// a retention or empty a broker when topics have filled the room.
func (c *Controller) admit(records []metadata.Record) error {
	ledger := c.env.State
	if !ledger.IsServing() {
		return nil
	}
	change, creates := metaweight.OfChange(c.img, records)
	if change.Shared == 0 && len(change.Replicas) == 0 {
		return nil
	}
	want := statelimit.Growth
	if creates {
		want = statelimit.New
	}
	node, room := c.tightestFor(change)
	if r := ledger.AdmitOn(node, room, statelimit.Metadata, want, change.On(node)); r != nil {
		err := *kerr.PolicyViolation
		err.Description = r.String()
		return &err
	}
	c.weigh().Add(change)
	ledger.Main(statelimit.Metadata).Add(change.On(c.cfg.NodeID))
	return nil
}

// tightestFor returns the node that is fullest after a change, of those on which it takes room.
func (c *Controller) tightestFor(change *metaweight.Count) (node int32, room statelimit.Room) {
	count, fill := c.weigh(), int64(-1)
	consider := func(id int32, r statelimit.Room) {
		r.Used += count.On(id) - r.OfKind
		r.OfKind = count.On(id)
		if more := change.On(id); r.Limit > 0 && more > 0 && r.Fill(more) > fill {
			node, room, fill = id, r, r.Fill(more)
		}
	}
	node, room = c.cfg.NodeID, c.env.State.Room(statelimit.Metadata)
	consider(node, room)
	c.img.Brokers(func(b *metadata.Broker) bool {
		if s := c.sessions.byID[b.ID]; s != nil {
			consider(b.ID, s.room)
		}
		return true
	})
	return node, room
}
