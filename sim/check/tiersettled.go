package check

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// I43, the work of a healthy cluster (P13): leaders copy closed segments, replicas apply local
// retention, leaders apply total retention, and no object stays without a use.

// TierUnsettled returns one piece of work that tiered storage has not done; empty if there is none.
// Local retention counts only if brokers check it often enough for the run. The cluster must be
// healthy.
func (s *State) TierUnsettled(withLocalRetention bool) string {
	img := s.newestImage()
	if s.remote == nil || img == nil {
		return ""
	}
	s.followRemoteMetadata()
	for _, p := range s.partitions {
		if p.tier == nil {
			continue
		}
		s.compared(judge.I43)
		if work := s.workOf(p, img, withLocalRetention); work != "" && !s.hasLostRemoteMetadata(p) {
			return work
		}
	}
	return ""
}

// recoveryJump is the least number of metadata offsets that `lockstepd recover` skips.
const recoveryJump = 1_000_000_000

func (s *State) workOf(p *partition, img *metadata.Image, withLocalRetention bool) string {
	reg := p.in(img)
	switch {
	case reg == nil && s.exempt(judge.QuorumRecovered, img.Offset()-p.tier.enabledAt >= recoveryJump):
		return ""
	case reg == nil:
		return p.leftOver("its topic is deleted", func(*remoteSegment) bool { return true })
	case !isSet(img, p, "remote.storage.enable"):
		return p.leftOver("tiering is disabled", func(*remoteSegment) bool { return true })
	}
	leader := s.find(reg.Leader, p)
	if leader == nil || leader.role != leading {
		return fmt.Sprintf("%s has no leader", p.id)
	}
	c := tierConfigOf(img, p)
	work := cmp.Or(leader.unreadable(), s.uncopied(leader, &c), s.unexpired(leader),
		p.leftOver(fmt.Sprintf("the log starts at %d", leader.logStart), func(g *remoteSegment) bool {
			return g.End <= leader.logStart
		}),
		p.leftOver("finished segments have its records", func(g *remoteSegment) bool {
			return g.State == oracle.CopyStarted && g.End <= leader.end &&
				leader.firstUncopied(g.Start, g.End) == none
		}))
	for _, id := range reg.Replicas {
		if r := s.find(id, p); work == "" && withLocalRetention && r != nil && r.role != idle {
			work = s.keptLocally(r, &c)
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

func tierConfigOf(img *metadata.Image, p *partition) tierConfig {
	orElse := func(key string, unset, inherit, inherited int64) int64 {
		if n := numberOr(img, p, key, unset); n != inherit {
			return n
		}
		return inherited
	}
	total := p.topic.retention()
	c := tierConfig{isCopyDisabled: isSet(img, p, "remote.log.copy.disable")}
	c.localMs = orElse("local.retention.ms", -2, -2, total.ms)
	c.localBytes = orElse("local.retention.bytes", -2, -2, total.bytes)
	c.lagMs = orElse("remote.copy.lag.ms", 0, -1, c.localMs)
	c.lagBytes = orElse("remote.copy.lag.bytes", -1, -1, c.localBytes)
	return c
}

// leftOver names a segment whose deletion has not ended, or has not begun though it is useless.
func (p *partition) leftOver(why string, isUseless func(*remoteSegment) bool) string {
	for _, g := range p.tier.segments {
		switch {
		case g.State == oracle.DeleteFinished && len(g.objects) > 0:
			return fmt.Sprintf("%s is in %s, but the bucket has %d objects of it",
				g, g.State, len(g.objects))
		case g.State == oracle.DeleteStarted:
			return fmt.Sprintf("%s is still in %s", g, g.State)
		case g.State < oracle.DeleteStarted && isUseless(g):
			return fmt.Sprintf("%s is still in %s, though %s", g, g.State, why)
		}
	}
	return ""
}

// firstUncopied is the first offset of the log in a range that no finished segment has; none.
func (r *replica) firstUncopied(from, to int64) int64 {
	for i := max(r.first, r.slotAt(from)); i < len(r.slots) && r.at(i).base < to; i++ {
		if b := r.at(i); r.part.tier.copyOf(r.slots[i].batch).live == 0 && !b.gone {
			return b.base
		}
	}
	return none
}

func (r *replica) unreadable() string {
	if at := r.firstUncopied(r.logStart, r.local()); at != none && r.local() > r.logStart {
		return fmt.Sprintf("record %s is in neither tier, but the log of leader %d starts at %d",
			recordName(r.part.id, at), r.node.id, r.logStart)
	}
	return ""
}

// ageAndRest returns how old the newest record in a range of a log is by its broker's clock, and
// how many bytes certainly follow the range. The age is negative if no record has a timestamp.
func (s *State) ageAndRest(r *replica, from, to int64) (ageMs, rest int64) {
	newest := int64(-1)
	for i := r.slotAt(from); i < len(r.slots); i++ {
		switch b := r.at(i); {
		case b.base < to:
			newest = max(newest, b.maxTimestamp)
		case !b.isRewritten():
			rest += int64(b.size)
		}
	}
	if newest < 0 {
		return -1, rest
	}
	return s.in.UnixMilli(r.node.id) - newest, rest
}

// uncopied names the leader's oldest segment that is not copied, if its copy is due.
func (s *State) uncopied(r *replica, c *tierConfig) string {
	at, log := r.firstUncopied(r.logStart, r.end), s.open(r)
	bases := s.segmentBases(r)
	next := slices.IndexFunc(bases, func(base int64) bool { return base > at })
	if c.isCopyDisabled || at == none || next <= 0 || log == nil ||
		bases[next] > log.LastStableOffset() {
		return ""
	}
	age, rest := s.ageAndRest(r, bases[next-1], bases[next])
	if c.lagMs == 0 || c.lagMs > 0 && age > c.lagMs || c.lagBytes >= 0 && rest >= c.lagBytes {
		return fmt.Sprintf("leader %d has not copied its closed segment %s", r.node.id,
			recordName(r.part.id, bases[next-1]))
	}
	return ""
}

// keptLocally names a replica's oldest segment if it is copied and beyond the local retention.
func (s *State) keptLocally(r *replica, c *tierConfig) string {
	bases := s.segmentBases(r)
	if len(bases) < 2 || r.firstUncopied(bases[0], bases[1]) != none {
		return ""
	}
	age, rest := s.ageAndRest(r, bases[0], bases[1])
	if c.localMs >= 0 && age > c.localMs || c.localBytes >= 0 && rest >= c.localBytes {
		return fmt.Sprintf("broker %d keeps the copied segment %s, though local.retention.ms=%d and "+
			"local.retention.bytes=%d", r.node.id, recordName(r.part.id, bases[0]), c.localMs, c.localBytes)
	}
	return ""
}

// unexpired names the remote segment with the log's first record, if total retention no longer
// keeps any such segment.
func (s *State) unexpired(r *replica) (work string) {
	p, first := r.part, r.first
	for first < len(r.slots) && r.at(first).gone {
		first++
	}
	if first >= r.firstLocal() {
		return "" // the log deletes whole local segments, as without tiering
	}
	keep, now := p.topic.retention(), s.in.UnixMilli(r.node.id)
	for _, g := range p.tier.segments {
		if g.State != oracle.CopyFinished || !slices.Contains(g.batches, r.slots[first].batch) {
			continue
		}
		_, rest := s.ageAndRest(r, g.End, g.End)
		if !keep.drops(g.MaxTimestamp, now, rest-p.tier.uncounted()) {
			return ""
		}
		work = fmt.Sprintf("leader %d keeps %s, though retention.ms=%d and retention.bytes=%d",
			r.node.id, g, keep.ms, keep.bytes)
	}
	return work
}

// uncounted is how many bytes a leader may leave out of the log's size. It knows only the sizes of
// whole segments, so it may omit one where two overlap, and one where the tiers meet.
func (t *tier) uncounted() int64 {
	omitted, largest, end := int64(1), int64(0), int64(0)
	for _, g := range t.segments {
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
