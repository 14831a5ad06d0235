package schedule

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/config"
)

// Nodes trust their own wall clocks, as Apache Kafka's do, unless a schedule sets
// clock.max.skew.ms. Seeds give it this value, which is lockstepd's default.
const drawnMaxSkew = 5 * time.Minute

const day = 24 * 3_600_000 // in ms

// farErrors are the errors of a clock, in ms, that only seeds with a MaxClockError have.
var farErrors = []int64{-30 * day, -2 * day, 30 * day, 30 * day}

// MaxClockError returns how far a node's time may be from the true time. It is 0 if there is no
// such promise: the nodes do not compare their clocks, several clocks are wrong, or the node may
// have to decide alone.
//
// A wrong clock can move the time of two nodes by the allowed skew, and be that far from it.
func (s *Schedule) MaxClockError(isController bool) time.Duration {
	ms, _ := strconv.ParseInt(s.Options.Property(config.KeyMaxClockSkew), 10, 32) // 0 if it is not set
	c, skew := &s.Options.Cluster, time.Duration(ms)*time.Millisecond
	wrongClocks, keepsQuorum := 0, c.Voters >= 3
	for i := range s.Faults {
		f := &s.Faults[i]
		if f.Kind.IsProcedure() || f.bendsClockBeyond(skew) && f.Every > 0 {
			return 0
		}
		if f.bendsClockBeyond(skew) {
			wrongClocks++
		}
		keepsQuorum = keepsQuorum && !f.Kind.IsVoters()
	}
	if wrongClocks > 1 || !keepsQuorum && (isController || c.Combined || c.Brokers < 3) {
		return 0
	}
	return 2 * skew
}

func (f *Fault) bendsClockBeyond(skew time.Duration) bool {
	if f.Kind == ClockOffset || f.Kind == ClockJump {
		return max(f.Size, -f.Size) > skew.Milliseconds()
	}
	return f.Kind.Has(BendsClock) && f.For > skew
}

// farClock makes the clock of one node wrong by days.
func farClock() *Beside {
	return &Beside{
		most: 1,
		draw: func(r *rand.Rand, o *Options, f *Fault) {
			f.Target, f.Size, f.For = drawHost(r, o), pick(r, farErrors...), o.For/2
		},
		shape: func(r *rand.Rand, o *Options) {
			o.compareClocks(r)
			o.Cluster.RetentionCheck = min(cmp.Or(o.Cluster.RetentionCheck, time.Second), time.Second)
		},
		story: startWithFarClock,
	}
}

// startWithFarClock restarts the node that has the clock. In half of the cases all nodes restart,
// and one of the others stays down while the clock is wrong.
func startWithFarClock(r *rand.Rand, o *Options, f *Fault) (stops []Fault) {
	const after, down = time.Millisecond, 250 * time.Millisecond
	if r.IntN(2) == 0 {
		kind := pick(r, Kill, CleanRestart, CleanRestart)
		return []Fault{{Kind: kind, At: f.At + after, For: down, Target: f.Target}}
	}
	nodes := NodeNames(&o.Cluster)
	wrong := r.IntN(len(nodes))
	f.Target, f.At, f.For = nodes[wrong], o.For/4, o.For*7/10
	for _, name := range nodes {
		stops = append(stops, Fault{Kind: Kill, At: f.At + after, For: down, Target: name})
	}
	stops[(wrong+1)%len(nodes)].For = min(f.For, 6*time.Second)
	return stops
}

func (o *Options) compareClocks(*rand.Rand) {
	o.setUnlessGiven(config.KeyMaxClockSkew, strconv.FormatInt(drawnMaxSkew.Milliseconds(), 10))
}

func (d *drawing) farClock(r *rand.Rand) {
	if slices.ContainsFunc(d.Faults, isFarClock) {
		return
	}
	kinds := []Kind{pick(r, ClockOffset, ClockOffset, ClockJump)}
	for i, f := range drawExtras(d.Seed, kinds, &d.Options) {
		f.Label = fmt.Sprintf("%s/%sclock%d", f.Kind, traitLabel, i)
		d.Faults = append(d.Faults, f)
	}
}

func isFarClock(f Fault) bool { return f.Kind.Has(BendsClock) && slices.Contains(farErrors, f.Size) }

// oneFarClock makes a far clock the only wrong one. If the cluster still promises nothing, that
// clock is only a week ahead: clients cannot work with a broker that is days behind.
func (d *drawing) oneFarClock(*rand.Rand) {
	far := slices.IndexFunc(d.Faults, isFarClock)
	if far < 0 {
		return
	}
	for i := range d.Faults {
		if f := &d.Faults[i]; i != far && f.bendsClockBeyond(drawnMaxSkew) {
			f.Size = min(max(f.Size, -60_000), 60_000)
		}
	}
	if d.MaxClockError(false) == 0 {
		d.Faults[far].Size = week
	}
}
