package causes

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/api"
	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// duty is background work of a healthy node. The checker samples it, and again after its interval
// and a margin. Work that was due at both times must have moved.
type duty struct {
	checker judge.ID
	what    string
	key     string // of the interval; empty: the work waits for no timer
	// due returns a positive number that changes when the work moves, or 0 if no work is due.
	due func(p *process, r *logmodel.Replica) int64
	// ofNode: the work is not about a topic's log, and due gets the metadata log.
	ofNode bool
}

const duties = 5

var allDuties = [duties]duty{
	{judge.I14, "applied retention", "log.retention.check.interval.ms",
		(*process).dueRetention, false},
	{judge.I11, "compacted", "log.cleaner.backoff.ms", (*process).dueCleaning, false},
	{judge.I13, "checkpointed the high watermark", "replica.high.watermark.checkpoint.interval.ms",
		(*process).dueCheckpoint, false},
	{judge.I14, "written a snapshot", "", (*process).dueSnapshot, true},
	{judge.I47, "scrubbed its logs", config.KeyScrubInterval, (*process).dueScrub, true},
}

// upkeep is the background work of a process.
type upkeep struct {
	cleaned, snapshots int64  // count events
	unsnapshotted      int64  // bytes appended to the metadata log since the last snapshot
	conditions         uint64 // changes with anything that may postpone the work
	since              scheduler.Instant
	sampled            [duties]scheduler.Instant
}

// Look is called after each turn, and checks the background work once a simulated second.
func (c *Checker) Look() {
	if c.now() < c.nextLook || c.IsForked() {
		return
	}
	c.nextLook = c.now().Add(time.Second)
	for _, n := range c.Cluster.Machines {
		if p := c.processes[n.ID]; p != nil && n.IsServing() {
			healthy := c.now().Sub(max(c.HealthySince(n.ID), p.impaired))
			p.isImpaired = p.isBroken || p.isImpaired && healthy < c.Margin
			if !p.isImpaired && healthy > time.Second/4 {
				p.checkUpkeep()
			}
		}
	}
}

func (p *process) checkUpkeep() {
	u, img := &p.upkeep, p.Broker.Image()
	conditions := img.ConfigsHash(metadata.ResourceTopic) +
		img.ConfigsHash(metadata.ResourceBroker) + p.ClockSets() +
		p.Rare.Hits(buggify.CheckpointSkip) + p.Rare.Hits(buggify.UpkeepLate) +
		p.Rare.Hits(buggify.SnapshotLate) + p.Rare.Hits(buggify.CleanAbandon)
	if conditions != u.conditions {
		u.conditions, u.since = conditions, p.now()
	}
	since, dynamic := max(u.since, p.HealthySince(p.ID)), api.DynamicConfig(p.Config(), img)
	for i := range allDuties {
		d := &allDuties[i]
		value, _ := p.Config().BrokerValue(d.key, dynamic)
		interval, _ := time.ParseDuration(value + "ms") // 0 without a key
		waited, isCurrent := p.now().Sub(u.sampled[i]), u.sampled[i] >= since
		isOff := interval > time.Minute || value != "" && interval == 0
		if isOff || isCurrent && waited < interval+p.Margin {
			continue
		}
		u.sampled[i] = p.now()
		for _, r := range p.Model.Node(p.ID).Replicas {
			if r == nil || d.ofNode != (r.Partition == p.Model.Metadata) {
				continue
			}
			l, due := p.logOf(r), int64(0)
			if log := p.Model.Open(r); log != nil && r.Role != logmodel.Idle && !log.IsMoving() {
				due = d.due(p, r)
			}
			if isCurrent && l.due[i] > 0 {
				p.expect(d.checker, due != l.due[i], "has not %s in %s, though that is due (%s)",
					d.what, waited, r.Partition.ID)
			}
			l.due[i] = due
		}
	}
}

// dueRetention looks at a log's oldest segment. I43 does that for tiered logs.
func (p *process) dueRetention(r *logmodel.Replica) int64 {
	c := p.configOf(r)
	if r.Partition.Tier != nil || !hasPolicy(c, "delete") {
		return 0
	}
	all := p.segmentsOf(r)
	if len(all) == 0 || all[0].size == 0 || all[0].end > r.Trusted {
		return 0
	}
	switch x := all[0]; {
	case len(all) > 1 && x.end <= r.LogStart:
		// The deletion of files waits behind the fsyncs of earlier rolls, so those are progress.
		// A sum of the two could equal the end of a later segment, and so hide the progress.
		return x.end + syncedRollsEnd(p.Model.Open(r))<<32
	case p.isExpired(r, x, c.Long("retention.ms"), c.Long("retention.bytes")):
		return x.end
	}
	return 0
}

// syncedRollsEnd returns the offset up to which a log has synced its closed segments, if it is
// behind with more than one of them. Otherwise it returns 0.
func syncedRollsEnd(open inspect.Replica) int64 {
	log, isLog := open.(*storage.Log)
	if !isLog {
		return 0
	}
	all := log.Segments()
	if len(all) < 3 || all[len(all)-3].Settled {
		return 0
	}
	return log.RecoveryPoint()
}

// dueCleaning accepts the compaction of any log as progress, because the dirtiest one comes first.
func (p *process) dueCleaning(r *logmodel.Replica) int64 {
	c := p.configOf(r)
	if r.Partition.Tier != nil || !hasPolicy(c, "compact") ||
		!p.Config().Cleaner(config.Dynamic{}).Enabled {
		return 0
	}
	all, from := p.segmentsOf(r), max(r.Local(), p.checkpointed(r, "cleaner-offset-checkpoint"))
	// I7 checks the last stable offset. A segment that a truncation has closed waits for a roll.
	upTo := min(p.Model.Open(r).LastStableOffset(), p.logOf(r).base)
	if p.Broker.Replicas().Partition(r.Partition.ID).FutureLog() != nil {
		return 0 // a log and its copy in another directory must keep the same bytes
	}
	if end := slices.IndexFunc(all, func(x extent) bool {
		return x.end > upTo || x.end > from && p.isYoung(c, x)
	}); end < 0 || !p.needsCleaning(c, all[:end], from, -0.01) {
		return 0
	}
	return 1 + p.upkeep.cleaned + from
}

func (p *process) checkpointed(r *logmodel.Replica, file string) (offset int64) {
	id := r.Partition.ID
	for _, content := range p.Model.DurableCheckpoints(r, file) {
		offset = max(offset, oracle.CheckpointedOffset(content, id.Topic, id.Index))
	}
	return offset
}

func (p *process) dueCheckpoint(r *logmodel.Replica) int64 {
	at := p.checkpointed(r, "replication-offset-checkpoint")
	if at < r.Trusted && len(p.More) == 0 {
		return 1 + at
	}
	return 0
}

func (p *process) dueSnapshot(r *logmodel.Replica) int64 {
	if p.upkeep.unsnapshotted < p.Config().SnapshotEveryBytes || r.HighWatermark < r.End {
		return 0
	}
	return 1 + p.upkeep.snapshots
}

// dueScrub adds up the bytes that the scrubbers have read, and when their last passes ended.
func (p *process) dueScrub(*logmodel.Replica) (sum int64) {
	rate, _ := p.Config().Scrub(api.DynamicConfig(p.Config(), p.Broker.Image()))
	if rate < 1<<20 || !p.IsBroker() {
		return 0
	}
	for _, dir := range p.Broker.Replicas().LogDirs() {
		m := dir.ScrubMeter()
		if sum += 1 + m.Bytes; m.Enabled {
			sum += p.UnixMilli() - m.AgeMs
		}
	}
	return sum
}
