package simstore

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/scheduler"
)

// call is one request on its way to the bucket and back.
type call struct {
	client *Client
	op     Ops
	key    string
	effect func()          // changes or reads the bucket, in an event of the world
	done   func(err error) // on the node; a nil error means that effect has run

	fault    *Injection // nil: none
	canceled bool
	ended    bool // done has run

	began, moved     scheduler.Instant
	trickled, moving bool
}

func (c *call) kind() Kind {
	if c.fault == nil {
		return none
	}
	return c.fault.fault.Kind
}

// deliver takes the request to the bucket.
//
// It schedules the response now, as an event of the node: the node's death then drops it, and a
// pause delays it.
func (c *call) deliver(size int) {
	b, node := c.client.bucket, c.client.node
	c.moving, c.moved = false, node.Now()
	c.fault = b.drawFault(node.ID(), c, size, false)
	latency := b.latency(size)
	if c.kind() == Slow {
		half := c.fault.fault.Delay / 2
		latency += half + upTo(b.delays, half)
	}
	seq := b.world.Seq()
	node.After(latency+time.Nanosecond, c.respond)
	if b.world.Seq() == seq {
		return // the node was killed earlier in this turn, so the request never left it
	}
	switch c.kind() {
	case none, LoseResponse, FlipBit, Slow:
		b.world.After(upTo(b.delays, latency), c.arrive)
	}
	if c.fault != nil && c.kind() != FlipBit { // a Get counts the bit when it flips one
		c.fault.count()
	}
}

func (c *call) arrive() {
	if !c.canceled {
		c.effect()
	}
}

func (c *call) respond() {
	if c.canceled {
		return
	}
	switch c.kind() {
	case Hang, LoseResponse, LandLate:
	case Unavailable:
		c.fail("503 Slow Down", disk.ErrStoreUnavailable)
	case CutBody:
		c.fail("the body ended early", disk.ErrStoreUnavailable)
	case Reject:
		c.fail("403 invalid credentials", disk.ErrStoreRejected)
	default:
		c.end(nil)
	}
}

func (c *call) cancel() {
	if c.ended || c.canceled {
		return
	}
	c.canceled = true
	c.client.node.Post(func() { c.end(disk.ErrCanceled) })
	if b := c.client.bucket; c.kind() == LandLate {
		b.world.After(upTo(b.delays, c.fault.fault.Delay), c.effect)
	}
}

func (c *call) fail(cause string, err error) {
	c.end(fmt.Errorf("simstore: %s: %s: %w", c.key, cause, err))
}

func (c *call) end(err error) {
	c.ended = true
	for _, f := range c.client.bucket.callObservers {
		f(Call{
			Node: c.client.node.ID(), Op: c.op, Key: c.key, Began: c.began, Err: err,
			Trickled: c.trickled, Interrupted: c.moving,
		})
	}
	c.done(err)
}
