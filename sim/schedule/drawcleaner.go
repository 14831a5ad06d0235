package schedule

import "math/rand/v2"

// drawCleanerLimits lets min.compaction.lag.ms hold the cleaner back, or max.compaction.lag.ms
// start it where the dirty ratio would not.
func (o *Options) drawCleanerLimits(r *rand.Rand) {
	o.setUnlessGiven("log.cleaner.min.compaction.lag.ms", pick(r, "0", "500", "1500"))
	o.setUnlessGiven("log.cleaner.max.compaction.lag.ms", pick(r, "1500", "3000", "60000"))
	o.setUnlessGiven("log.cleaner.min.cleanable.ratio", pick(r, "0.1", "0.7", "1"))
}
