package schedule

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
)

// The features in this file let the state of coordinators and producers expire within a run. Other
// seeds keep it for ever, as does one that compares a restored cluster with its source.

const keyOffsetsRetention = "offsets.retention.minutes"

func (d *drawing) restores() bool { return CopiesCluster(d.Faults) }

func (d *drawing) transactionalIDExpiry(r *rand.Rand) {
	if !d.restores() {
		setting("transactional.id.expiration.ms", 500, 2000)(d, r)
	}
}

func (d *drawing) producerExpiry(r *rand.Rand) {
	if c := &d.Options.Cluster; !d.restores() {
		setting("producer.id.expiration.ms", 1000, 2000)(d, r)
		c.RetentionCheck = min(cmp.Or(c.RetentionCheck, time.Second), time.Second)
	}
}

// backfillAge is beyond the default of retention.ms and any seed's producer.id.expiration.ms.
const backfillAge = 26 * 24 * time.Hour

// mayBackfill reports whether brokers must accept and keep records with old timestamps.
func mayBackfill(o *Options) bool {
	expires := func(t TopicOptions) bool { return t.Retention > 0 }
	return !o.HasKafkaDefaults() && !slices.ContainsFunc(o.Topics, expires) &&
		o.Cluster.Admin.Configs == 0 && o.Property("log.message.timestamp.before.max.ms") == ""
}

// backfill has producers replay old events, and brokers check their retention meanwhile.
func (d *drawing) backfill(r *rand.Rand) {
	if d.restores() {
		return
	}
	all, c := d.Options.Producers, &d.Options.Cluster
	for i := range all {
		if i == 0 || r.IntN(4) > 0 {
			all[i].Backfill = backfillAge
		}
	}
	c.RetentionCheck = min(cmp.Or(c.RetentionCheck, time.Second), time.Second)
}

// offsetsExpiry sets the shortest retention, which giveIdleTime waits for. A clock that jumps would
// also expire the offsets of a group whose members have just crashed. A scrubber would make
// that minute too costly.
func (d *drawing) offsetsExpiry(*rand.Rand) {
	bendsClock := func(f Fault) bool { return f.Kind.Has(BendsClock) }
	scrubs := d.Options.Property(config.KeyScrubRate) != ""
	if !d.restores() && !slices.ContainsFunc(d.Faults, bendsClock) && !scrubs {
		d.Options.setUnlessGiven(keyOffsetsRetention, "1")
	}
}

// poisonRecords lets some records of a share group reach the delivery limit.
func (d *drawing) poisonRecords(r *rand.Rand) {
	d.Options.Shares.Poison = pick(r, 7, 23)
	setting("group.share.delivery.count.limit", 2, 3, 4, 7)(d, r)
}
