package availability

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// checkReads (A13) requires the consumers of a tiered cluster to make progress where a partition
// can commit. Records on the leader's disk need nothing else. Older records also need the object
// store and __remote_log_metadata.
func (a *Checker) checkReads(img *metadata.Image) {
	o := &a.Schedule.Options
	if !o.HasTier() {
		return
	}
	a.Clients.Positions(func(x client.Reading) {
		c, p := &o.Consumers[x.Consumer], img.Partition(x.Partition)
		if c.Quota > 0 || c.TotalBytes > 0 || a.stretch.excusesClient(judge.A13, x.Host) ||
			!a.canCommit(p) || p.Leader != x.Leader || p.LeaderEpoch != x.LeaderEpoch {
			return
		}
		log := a.knownLeader(p).Log()
		if x.Offset >= log.HighWatermark() || c.Committed && x.Offset >= log.LastStableOffset() {
			return
		}
		// A ListOffsets for an old time holds up the fetches on its connection.
		needsStore := x.Offset < log.LocalStartOffset() || c.Asks > 0
		if needsStore && (a.Model.MayLackRemoteRecords() ||
			a.Ledger.Waives(judge.A13, judge.StoreUnavailable, !a.canReadRemotely(img, p.Leader))) {
			return
		}
		check := a.Ledger.Compare(judge.A13)
		w := wait{checker: judge.A13, partition: x.Partition, member: x.Host}
		if bound := a.bounds.read(c, needsStore); a.waited(w, x.Offset) > bound {
			a.fail(check, "leader %d has not served %s@%d to %s within %s; its local "+
				"start is %d", p.Leader, x.Partition, x.Offset, x.Host, bound, log.LocalStartOffset())
		}
	})
}

// canReadRemotely reports whether a broker has a working store and metadata topic, and is within
// its quota.
func (a *Checker) canReadRemotely(img *metadata.Image, broker int32) bool {
	tier := &a.Schedule.Options.Tier
	for i := range tier.Log.Partitions {
		if !a.canCommit(img.Partition(event.Partition{Topic: tier.Log.Name, Index: int32(i)})) {
			return false
		}
	}
	n := a.Cluster.ByID(broker)
	return !a.hadFault(a.now, failsStoreOf(n)) && !a.mayExceedFetchQuota(n)
}

// remoteReads is how many bytes a broker had read from the remote tier at the last look, and when
// that number last grew.
type remoteReads struct {
	bytes      int64
	seen, grew scheduler.Instant
}

// mayExceedFetchQuota reports whether a broker has a quota for remote reads, and has served one
// within the time over which it measures them.
func (a *Checker) mayExceedFetchQuota(n *cluster.Node) bool {
	const prefix = "remote.log.manager.fetch."
	if a.bounds.number(prefix+"max.bytes.per.second") == math.MaxInt64 {
		return false
	}
	x := a.remoteReads[n.ID]
	if x.seen != a.now {
		var bytes int64
		for _, t := range n.Broker.Measure().Remote.Topics {
			bytes += t.FetchBytes
		}
		if x.seen = a.now; bytes != x.bytes {
			x.bytes, x.grew = bytes, a.now
		}
		a.remoteReads[n.ID] = x
	}
	return a.now.Sub(x.grew) <= a.bounds.window(prefix+"quota.window.")
}

// read is the bound of A13. A request may still wait at the old leader of the partition, and a
// broker's request at the old leader of __remote_log_metadata.
func (b bounds) read(c *schedule.ConsumerOptions, needsStore bool) time.Duration {
	bound := b.acknowledgement() + c.Wait
	if needsStore {
		bound += b.remoteRetries() + b.reaction()
	}
	return bound
}

// remoteRetries is how long a broker may take for its three attempts of a read from the store, and
// for its pause after them.
func (b bounds) remoteRetries() time.Duration {
	attempt := b.millis("remote.log.storage.request.timeout.ms") +
		b.millis("remote.log.manager.task.interval.ms")
	return 3*attempt + 500*time.Millisecond
}

