package schedule

import (
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// FastFailover is the property that gives a schedule lockstepd's reaction to crashes. Without it
// the nodes wait for their timeouts, as Apache Kafka does.
const FastFailover = config.KeyFastFailover + "=true"

// HasFastFailover reports whether the nodes of a schedule act on refused connections.
func (o *Options) HasFastFailover() bool {
	return strings.EqualFold(o.Property(config.KeyFastFailover), "true")
}

// drawFailover turns fast fail-over on in every other seed.
func (o *Options) drawFailover(seed uint64) {
	if virtual.Rand(seed, "options/failover").IntN(2) == 0 && !o.HasFastFailover() {
		o.Properties = append(o.Properties, FastFailover)
	}
}
