package schedule

import (
	"math/rand/v2"
	"slices"
	"time"
)

// hoard sets a small limit for the clients' state, and adds the client that fills it. The reserve
// of that limit has room for the other clients.
//
// One partition of __consumer_offsets keeps the weight of the hoarder's groups the same in a
// fail-over. With few and unequal partitions they could grow into the reserve.
func (d *drawing) hoard(r *rand.Rand) {
	o := &d.Options
	o.Cluster.Hoard = (o.For / 200).Truncate(time.Microsecond)
	o.Offsets.Partitions = 1
	setting("memory.state.max.bytes", 3<<20, 4<<20)(d, r)
}

func mayHoard(o *Options) bool {
	c := &o.Cluster
	return isShort(o) && len(o.Groups) > 0 && o.Offsets.Replicas == "" &&
		c.Guests+c.Tokens == 0 && c.Sweep == 0 && !o.HasQuotas()
}

// ExpiresState reports whether a producer, a transactional id or an offset may expire in the run.
func (s *Schedule) ExpiresState() bool {
	isSet := func(key string) bool { return s.Options.Property(key) != "" }
	keys := []string{
		"producer.id.expiration.ms", "transactional.id.expiration.ms", keyOffsetsRetention,
	}
	return slices.ContainsFunc(keys, isSet) ||
		slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.Kind.Has(BendsClock) })
}
