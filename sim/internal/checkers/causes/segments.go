package causes

import (
	"slices"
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
		p.isImpaired() || r.IsSpared(p.Ledger, judge.I13) {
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
			p.Rare.Hits(buggify.TinySegment) > 0 || c.Long("segment.index.bytes") < size ||
			retainsFromWrite(c) && p.UnixMilli()-x.first > c.Long("retention.ms")
	}
	p.expect(judge.I13, x.first < 0 || hasRolled == (isFull || age > limit), "has rolled=%t for "+
		"%s, which makes its segment %d bytes long and %d ms old", hasRolled,
		logmodel.RecordName(e.Partition, e.Offset), size, age)
}

// retainsFromWrite reports whether retention.ms has Lockstep's default.
func retainsFromWrite(c config.TopicConfig) bool {
	return !c.HasKafkaDefaults() && c.Chain("retention.ms")[0].Source == config.SourceDefault
}

func hasPolicy(c config.TopicConfig, policy string) bool {
	return strings.Contains(c.Value("cleanup.policy"), policy)
}

// isExpired reports whether a part of a log exceeds a retention. Negative limits never apply. The
// size can explain its first batches, and the time the others, if those have older timestamps.
func (p *process) isExpired(r *logmodel.Replica, x extent, ms, bytes int64) bool {
	after, newest, c := extentOf(r, x.base, r.End).size, int64(-1), p.configOf(r)
	keep := logmodel.Retention{IsSet: !retainsFromWrite(c) || ms != c.Long("retention.ms")}
	for i := r.SlotAt(x.base); i < len(r.Slots) && r.At(i).Base < x.end; i++ {
		if slot := &r.Slots[i]; !slot.Gone {
			if after -= int64(slot.Form.Size); bytes < 0 || after < bytes {
				newest = max(newest,
					p.Model.RetainedSince(keep, slot.Newest, r.At(i).AppendedAt, p.UnixMilli()))
			}
		}
	}
	return bytes >= 0 && after >= bytes || ms >= 0 && newest >= 0 && p.UnixMilli()-newest > ms
}

// checkLocalRetention (I39) confirms why a tiered log deletes its local records below an offset.
// A broker does not trust a timestamp in the future, and deletes all that it can from a full disk.
// Otherwise a barrier keeps it from deleting records that were copied after tiering was disabled.
func (p *process) checkLocalRetention(r *logmodel.Replica, start int64) {
	t, x := p.configOf(r).Tiering(), extentOf(r, r.Local(), start)
	if x.size > 0 && !p.isImpaired() && !p.hasHad(schedule.BendsClock, 0) &&
		!r.IsSpared(p.Ledger, judge.I39) {
		p.expect(judge.I39, p.isExpired(r, x, t.LocalRetentionMs, t.LocalRetentionBytes),
			"deleted the local record %s within its retention of %d ms and %d bytes",
			logmodel.RecordName(r.Partition.ID, start-1), t.LocalRetentionMs, t.LocalRetentionBytes)
	}
	if i := r.SlotAt(start - 1); x.size > 0 && i < len(r.Slots) && r.Partition.Tier != nil &&
		p.Ledger.IsCoordinated() && !p.isImpaired() && !p.IsForked() {
		p.expect(judge.I39, !r.Partition.Tier.WasCopiedLate(r.Slots[i].Batch),
			"deleted the local record %s, which was copied after tiering was disabled",
			logmodel.RecordName(r.Partition.ID, start-1))
	}
}
