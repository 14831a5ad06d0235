package schedule

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// drawHalfAlive has half of the seeds with fast fail-over react to hanging disks and to
// leaders that are cut off. The short timeout lets ordinary faults reach it.
func (o *Options) drawHalfAlive(seed uint64) {
	timeout := pick(virtual.Rand(seed, "options/half-alive"), 0, 0, 500, 1000)
	if timeout > 0 && o.HasFastFailover() {
		o.useHalfAlive(timeout)
	}
}

func (o *Options) useHalfAlive(hangTimeoutMs int) {
	o.useFastFailover()
	o.Properties = append(o.Properties,
		fmt.Sprint(config.KeyHangTimeout, "=", hangTimeoutMs), config.KeyCutOffHandOver+"=true")
}

const halfAliveScenarios = 9

// drawHalfAliveFaults has one broker be half alive, or only look so because the others have failed.
func (s *Schedule) drawHalfAliveFaults(r *rand.Rand, scenario int) {
	o := &s.Options
	o.drawScrubber(s.Seed)
	o.useHalfAlive(pick(r, 1000, 2000, 4000))
	if r.IntN(2) == 0 {
		o.Properties = append(o.Properties, config.KeySilence+"=2000")
	}
	c, t := &o.Cluster, &o.Topics[0]
	c.AutoRebalance, t.Partitions, t.MinISR = time.Second, 3, 2
	at, first := span{2 * time.Second, 4 * time.Second}.draw(r), r.IntN(3)
	broker := func(i int) string { return NodeName(int32(1 + (first+i)%3)) }
	add := func(f Fault, after, lasts time.Duration) { s.addFault(f, at+after, lasts) }
	freeze := func(target string, after, lasts time.Duration) {
		add(Fault{Kind: FrozenDisk, Target: target}, after, lasts)
	}
	cutOff := func(i int, after, lasts time.Duration) {
		add(Fault{Kind: Bridge, Target: RoleController, Size: 1 << ((first + i) % 3)}, after, lasts)
	}
	const second, long = time.Second, 14 * time.Second
	if scenario >= 5 { // the controllers are apart, and leaders notice their followers' silence
		c.Brokers, c.Voters, c.Combined = 3, 3, false
		c.Session, c.Heartbeat, c.ReplicaLag = 9*second, 2*second, pickMillis(r, 1000, 3000)
	}
	switch scenario {
	case 0:
		freeze(broker(0), 0, long)
	case 1: // the same disk has the metadata log of the active controller
		c.Brokers, c.Voters, c.Combined = 3, 3, true
		freeze(RoleController, 0, long)
	case 2: // shared storage stalls
		c.Combined = false
		for _, id := range BrokerIDs(c) {
			freeze(NodeName(id), span{0, second}.draw(r), 8*second)
		}
	case 3: // the disk was only slow, and then the next one is
		c.Session, c.Heartbeat = 9*second, 2*second
		freeze(broker(0), 0, 6*second)
		freeze(broker(1), 11*second, 7*second)
	case 4: // the disk holds the only replica of a partition
		t.RF, t.MinISR, t.Partitions = 1, 1, c.Brokers
		freeze(broker(0), 0, 8*second)
	case 5:
		cutOff(0, 0, 10*second)
	case 6: // with a short lag time, the bound's slack hides a hand-over that is late
		c.ReplicaLag = pickMillis(r, 10_000, 20_000, 30_000)
		o.For = 3*c.ReplicaLag/2 + 12*second
		cutOff(0, 0, 3*c.ReplicaLag/2+2*second)
	case 7: // the successor loses its followers too
		cutOff(0, 0, 6*second)
		cutOff(1, 9*second, 7*second)
	default: // the followers have failed
		kind := pick(r, PowerLoss, Pause, FrozenDisk)
		add(Fault{Kind: kind, Target: broker(1)}, 0, 8*second)
		add(Fault{Kind: kind, Target: broker(2)}, 0, 8*second)
	}
}
