package tiered

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// I43, the work of a healthy cluster (P13): leaders copy closed segments, replicas apply local
// retention, leaders apply total retention, and no object stays without a use.

// TierUnsettled returns one piece of work that tiered storage has not done; empty if there is none.
// Local retention counts only if brokers check it often enough for the run. The cluster must be
// healthy.
func (c *Checker) TierUnsettled(withLocalRetention bool) string {
	img := c.NewestImage()
	if c.remote == nil || img == nil {
		return ""
	}
	c.followRemoteMetadata()
	for _, p := range c.Partitions {
		if p.Tier == nil {
			continue
		}
		c.ledger.Compare(judge.I43) // the run reports work that is left for too long
		if work := c.workOf(p, img, withLocalRetention); work != "" &&
			!c.lacksMetadata(judge.I43, p) {
			return work
		}
	}
	return ""
}

// recoveryJump is the least number of metadata offsets that `lockstepd recover` skips.
const recoveryJump = 1_000_000_000

func (c *Checker) workOf(
	p *logmodel.Partition, img *metadata.Image, withLocalRetention bool,
) string {
	reg, always := p.In(img), func(*logmodel.RemoteSegment) bool { return true }
	hasTierConfig := reg != nil && (logmodel.IsSet(img, p, "remote.storage.enable") ||
		logmodel.IsSet(img, p, "remote.log.delete.on.disable"))
	switch {
	case !hasTierConfig &&
		c.ledger.Waives(judge.I43, judge.QuorumRecovered,
			img.Offset()-p.Tier.EnabledAt >= recoveryJump):
		return c.leftOver(p, "", func(*logmodel.RemoteSegment) bool { return false })
	case reg == nil:
		return c.leftOver(p, "its topic is deleted", always)
	case !logmodel.IsSet(img, p, "remote.storage.enable"):
		return c.leftOver(p, "tiering is disabled", always)
	}
	leader := c.Find(reg.Leader, p)
	if leader == nil || leader.Role != logmodel.Leading {
		return fmt.Sprintf("%s has no leader", p.ID)
	}
	settings := tierConfigOf(img, p, c.dueRetention(p))
	work := cmp.Or(unreadable(leader), c.uncopied(leader, &settings), c.unexpired(leader),
		c.leftOver(p, fmt.Sprintf("the log starts at %d", leader.LogStart),
			func(g *logmodel.RemoteSegment) bool {
				return g.End <= leader.LogStart
			}),
		c.leftOver(p, "finished segments have its records", func(g *logmodel.RemoteSegment) bool {
			return g.State == oracle.CopyStarted && g.End <= leader.End &&
				firstUncopied(leader, g.Start, g.End) == none
		}))
	for _, id := range reg.Replicas {
		if r := c.Find(id, p); work == "" && withLocalRetention && r != nil &&
			r.Role != logmodel.Idle {
			work = c.keptLocally(r, &settings)
		}
	}
	return work
}

// tierConfig is a topic's settings of tiered storage. A negative limit is no limit.
type tierConfig struct {
	isCopyDisabled      bool
	localMs, localBytes int64
	lagMs, lagBytes     int64
}

// dueRetention is the retention that a broker must have applied. A restart may delay one that
// counts from the last write.
func (c *Checker) dueRetention(p *logmodel.Partition) logmodel.Retention {
	keep := p.Topic.Retention()
	if c.RetainsFromWrite(keep) {
		keep.Ms = -1
	}
	return keep
}

func tierConfigOf(img *metadata.Image, p *logmodel.Partition, total logmodel.Retention) tierConfig {
	orElse := func(key string, unset, inherit, inherited int64) int64 {
		if n := numberOr(img, p, key, unset); n != inherit {
			return n
		}
		return inherited
	}
	c := tierConfig{isCopyDisabled: logmodel.IsSet(img, p, "remote.log.copy.disable")}
	c.localMs = orElse("local.retention.ms", -2, -2, total.Ms)
	c.localBytes = orElse("local.retention.bytes", -2, -2, total.Bytes)
	c.lagMs = orElse("remote.copy.lag.ms", 0, -1, c.localMs)
	c.lagBytes = orElse("remote.copy.lag.bytes", -1, -1, c.localBytes)
	return c
}

// isOrphaned reports whether all objects of a segment arrived late, from a process that has ended.
func (c *Checker) isOrphaned(g *logmodel.RemoteSegment) bool {
	for suffix := range g.Objects { // order: any
		if !slices.Contains(g.Late, suffix) {
			return false
		}
	}
	return c.Node(g.Broker).Incarnation != g.Uploader
}

// leftOver names a segment whose deletion has not ended, or has not begun though it is useless.
func (c *Checker) leftOver(
	p *logmodel.Partition, why string, isUseless func(*logmodel.RemoteSegment) bool,
) string {
	for _, g := range p.Tier.Segments {
		switch {
		case g.State == oracle.DeleteFinished && len(g.Objects) > 0 &&
			!c.ledger.Waives(judge.I43, judge.UploaderStopped, c.isOrphaned(g)):
			return fmt.Sprintf("%s is in %s, but the bucket has %d objects of it",
				g, g.State, len(g.Objects))
		case g.State == oracle.DeleteStarted:
			return fmt.Sprintf("%s is still in %s", g, g.State)
		case g.State < oracle.DeleteStarted && isUseless(g):
			return fmt.Sprintf("%s is still in %s, though %s", g, g.State, why)
		}
	}
	return ""
}

