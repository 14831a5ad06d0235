package simstore

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/scheduler"
)

// trickleStep is how often a slow transfer notices that its fault has healed.
const trickleStep = 100 * time.Millisecond

// Call is a call of a client at its end.
type Call struct {
	Node        int32
	Op          Ops
	Key         string
	Began       scheduler.Instant // when the request left the node
	Err         error             // nil also for a Get of a missing object
	Trickled    bool              // a Trickle fault slowed it
	Interrupted bool              // it was canceled while its bytes were moving
}

// ObserveCalls has f called just before the done of each call.
func (b *Bucket) ObserveCalls(f func(Call)) { b.callObservers = append(b.callObservers, f) }

// Watch implements disk.WatchableStore.
func (s *Client) Watch() (disk.Store, func() disk.Progress) {
	view := &Client{bucket: s.bucket, node: s.node}
	began := s.node.Now()
	return view, func() disk.Progress {
		switch c, now := view.latest, s.node.Now(); {
		case c == nil: // a Put still reads its file
			return disk.Progress{Idle: now.Sub(began)}
		case c.moving:
			return disk.Progress{}
		default:
			return disk.Progress{Idle: now.Sub(c.moved), Sent: c.op == OpPut}
		}
	}
}

// send starts the request, whose body has at most that many bytes in either direction.
func (c *call) send(size int) {
	b, node := c.client.bucket, c.client.node
	c.client.latest, c.began = c, node.Now()
	body := size
	if c.op == OpGet {
		body = min(size, len(b.objects[c.key]))
	}
	slow := b.drawFault(node.ID(), c, body, true)
	if slow == nil {
		c.deliver(size)
		return
	}
	slow.count()
	c.trickled, c.moving = true, true
	c.trickle(slow, time.Duration(int64(body)*int64(time.Second)/slow.fault.BytesPerSecond), size)
}

// trickle runs in events of the node, so the rest of a killed node's upload never arrives.
func (c *call) trickle(slow *Injection, rest time.Duration, size int) {
	switch {
	case c.canceled:
	case rest > 0 && slices.Contains(c.client.bucket.injections, slow):
		c.client.node.After(min(rest, trickleStep), func() { c.trickle(slow, rest-trickleStep, size) })
	default:
		c.deliver(size)
	}
}
