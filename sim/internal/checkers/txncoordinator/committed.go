// Package txncoordinator has I44: a transaction coordinator responds only from committed state.
//
// A coordinator applies a record when it appends it, and a fail-over may drop that record. So what
// a response confirms was the latest record of the transactional id below that broker's high
// watermark, at some time between the request and the response. This holds for a deposed
// coordinator and after a loss of records too, so the checker needs no waiver.
//
// The package also has I48: see Disconnects.
package txncoordinator

import (
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// Log is an open log of __transaction_state.
type Log interface {
	HighWatermark() int64
	Epochs() []storage.EpochEntry
}

// Checker is I44 for one run. The checks of nil do nothing.
type Checker struct {
	ledger *judge.Ledger
	logOf  func(node int32, p event.Partition) Log // nil if the log is not open

	written   map[event.Partition][]*record // by all leaders, in the order of their appends
	pending   map[replica][]*record         // of a leader: those not below its high watermark yet
	committed map[owner][]version           // oldest first
}

type replica struct {
	node      int32
	partition event.Partition
}

// owner is a transactional id on one broker.
type owner struct {
	node int32
	id   string
}

// record is identified by its offset and leader epoch.
type record struct {
	coordlog.Transaction
	id          string
	offset      int64
	leaderEpoch int32
}

// version is a record, and when a broker's high watermark passed it.
type version struct {
	*record
	since scheduler.Instant
}

// New starts the checker.
func New(l *judge.Ledger, logOf func(node int32, p event.Partition) Log) *Checker {
	return &Checker{
		ledger: l, logOf: logOf, written: map[event.Partition][]*record{},
		pending: map[replica][]*record{}, committed: map[owner][]version{},
	}
}

// Observe takes an event of a node.
func (c *Checker) Observe(node int32, e *event.Event, now scheduler.Instant) {
	if e.Partition.Topic != config.TransactionState {
		return
	}
	r := replica{node, e.Partition}
	_, leads := c.pending[r]
	switch {
	case e.Kind == event.BecameLeader:
		c.pending[r] = slices.Clone(c.written[e.Partition])
	case e.Kind == event.BecameFollower:
		delete(c.pending, r)
	case leads && e.Kind == event.Appended:
		c.onAppended(r, e)
	case leads && e.Kind == event.HighWatermark:
		c.commit(r, e.Offset, now)
	case leads && e.Kind == event.CoordinatorLoaded: // the first high watermark has no event
		c.commit(r, 0, now)
	}
}

func (c *Checker) onAppended(r replica, e *event.Event) {
	b, err := coordlog.Decode(e.Batch)
	if err != nil {
		return // I30 reports it
	}
	for _, x := range b.Records {
		if x.Value != nil { // no response confirms a tombstone
			id := coordlog.Owner(string(x.Key))
			next := &record{coordlog.ReadTransaction(x.Value), id, x.Offset, e.Epoch}
			c.written[r.partition] = append(c.written[r.partition], next)
			c.pending[r] = append(c.pending[r], next)
		}
	}
}

// commit takes the records of a leader's log that are below its high watermark.
func (c *Checker) commit(r replica, highWatermark int64, now scheduler.Instant) {
	log := c.logOf(r.node, r.partition)
	if log == nil {
		return
	}
	highWatermark = max(highWatermark, log.HighWatermark())
	epochs := log.Epochs()
	c.pending[r] = slices.DeleteFunc(c.pending[r], func(x *record) bool {
		if x.offset < highWatermark && epochAt(epochs, x.offset) == x.leaderEpoch {
			o := owner{r.node, x.id}
			c.committed[o] = append(c.committed[o], version{x, now})
		}
		return x.offset < highWatermark
	})
}

// epochAt returns the leader epoch of a log's record, or -1.
func epochAt(epochs []storage.EpochEntry, offset int64) int32 {
	for _, e := range slices.Backward(epochs) {
		if e.Start <= offset {
			return e.Epoch
		}
	}
	return -1
}