// firstUncopied is the first offset of the log in a range that no finished segment has; none.
func firstUncopied(r *logmodel.Replica, from, to int64) int64 {
	for i := max(r.First, r.SlotAt(from)); i < len(r.Slots) && r.At(i).Base < to; i++ {
		if b := r.At(i); r.Partition.Tier.CopyOf(r.Slots[i].Batch).Live == 0 && !b.Gone {
			return b.Base
		}
	}
	return none
}

func unreadable(r *logmodel.Replica) string {
	if at := firstUncopied(r, r.LogStart, r.Local()); at != none && r.Local() > r.LogStart {
		return fmt.Sprintf("record %s is in neither tier, but the log of leader %d starts at %d",
			logmodel.RecordName(r.Partition.ID, at), r.Node.ID, r.LogStart)
	}
	return ""
}

// ageAndRest returns how old the newest record in a range of a log is by its broker's clock, and
// how many bytes certainly follow the range. The age is negative if no record has a timestamp.
func (c *Checker) ageAndRest(r *logmodel.Replica, from, to int64) (ageMs, rest int64) {
	newest := int64(-1)
	for i := r.SlotAt(from); i < len(r.Slots); i++ {
		switch b := r.At(i); {
		case b.Base < to:
			newest = max(newest, b.MaxTimestamp)
		case !b.IsRewritten():
			rest += int64(b.Size)
		}
	}
	if newest < 0 {
		return -1, rest
	}
	return inspect.RetentionTime(c.Inspector, r.Node.ID) - newest, rest
}

// uncopied names the leader's oldest segment that is not copied, if its copy is due.
func (c *Checker) uncopied(r *logmodel.Replica, settings *tierConfig) string {
	at, log := firstUncopied(r, r.LogStart, r.End), c.Open(r)
	bases := c.SegmentBases(r)
	next := slices.IndexFunc(bases, func(base int64) bool { return base > at })
	if settings.isCopyDisabled || at == none || next <= 0 || log == nil ||
		bases[next] > log.LastStableOffset() {
		return ""
	}
	age, rest := c.ageAndRest(r, bases[next-1], bases[next])
	if settings.lagMs == 0 || settings.lagMs > 0 && age > settings.lagMs ||
		settings.lagBytes >= 0 && rest >= settings.lagBytes {
		return fmt.Sprintf("leader %d has not copied its closed segment %s", r.Node.ID,
			logmodel.RecordName(r.Partition.ID, bases[next-1]))
	}
	return ""
}

// futureAgeMs is the age of a segment whose timestamp lies in the future. Brokers count it from the
// segment's last write, so it passes this one within the time to settle.
const futureAgeMs = 2000

// keptLocally names a replica's oldest segment if it is copied and beyond the local retention.
func (c *Checker) keptLocally(r *logmodel.Replica, settings *tierConfig) string {
	bases := c.SegmentBases(r)
	if len(bases) < 2 || firstUncopied(r, bases[0], bases[1]) != none {
		return ""
	}
	// The segment may end with batches that the leader has compacted away, and not yet copied past.
	if !slices.ContainsFunc(r.Partition.Tier.Segments, func(g *logmodel.RemoteSegment) bool {
		return g.State == oracle.CopyFinished && g.End >= bases[1]
	}) {
		return ""
	}
	age, rest := c.ageAndRest(r, bases[0], bases[1])
	if age < -1 {
		age = futureAgeMs
	}
	if settings.localMs >= 0 && age > settings.localMs ||
		settings.localBytes >= 0 && rest >= settings.localBytes {
		return fmt.Sprintf("broker %d keeps the copied segment %s, though local.retention.ms=%d "+
			"and local.retention.bytes=%d",
			r.Node.ID, logmodel.RecordName(r.Partition.ID, bases[0]), settings.localMs,
			settings.localBytes)
	}
	return ""
}

// unexpired names the remote segment with the log's first record, if total retention no longer
// keeps any such segment.
func (c *Checker) unexpired(r *logmodel.Replica) (work string) {
	p, first := r.Partition, r.First
	for first < len(r.Slots) && r.At(first).Gone {
		first++
	}
	if first >= r.FirstLocal() {
		return "" // the log deletes whole local segments, as without tiering
	}
	keep, now := c.dueRetention(p), inspect.RetentionTime(c.Inspector, r.Node.ID)
	for _, g := range p.Tier.Segments {
		if g.State != oracle.CopyFinished || !slices.Contains(g.Batches, r.Slots[first].Batch) {
			continue
		}
		_, rest := c.ageAndRest(r, g.End, g.End)
		if !keep.Drops(g.MaxTimestamp, now, rest-uncounted(p.Tier)) {
			return ""
		}
		work = fmt.Sprintf("leader %d keeps %s, though retention.ms=%d and retention.bytes=%d",
			r.Node.ID, g, keep.Ms, keep.Bytes)
	}
	return work
}

// uncounted is how many bytes a leader may leave out of the log's size. It knows only the sizes of
// whole segments, so it may omit one where two overlap, and one where the tiers meet.
func uncounted(t *logmodel.Tier) int64 {
	omitted, largest, end := int64(1), int64(0), int64(0)
	for _, g := range t.Segments {
		if g.State != oracle.CopyFinished {
			continue
		}
		if g.Start < end {
			omitted++
		}
		largest, end = max(largest, g.Size), max(end, g.End)
	}
	return omitted * largest
}

// numberOr returns a numeric config of a partition's topic, or a default.
func numberOr(img *metadata.Image, p *logmodel.Partition, key string, otherwise int64) int64 {
	value, _ := img.ConfigValue(metadata.ResourceTopic, p.ID.Topic, key)
	if n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64); err == nil {
		return n
	}
	return otherwise
}
