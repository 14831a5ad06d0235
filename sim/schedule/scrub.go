package schedule

import (
	"fmt"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// drawScrubber turns the scrubber on in one seed of three, and validates all fetches in one of
// eight.
func (o *Options) drawScrubber(seed uint64) {
	r := virtual.Rand(seed, "options/scrubber")
	if r.IntN(3) == 0 {
		o.useScrubber(pick(r, 2000, 5000, 10000))
	}
	if r.IntN(8) == 0 {
		o.verifyFetches()
	}
}

func (o *Options) verifyFetches() {
	if o.Property(config.KeyVerifyFetches) == "" {
		o.Properties = append(o.Properties, config.KeyVerifyFetches+"=true")
	}
}

// useScrubber turns the scrubber on, unless it is. At this rate a pass takes less than a second.
func (o *Options) useScrubber(intervalMs int) {
	if o.Property(config.KeyScrubRate) == "" {
		o.Properties = append(o.Properties, fmt.Sprint(config.KeyScrubRate, "=", 64<<20),
			fmt.Sprint(config.KeyScrubInterval, "=", intervalMs))
	}
}
