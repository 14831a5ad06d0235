// Package clock gives a node a wall time that one wrong clock in the cluster cannot move.
//
// Each node reports its machine's time to the active controller, in some of its metadata fetches.
// The response has the time of the majority, which the node then advances by its monotonic clock.
// The node uses its machine's time while that is near the majority's, and otherwise the majority's.
package clock

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/scheduler"
)

const (
	tickInterval = time.Second // between a node's looks at its own clock
	precisionMs  = 1000        // a smaller difference may be the delay of a message
)

// Cluster is what a Clock needs to know of the other nodes.
type Cluster interface {
	// Leads reports whether this node leads the quorum, and whether it has all committed metadata.
	Leads() (leads, isCaughtUp bool)
	// Nodes counts the voters and the registered brokers.
	Nodes() int
	// OnConfirmed runs once, when Clock.IsConfirmed becomes true.
	OnConfirmed()
}

// source is where a node's time comes from. Its values are sent to other nodes.
type source byte

const (
	unconfirmed source = iota // the machine's clock, which has not been compared yet
	disputed                  // the same, but the clocks disagree and none has a majority
	own                       // the machine's clock, because there are too few to compare
	majority
)

// Clock is a loop whose UnixMilli is the checked time. An offset is the wall time at which the loop
// began, by some clock, in ms. It is constant while that clock runs correctly.
type Clock struct {
	scheduler.Loop
	node    int32
	maxSkew int64 // in ms
	cluster Cluster
	events  event.Sink
	timer   scheduler.Timer
	source  source
	offset  int64      // of the majority; if source is disputed, of another node
	emitted event.Kind // of the last event

	reporter
	tally
}

// New returns a clock that is not confirmed. It does nothing until Start.
func New(loop scheduler.Loop, events event.Sink, node int32, maxSkew time.Duration,
	cluster Cluster) *Clock {
	invariant.Check(maxSkew > 0, "a clock allows a skew of %s", maxSkew)
	return &Clock{
		Loop: loop, node: node, maxSkew: max(maxSkew.Milliseconds(), 2*precisionMs),
		cluster: cluster, events: events, emitted: event.ClockRight,
	}
}

// OffloadSlow forwards an optional method of the loop, which the embedded interface would hide.
func (c *Clock) OffloadSlow(work, done func()) { async.OffloadSlow(c.Loop, work, done) }

// Start makes the clock look at itself regularly.
func (c *Clock) Start() { c.timer = c.AfterFunc(tickInterval, c.tick) }

// Stop ends that.
func (c *Clock) Stop() {
	if c.timer != nil {
		c.timer.Stop()
	}
}

// UnixMilli implements scheduler.Clock.
func (c *Clock) UnixMilli() int64 { return c.Correct(c.Loop.UnixMilli()) }

// Correct returns the time that the node uses while its machine's clock shows machineMs.
func (c *Clock) Correct(machineMs int64) int64 {
	if c.source != majority {
		return machineMs
	}
	if agreed := c.offset + c.elapsed(); !c.isNear(machineMs, agreed) {
		return agreed
	}
	return machineMs
}

// ForRetention returns the loop for the logs, whose time is never ahead of the majority's. A
// delayed message makes the majority's time seem earlier, which here only delays a deletion. Other
// code keeps a machine's time that is near: else such a delay would move a right clock.
func (c *Clock) ForRetention() scheduler.Loop { return retentionLoop{c} }

type retentionLoop struct{ *Clock }

// UnixMilli implements scheduler.Clock.
func (l retentionLoop) UnixMilli() int64 { return l.Cap(l.Clock.UnixMilli()) }

// Cap returns the time of ForRetention while the node uses ms.
func (c *Clock) Cap(ms int64) int64 {
	if c.source != majority {
		return ms
	}
	return min(ms, c.offset+c.elapsed()+precisionMs)
}

// IsConfirmed reports whether the node may act on UnixMilli. It never becomes false again.
func (c *Clock) IsConfirmed() bool { return c.source >= own }

// Skew returns by how many ms the machine's clock is ahead of the others; 0 if that is unknown.
func (c *Clock) Skew() int64 {
	if c.source != majority && c.source != disputed {
		return 0
	}
	return c.machineOffset() - c.offset
}

// IsWrong reports whether the skew is more than the configuration allows.
func (c *Clock) IsWrong() bool { return !c.isNear(c.Skew(), 0) }

func (c *Clock) elapsed() int64       { return time.Duration(c.Now()).Milliseconds() }
func (c *Clock) machineOffset() int64 { return c.Loop.UnixMilli() - c.elapsed() }

func (c *Clock) isNear(a, b int64) bool { return max(a-b, b-a) <= c.maxSkew }
func isSame(a, b int64) bool            { return max(a-b, b-a) <= precisionMs }

// adopt takes the outcome of a comparison. A dispute does not affect a confirmed node.
func (c *Clock) adopt(s source, offset int64) {
	wasConfirmed := c.IsConfirmed()
	if wasConfirmed && s < own || s == c.source && isSame(offset, c.offset) {
		return
	}
	c.source, c.offset = s, offset
	if c.IsConfirmed() && !wasConfirmed {
		c.cluster.OnConfirmed()
	}
}

func (c *Clock) tick() {
	c.timer.Reset(tickInterval)
	c.Compare()
	kind := event.ClockRight
	if c.IsWrong() && c.source == disputed {
		kind = event.ClockDisputed
	} else if c.IsWrong() {
		kind = event.ClockWrong
	}
	if kind != c.emitted {
		c.emitted = kind
		c.events.Emit(&event.Event{Kind: kind, Peer: -1, Epoch: -1, Offset: -1, Len: c.Skew()})
	}
}
