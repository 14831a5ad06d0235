package schedule

import (
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// drawGroupFeatures has the groups of a seed use more of their protocols. It runs when the seed
// has all its groups and its faults.
func (o *Options) drawGroupFeatures(r *rand.Rand) {
	for i := range o.Groups {
		g := &o.Groups[i]
		if !g.HasNatives() {
			continue
		}
		g.Assignors = pick(r, "", "uniform", "range", "range", "range,uniform", "any,range,uniform,uniform")
		g.Regex, g.Resubscribe = r.IntN(3) == 0, r.IntN(2) == 0 && g.Churn > 0
		g.Migrate = r.IntN(3) > 0 && g.Churn > 0 && g.Protocol == BothProtocols
	}
	c := &o.Cluster
	if c.Threads > 0 {
		c.ThreadCommits, c.ThreadState = min(r.IntN(4), 1), r.IntN(2)
		c.StaticThreads = pick(r, 0, 0, 1, c.Threads)
		if c.ThreadState > 0 && r.IntN(2) == 0 {
			o.Properties = append(o.Properties, "group.streams.num.standby.replicas=2")
		}
	}
	hasCoordinator := len(o.Groups) > 0 || o.HasShares()
	if hasCoordinator && c.Metadata == 0 && o.For <= 30*time.Second && r.IntN(2) == 0 {
		c.GroupAdmin = pickMillis(r, 100, 300)
	}
	if o.HasShares() && o.HasTransactions() {
		o.Shares.Committed = min(r.IntN(4), 1)
	}
}

// sharedTopicGrowth adds a partition to the topic of a share group, halfway through the run: by
// then the group reads the topic.
func (d *drawing) sharedTopicGrowth(*rand.Rand) {
	o := &d.Options
	d.Faults = append(d.Faults, Fault{
		Kind: AddPartitions, Label: "add-partitions/shares", Size: 1, For: time.Second,
		At:     (o.For / 2).Truncate(time.Millisecond),
		Target: of(RoleLeader, event.Partition{Topic: o.Topics[0].Name}),
	})
}

// LeastOffsetsRetention is a lower bound of the brokers' offsets.retention.minutes.
func (o *Options) LeastOffsetsRetention() time.Duration {
	if minutes, err := strconv.Atoi(o.Property(keyOffsetsRetention)); err == nil {
		return time.Duration(min(minutes, defaultRetentionMinutes)) * time.Minute
	}
	return defaultRetentionMinutes * time.Minute
}

const defaultRetentionMinutes = 7 * 24 * 60
