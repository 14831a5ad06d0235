package run

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// checkReads (A13) requires the consumers of a tiered cluster to make progress where a partition
// can commit. Records on the leader's disk need nothing else. Older records also need the object
// store and __remote_log_metadata.
func (a *availability) checkReads(img *metadata.Image) {
	o := &a.run.schedule.Options
	if !o.HasTier() {
		return
	}
	a.run.clients.Positions(func(x client.Reading) {
		c, p := &o.Consumers[x.Consumer], img.Partition(x.Partition)
		if c.Quota > 0 || c.TotalBytes > 0 || a.stretch.isCutOff(x.Host) || !a.canCommit(p) ||
			p.Leader != x.Leader || p.LeaderEpoch != x.LeaderEpoch {
			return
		}
		log := a.knownLeader(p).Log()
		if x.Offset >= log.HighWatermark() || c.Committed && x.Offset >= log.LastStableOffset() {
			return
		}
		// A ListOffsets for an old time holds up the fetches on its connection.
		needsStore := x.Offset < log.LocalStartOffset() || c.Asks > 0
		if a.exempt(judge.StoreUnavailable, needsStore && !a.canReadRemotely(img, p.Leader)) {
			return
		}
		a.compared(judge.A13)
		w := wait{checker: judge.A13, partition: x.Partition, member: x.Host}
		if bound := a.bounds.read(c, needsStore); a.waited(w, x.Offset) > bound {
			a.violate(judge.A13, "leader %d has not served %s@%d to %s within %s; its local "+
				"start is %d", p.Leader, x.Partition, x.Offset, x.Host, bound, log.LocalStartOffset())
		}
	})
}

// canReadRemotely reports whether a broker has a working store and metadata topic, and no quota.
func (a *availability) canReadRemotely(img *metadata.Image, broker int32) bool {
	tier := &a.run.schedule.Options.Tier
	for i := range tier.Log.Partitions {
		if !a.canCommit(img.Partition(event.Partition{Topic: tier.Log.Name, Index: int32(i)})) {
			return false
		}
	}
	return tier.FetchQuota == 0 && !a.run.mayLackRemoteRecords() &&
		!a.run.hadFault(a.now, failsStoreOf(a.run.cluster.ByID(broker)))
}

// read is the bound of A13. A request may still wait at the old leader of the partition, and a
// broker's request at the old leader of __remote_log_metadata.
func (b bounds) read(c *schedule.ConsumerOptions, needsStore bool) time.Duration {
	bound := b.acknowledgement() + c.Wait
	if needsStore {
		bound += remoteRetries(&b.options.Tier) + b.reaction()
	}
	return bound
}

// remoteRetries is how long a broker may take for its three attempts of a read from the store, and
// for its pause after them.
func remoteRetries(t *schedule.TierOptions) time.Duration {
	return 3*(t.Timeout+t.Interval) + 500*time.Millisecond
}

// hadFault reports whether a certain fault has been active at any time since an instant.
func (r *run) hadFault(since scheduler.Instant, is func(*fault.Strike) bool) bool {
	return slices.ContainsFunc(r.chaos.Active, func(k *fault.Strike) bool {
		return (!k.Ended || k.EndedAt >= since) && is(k)
	})
}

func failsStoreOf(n *cluster.Node) func(*fault.Strike) bool {
	return func(k *fault.Strike) bool {
		return k.Fault.Kind.Has(schedule.FailsStore) &&
			(k.Target() == schedule.AllBrokers || k.Target() == n.Name)
	}
}

// storageErrors (A13) requires a cause for each KAFKA_STORAGE_ERROR that a consumer of a tiered
// cluster receives. It applies during any fault.
type storageErrors struct {
	run *run
	// metadataFailed is by broker: until when it reported that __remote_log_metadata fails.
	metadataFailed map[int32]metadataOutages
}

// metadataOutages counts the outages that a broker's process has reported and not ended.
type metadataOutages struct {
	open      int
	lastEnded scheduler.Instant
}

func (s *storageErrors) observe(node int32, e *event.Event, now scheduler.Instant) {
	x := s.metadataFailed[node]
	switch e.Kind {
	case event.RemoteMetadataFailing:
		x.open++
	case event.RemoteMetadataRecovered:
		x.open, x.lastEnded = x.open-1, now
	case event.NodeStarting:
		x.open, x.lastEnded = 0, now
	default:
		return
	}
	s.metadataFailed[node] = x
}

// check judges a KAFKA_STORAGE_ERROR in the response to a request that was sent at an instant.
// After a fork the model of the logs no longer shows whether remote metadata was lost.
func (s *storageErrors) check(host string, broker int32, p event.Partition, sent scheduler.Instant) {
	r := s.run
	if r.judge.state == nil || r.tape != nil || !r.schedule.Options.HasTier() || r.judge.isForked() ||
		r.judge.exempt(judge.StoreUnavailable, s.hasCause(r.cluster.ByID(broker), p, sent)) {
		return
	}
	r.Violate("P9", judge.A13.String(), fmt.Sprintf("P9 broken: %s received KAFKA_STORAGE_ERROR "+
		"for %s, though the store, the disks and the remote metadata of broker %d work",
		host, p, broker), fmt.Sprintf("broker %d responded at %s", broker, check.Seconds(r.world.Now())))
}

// hasCause also accepts a broker that is shutting down, and one outside the ISR: the leader may have
// deleted segments that it still lists.
func (s *storageErrors) hasCause(n *cluster.Node, p event.Partition, sent scheduler.Instant) bool {
	r := s.run
	if reg := r.cluster.Registration(p); !n.IsServing() || reg == nil || !slices.Contains(reg.ISR, n.ID) {
		return true
	}
	if x := s.metadataFailed[n.ID]; r.mayLackRemoteRecords() || x.open > 0 || x.lastEnded >= sent {
		return true
	}
	since := sent.Add(-remoteRetries(&r.schedule.Options.Tier))
	return r.hadFault(since, failsStoreOf(n)) || r.hadFault(since, func(k *fault.Strike) bool {
		const troubles = schedule.StopsTime | schedule.SpoilsDisk | schedule.FillsDisk
		kind := k.Fault.Kind
		return (kind.Has(troubles) || kind == schedule.FewFiles || kind == schedule.HangingFollower) &&
			k.Touches(n.Name)
	})
}
