package coordinators

import (
	"cmp"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
)

// liveGroup is a group as its coordinator has to see it. A classic group writes no record during a
// rebalance, so events and JoinGroup responses stand in for those.
type liveGroup struct {
	*coordlog.Group
	id      string
	offsets map[string]*coordlog.Entry // by key

	classic       map[string]bool // the members of a classic group
	generation    int32
	isRebalancing bool
	emptied       int64 // ms, when the last member left; 0: the group has had none
	createdBelow  int64 // the end of the batch that created it; 0: it was loaded

	// By member, the earliest start of its session timeout and of its rebalance timeout.
	heard, moved map[string]scheduler.Instant
}

func (s *shard) group(id string) *liveGroup {
	if s.groups[id] == nil {
		s.groups[id] = &liveGroup{
			Group: coordlog.NewGroup(), id: id, offsets: map[string]*coordlog.Entry{},
			classic: map[string]bool{}, heard: map[string]scheduler.Instant{},
			moved: map[string]scheduler.Instant{},
		}
	}
	return s.groups[id]
}

func (g *liveGroup) apply(change coordlog.Change, now scheduler.Instant) {
	k := coordlog.ParseKey(change.Key)
	if k.Part == coordlog.OffsetPart {
		if g.offsets[change.Key] = change.New; change.New == nil {
			delete(g.offsets, change.Key)
		}
		return
	}
	g.Apply(k, change)
	switch k.Part {
	case coordlog.CurrentPart:
		if change.New != nil {
			g.moved[k.Name] = now
		}
	case coordlog.EpochPart:
		if g.emptied = g.Changed; change.New == nil {
			g.emptied = 0
		}
	case coordlog.ClassicPart:
		record := cmp.Or(g.Classic, &coordlog.Classic{})
		clear(g.classic)
		for id := range record.Members { // order: a set
			g.classic[id] = true
		}
		g.generation, g.emptied = record.Generation, 0
		g.isRebalancing = g.isRebalancing && g.Size() > 0
		if g.generation > 0 {
			g.emptied = g.Changed
		}
	}
}

// restartTimers gives the members of a loaded group their full timeouts.
func (g *liveGroup) restartTimers(now scheduler.Instant) {
	for id := range g.classic { // order: each on its own
		g.heard[id] = now
	}
	for id := range g.Members { // order: each on its own
		g.heard[id] = now
	}
}

func (g *liveGroup) isPresent() bool    { return g.Exists() || len(g.offsets) > 0 }
func (g *liveGroup) has(id string) bool { return g.classic[id] || g.Members[id] != nil }

func (g *liveGroup) isEmpty() bool {
	return len(g.classic)+len(g.Members) == 0 && !g.isRebalancing
}

var groupTypes = [...]event.GroupType{
	coordlog.Consumer: event.ConsumerGroup, coordlog.Share: event.ShareGroup,
	coordlog.Streams: event.StreamsGroup,
}

func (g *liveGroup) groupType() event.GroupType {
	if g.Classic != nil || !g.Exists() {
		return event.ClassicGroup
	}
	return groupTypes[g.Protocol]
}

// isInEpoch reports whether a number is a member's epoch, or its generation.
func (g *liveGroup) isInEpoch(member string, epoch int32) bool {
	if current := g.Current[member]; current != nil {
		return epoch == current.Epoch
	}
	return g.classic[member] && epoch == g.generation
}

// expiry returns when an offset that no member uses expires, in ms (KIP-211).
func (g *liveGroup) expiry(e *coordlog.Entry, retention time.Duration) int64 {
	o := coordlog.ReadOffset(e.Value)
	switch {
	case o.ExpiresAt >= 0:
		return o.ExpiresAt
	case !g.isEmpty() || g.emptied == 0:
		return o.CommittedAt + retention.Milliseconds()
	case g.groupType() == event.ClassicGroup:
		return g.emptied + retention.Milliseconds()
	}
	return max(o.CommittedAt, g.emptied) + retention.Milliseconds()
}
