package coordinators

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// State expires when it is due: a node's periodic tasks remove offsets, groups, transactions,
// transactional ids and producers within two of their intervals.

const lookEvery = 200 * time.Millisecond

// chore is the work of a periodic task. It is the same value only while it has been due and
// possible all the time.
type chore struct {
	checker   judge.ID
	interval  string // the task's key
	what      string
	written   int64 // tells the states of the same key apart
	offset    int64 // likewise: an expired producer's retry has the old timestamp
	since     scheduler.Instant
	clockSets uint64
}

// checkExpiries looks at a node when a request comes. A node that resumes from a pause handles
// requests before its timers, so a chore counts as overdue only at the previous look.
func (c *Causes) checkExpiries(n *server) {
	previous := n.looked
	if c.Now.Sub(previous) < lookEvery {
		return
	}
	earlier, all := n.due, c.chores(n)
	n.looked, n.due = c.Now, make(map[chore]scheduler.Instant, len(all))
	for _, x := range all {
		x.clockSets = c.nodes.ClockSets(n.id)
		n.due[x] = cmp.Or(earlier[x], c.Now)
		interval, waited := millis(c.number(n, x.interval)), previous.Sub(n.due[x])
		if check := c.ledger.Compare(x.checker); waited/2 > interval {
			check.Fail("P9", c.Did(n.id, "still had it"), "broker %d has not %s for %s, though "+
				"%s is %d", n.id, x.what, waited, x.interval, interval.Milliseconds())
		}
	}
	c.checkTokens(n)
}

// chores lists the work that is due on a node, sorted.
func (c *Causes) chores(n *server) (all []chore) {
	if n.hasFailedDir || n.isStopping {
		return nil
	}
	now := c.Inspector.UnixMilli(n.id)
	for _, s := range n.shards { // order: sorted below
		r := s.replica
		isUnderMinISR := !r.ISRKnown || len(r.ISR) < r.Partition.Topic.EffectiveMinISR()
		isMoved := n.missedMoves && r.Partition.Registration.Leader != n.id
		if n.isFull || n.isImpaired || isMoved || isUnderMinISR {
			continue
		}
		for _, x := range append(c.groupChores(s, now), c.txnChores(s, now)...) {
			x.since = r.ISRSince
			all = append(all, x)
		}
	}
	all = append(all, c.producerChores(n, now)...)
	slices.SortFunc(all, func(a, b chore) int { return cmp.Compare(a.what, b.what) })
	return all
}

func (c *Causes) txnChores(s *shard, now int64) (all []chore) {
	for id, t := range s.txns { // order: chores sorts them
		x := chore{checker: judge.I9, written: t.Updated}
		switch {
		case c.isUnused(s.server, t, now):
			x.interval = "transaction.remove.expired.transaction.cleanup.interval.ms"
			x.what = "expired transactional id " + id
		case isLate(t, now) && t.Epoch < math.MaxInt16-1: // the last epoch needs the controller
			x.interval = "transaction.abort.timed.out.transaction.cleanup.interval.ms"
			x.what, x.written = "aborted the late transaction of "+id, t.Started
		default:
			continue
		}
		all = append(all, x)
	}
	return all
}

// producerChores lists the expired producers that logs still have. I26 checks their timestamps.
func (c *Causes) producerChores(n *server, now int64) (all []chore) {
	const key = "producer.id.expiration.ms"
	expiry, img := c.number(n, key), c.Inspector.Image(n.id)
	if img == nil || millis(expiry) > time.Duration(c.Now) { // only a wrong clock expires any yet
		return nil
	}
	for _, resource := range []string{"", strconv.Itoa(int(n.id))} {
		if _, isDynamic := img.ConfigValue(metadata.ResourceBroker, resource, key); isDynamic {
			return nil
		}
	}
	for _, r := range c.Node(n.id).Replicas {
		if r == nil || r.Partition == c.Metadata || c.Open(r) == nil || c.Open(r).IsRebuilding() {
			continue
		}
		for _, p := range c.Open(r).Producers() {
			if p.TxnFirstOffset < 0 && now-p.LastTimestamp >= expiry {
				var offset int64
				for _, b := range p.Batches() {
					offset = b.LastOffset
				}
				all = append(all, chore{
					checker: judge.I8, interval: "log.retention.check.interval.ms",
					what: "expired producer " + strconv.FormatInt(p.ProducerID, 10) + " of " +
						r.Partition.ID.String(),
					written: p.LastTimestamp, offset: offset,
					since: max(r.OpenedAt, r.TruncatedAt), // both replay the log
				})
			}
		}
	}
	return all
}