// hadFault reports whether a certain fault has been active at any time since an instant.
func (a *Checker) hadFault(since scheduler.Instant, is func(*fault.Strike) bool) bool {
	return slices.ContainsFunc(a.Chaos.Active, func(k *fault.Strike) bool {
		return (!k.Ended || k.EndedAt >= since) && is(k)
	})
}

func failsStoreOf(n *cluster.Node) func(*fault.Strike) bool {
	return func(k *fault.Strike) bool {
		return k.Fault.Kind.Has(schedule.FailsStore) &&
			(k.Target() == schedule.AllBrokers || k.Target() == n.Name)
	}
}

// metadataOutages counts the outages that a broker's process has reported and not ended.
type metadataOutages struct {
	open      int
	lastEnded scheduler.Instant
}

func (a *Checker) observeRemoteMetadata(node int32, e *event.Event, now scheduler.Instant) {
	x := a.metadataFailed[node]
	switch e.Kind {
	case event.RemoteStoreFailing, event.RemoteSegmentCorrupt:
		a.checkStoreAlarm(node, e)
		return
	case event.RemoteMetadataFailing:
		x.open++
	case event.RemoteMetadataRecovered:
		x.open, x.lastEnded = x.open-1, now
	case event.NodeStarting:
		x.open, x.lastEnded = 0, now
	default:
		return
	}
	a.metadataFailed[node] = x
}

// checkStoreAlarm (A13) allows a report of the segment, but none of an outage, while a run has had no
// faults but those of stored objects.
func (a *Checker) checkStoreAlarm(node int32, e *event.Event) {
	isOther := func(k *fault.Strike) bool { return !k.Fault.Kind.Has(schedule.SpoilsObjects) }
	if !a.on || len(a.Chaos.Active) == 0 || a.hadFault(0, isOther) {
		return
	}
	if check := a.Ledger.Compare(judge.A13); e.Kind == event.RemoteStoreFailing {
		cause := fmt.Sprintf("broker %d reported it at %s", node, judge.Seconds(a.World.Now()))
		check.Fail("P9", cause, "the store works, but broker %d reports an outage: %s", node, e.Note)
	}
}

// OnStorageError (A13) requires a cause for each KAFKA_STORAGE_ERROR that a consumer of a tiered
// cluster receives, during any fault. sent is when the consumer sent its request. After a fork the
// model of the logs no longer shows whether remote metadata was lost.
func (a *Checker) OnStorageError(
	host string, broker int32, p event.Partition, sent scheduler.Instant,
) {
	if !a.on || !a.Schedule.Options.HasTier() || a.Model.IsForked() || a.Model.MayLackRemoteRecords() {
		return
	}
	check := a.Ledger.Compare(judge.A13)
	if check.Waives(judge.StoreUnavailable, a.hasCause(a.Cluster.ByID(broker), p, sent)) {
		return
	}
	cause := fmt.Sprintf("broker %d responded at %s", broker, judge.Seconds(a.World.Now()))
	check.Fail("P9", cause, "%s received KAFKA_STORAGE_ERROR for %s, though "+
		"the store, the disks and the remote metadata of broker %d work", host, p, broker)
}

// hasCause also accepts a broker that is shutting down, and one outside the ISR: the leader may have
// deleted segments that it still lists.
func (a *Checker) hasCause(n *cluster.Node, p event.Partition, sent scheduler.Instant) bool {
	if reg := a.Cluster.Registration(p); !n.IsServing() || reg == nil || !slices.Contains(reg.ISR, n.ID) {
		return true
	}
	if x := a.metadataFailed[n.ID]; x.open > 0 || x.lastEnded >= sent {
		return true
	}
	since := sent.Add(-a.bounds.remoteRetries())
	if a.Chaos.HadCorruption(n.ID, since) {
		return true
	}
	return a.hadFault(since, failsStoreOf(n)) || a.hadFault(since, func(k *fault.Strike) bool {
		const troubles = schedule.StopsTime | schedule.SpoilsDisk | schedule.FillsDisk
		kind := k.Fault.Kind
		return (kind.Has(troubles) || kind == schedule.FewFiles || kind == schedule.HangingFollower) &&
			k.Touches(n.Name)
	})
}
