package causes

import (
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/schedule"
)

// extent is a part of a log, with the timestamps of its first and its newest batch, or -1.
type extent struct{ base, end, size, first, newest int64 }

func extentOf(r *logmodel.Replica, base, end int64) extent {
	x := extent{base, end, 0, -1, -1}
	for i := r.SlotAt(base); i < len(r.Slots) && r.At(i).Base < end; i++ {
		if slot := &r.Slots[i]; !slot.Gone {
			if x.size == 0 {
				x.first = slot.Newest
			}
			x.size, x.newest = x.size+int64(slot.Form.Size), max(x.newest, slot.Newest)
		}
	}
	return x
}

// segmentsOf returns the segments that a log has on disk.
func (p *process) segmentsOf(r *logmodel.Replica) (all []extent) {
	bases := append(p.Model.SegmentBases(r), r.End)
	for i, base := range bases[:len(bases)-1] {
		x, name := extentOf(r, base, bases[i+1]), r.Partition.SegmentFile(base, ".log")
		x.size = int64(len(p.Model.Inspector.File(p.ID, r.Partition.TopicID, name)))
		all = append(all, x)
	}
	return all
}

// checkRoll (I13) compares a leader's segment with segment.bytes and segment.ms: when it rolls for
// a batch, at its first append after a restart, and at some others. A move between log directories
// changes the segments.
func (p *process) checkRoll(r *logmodel.Replica, e *event.Event) {
	l := p.logOf(r)
	base, hasRolled := l.base, l.base == e.Offset
	isSampled := hasRolled || l.isReopened || e.Offset%64 == 1
	if hasRolled {
		base = l.oldBase
	} else if l.isReopened {
		base = slices.Max(append(p.Model.SegmentBases(r), -1))
	}
	l.isReopened = false
	if !isSampled || base < r.Local() || r.Role != logmodel.Leading || len(p.More) > 0 ||
		p.isImpaired {
		return
	}
	c, x := p.configOf(r), extentOf(r, base, e.Offset)
	size, age := x.size+int64(len(e.Batch)), record.Batch(e.Batch).MaxTimestamp()-x.first
	isFull, limit := size > c.Long("segment.bytes"), c.Long("segment.ms")
	if hasPolicy(c, "compact") { // the cleaner cannot take the active segment (KIP-354)
		limit = min(limit, c.Long("max.compaction.lag.ms"))
	}
	if hasRolled {
		isFull = isFull || age > limit-c.Long("segment.jitter.ms") || r.Partition.Tier != nil ||
			p.Rare.Hits(buggify.TinySegment) > 0 || c.Long("segment.index.bytes") < size
	}
	p.expect(judge.I13, x.first < 0 || hasRolled == (isFull || age > limit), "has rolled=%t for "+
		"%s, which makes its segment %d bytes long and %d ms old", hasRolled,
		logmodel.RecordName(e.Partition, e.Offset), size, age)
}

func hasPolicy(c config.TopicConfig, policy string) bool {
	return strings.Contains(c.Value("cleanup.policy"), policy)
}

// isYoung reports whether min.compaction.lag.ms keeps a segment from the cleaner.
func (p *process) isYoung(c config.TopicConfig, x extent) bool {
	lag := c.Long("min.compaction.lag.ms")
	return lag > 0 && p.UnixMilli()-x.newest < lag
}

// needsCleaning reports whether the segments from an offset on exceed min.cleanable.dirty.ratio or
// max.compaction.lag.ms. slack is added to their ratio.
func (p *process) needsCleaning(
	c config.TopicConfig, all []extent, from int64, slack float64,
) bool {
	var dirty, total float64
	for _, x := range all {
		if total += float64(x.size); x.end <= from {
			continue
		}
		if x.first > 0 && p.UnixMilli()-x.first > c.Long("max.compaction.lag.ms") {
			return true
		}
		dirty += float64(x.size)
	}
	ratio, _ := strconv.ParseFloat(c.Value("min.cleanable.dirty.ratio"), 64) // it is valid
	return dirty > 0 && dirty/total+slack > ratio
}

// checkCleaning (I11) confirms the cause of a compaction.
func (p *process) checkCleaning(r *logmodel.Replica, from, upTo int64) {
	if log := p.Model.Open(r); p.isImpaired || log != nil && log.IsTruncating() {
		return // the model has other batches than the files
	}
	c := p.configOf(r)
	isOutside := func(x extent) bool { return x.end <= r.Local() || x.end > upTo }
	mustWait := func(x extent) bool { return x.end > from && p.isYoung(c, x) }
	all := slices.DeleteFunc(p.segmentsOf(r), isOutside)
	p.expect(judge.I11, !slices.ContainsFunc(all, mustWait),
		"compacts %s up to %d before min.compaction.lag.ms has passed", r.Partition.ID, upTo)
	p.expect(judge.I11, p.needsCleaning(c, all, from, 0.01) || p.Rare.Hits(buggify.CleanNow) > 0,
		"compacts %s from %d on, below min.cleanable.dirty.ratio", r.Partition.ID, from)
}

// isExpired reports whether a part of a log exceeds a retention. Negative limits never apply.
func (p *process) isExpired(r *logmodel.Replica, x extent, ms, bytes int64) bool {
	return ms >= 0 && x.newest >= 0 && p.UnixMilli()-x.newest > ms ||
		bytes >= 0 && extentOf(r, x.end, r.End).size >= bytes
}

// checkLocalRetention (I39) confirms why a tiered log deletes its local records below an offset.
// A broker does not trust a timestamp in the future, and deletes all that it can from a full disk.
func (p *process) checkLocalRetention(r *logmodel.Replica, start int64) {
	t, x := p.configOf(r).Tiering(), extentOf(r, r.Local(), start)
	if x.size > 0 && !p.isImpaired && !p.hasHad(schedule.BendsClock, 0) {
		p.expect(judge.I39, p.isExpired(r, x, t.LocalRetentionMs, t.LocalRetentionBytes),
			"deleted the local record %s within its retention of %d ms and %d bytes",
			logmodel.RecordName(r.Partition.ID, start-1), t.LocalRetentionMs, t.LocalRetentionBytes)
	}
}
