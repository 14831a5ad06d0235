package triage

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/sim/schedule"
)

// The passes of a shrinker. Each returns whether it made anything smaller.

// change tries a copy of the best schedule that f has changed.
func (k *shrinker) change(f func(c *schedule.Schedule)) bool {
	c := k.best.Clone()
	f(c)
	return k.try(c)
}

// reduceBy is change for what makes the schedule smaller, which is worth trying with other seeds.
func (k *shrinker) reduceBy(f func(c *schedule.Schedule)) bool {
	for i := range 1 + k.luck {
		if k.change(func(c *schedule.Schedule) {
			f(c)
			c.Seed += uint64(i)
		}) {
			return true
		}
	}
	return false
}

// ddmin looks for a small subset of n things that is enough: it drops ever smaller chunks as long as that
// succeeds (Zeller and Hildebrandt). try is told the numbers of what is left.
func ddmin(n int, try func(left []int) bool) (gave bool) {
	left := make([]int, n)
	for i := range left {
		left[i] = i
	}
	for chunk := n; chunk > 0; {
		dropped := false
		for from := 0; from < len(left); {
			rest := slices.Delete(slices.Clone(left), from, min(from+chunk, len(left)))
			if try(rest) {
				left, dropped, gave = rest, true, true
			} else {
				from += chunk
			}
		}
		if chunk == 1 && !dropped {
			break
		}
		chunk = max(min(chunk, len(left))/2, min(1, len(left)))
	}
	return gave
}

// thin has the clients do less, so that all that follows costs less.
func (k *shrinker) thin() (gave bool) {
	gave = k.change(func(c *schedule.Schedule) {
		c.Options.Consumers = nil
		c.Retarget()
	})
	for _, interval := range []time.Duration{500 * time.Millisecond, 200 * time.Millisecond, 50 * time.Millisecond} {
		if k.change(func(c *schedule.Schedule) { c.Options.Thin(interval) }) {
			return true
		}
	}
	return gave
}

// cutTime ends the run soon after the failure; a failure that comes after the heal is tried with shorter main phases.
func (k *shrinker) cutTime() (gave bool) {
	if k.failed >= 0 {
		return false // accept has done it
	}
	for _, d := range []time.Duration{time.Second, k.best.Options.For / 4, k.best.Options.For / 2, k.best.Options.For * 3 / 4} {
		d = d.Round(100 * time.Millisecond)
		if d > 0 && d < k.best.Options.For && k.change(func(c *schedule.Schedule) { c.Options.For = d; c.DropLateFaults() }) {
			return true
		}
	}
	return false
}

// shift moves all faults to an earlier time together.
func (k *shrinker) shift() (gave bool) {
	if len(k.best.Faults) == 0 {
		return false
	}
	first := slices.MinFunc(k.best.Faults, func(a, b schedule.Fault) int { return int(a.At - b.At) }).At
	for _, d := range []time.Duration{first - 500*time.Millisecond, first - 2*time.Second, first / 2, first / 4} {
		d = d.Truncate(time.Millisecond)
		if d >= 500*time.Millisecond && k.change(func(c *schedule.Schedule) { c.Earlier(d) }) {
			return true
		}
	}
	return false
}

// dropFaults looks for the fewest faults.
func (k *shrinker) dropFaults() (gave bool) {
	all := k.best.Faults
	if k.failed >= 0 {
		all = slices.DeleteFunc(slices.Clone(all), func(f schedule.Fault) bool { return f.At > k.failed })
	}
	return ddmin(len(all), func(left []int) bool {
		return k.reduceBy(func(c *schedule.Schedule) {
			c.Faults = nil
			for _, i := range left {
				c.Faults = append(c.Faults, all[i])
			}
		})
	})
}

// dropOperations looks for the fewest produces, of those that were made until the failure.
func (k *shrinker) dropOperations() bool {
	var all []schedule.Operation
	for producer, ticks := range k.made {
		for _, tick := range ticks {
			all = append(all, schedule.Operation{Producer: producer, Tick: tick})
		}
	}
	return ddmin(len(all), func(left []int) bool {
		return k.reduceBy(func(c *schedule.Schedule) { c.KeepOperations(all, left) })
	})
}

// dropInputs looks for the fewest connections of live clients, then for the fewest of their requests.
func (k *shrinker) dropInputs() (gave bool) {
	var conns []int
	for _, in := range k.best.Inputs {
		if in.Kind == schedule.Connect {
			conns = append(conns, in.Conn)
		}
	}
	gave = ddmin(len(conns), func(left []int) bool {
		kept := subset(conns, left)
		return k.reduceBy(func(c *schedule.Schedule) {
			c.Inputs = slices.DeleteFunc(c.Inputs, func(in schedule.Input) bool {
				return in.Kind != schedule.Jump && !slices.Contains(kept, in.Conn)
			})
		})
	})
	all := k.best.Inputs
	return ddmin(len(all), func(left []int) bool {
		return k.reduceBy(func(c *schedule.Schedule) { c.Inputs = subset(all, left) })
	}) || gave
}

// simplifyOptions tries less of everything, then the plain value of each option that has another.
func (k *shrinker) simplifyOptions() (gave bool) {
	for _, pass := range []func() bool{
		k.dropTier, k.dropShares, k.dropProperties, k.dropTxns, k.dropGroups, k.dropMembers,
		k.dropConsumers, k.dropProducers, k.dropTopics, k.dropPartitions, k.dropDistances,
		k.dropPlacements, k.dropNodes, k.dropBuggify, k.dropThresholds, k.plain,
	} {
		gave = pass() || gave
	}
	return gave
}

func (k *shrinker) dropConsumers() bool {
	return dropSome(k, 0, func(c *schedule.Schedule) *[]schedule.ConsumerOptions { return &c.Options.Consumers })
}

func (k *shrinker) dropGroups() bool {
	return dropSome(k, 0, func(c *schedule.Schedule) *[]schedule.GroupOptions { return &c.Options.Groups })
}

// dropTier tries the run without tiered storage.
func (k *shrinker) dropTier() bool {
	return k.best.Options.HasTier() && k.reduceBy((*schedule.Schedule).DropTier)
}

// dropShares tries the run without its share group, then without the group's dead-letter topic.
func (k *shrinker) dropShares() bool {
	o := &k.best.Options
	return o.HasShares() && k.reduceBy(func(c *schedule.Schedule) {
		c.Options.Shares = schedule.ShareOptions{}
		c.Retarget()
	}) || o.HasDeadLetters() && k.reduceBy(func(c *schedule.Schedule) {
		c.Options.Shares.Letters = schedule.TopicOptions{}
		c.Retarget()
	})
}

// dropProperties looks for the fewest of the properties that only vary a feature. The others may
// change what the run promises.
func (k *shrinker) dropProperties() bool {
	all := k.best.Options.Properties
	isKept := func(p string) bool { return !schedule.VariesFeature(p) }
	varied := slices.DeleteFunc(slices.Clone(all), isKept)
	return ddmin(len(varied), func(left []int) bool {
		isDropped := func(p string) bool { return !isKept(p) && !slices.Contains(subset(varied, left), p) }
		kept := slices.DeleteFunc(slices.Clone(all), isDropped)
		return k.change(func(c *schedule.Schedule) { c.Options.Properties = kept })
	})
}

func (k *shrinker) dropThresholds() bool {
	return dropSome(k, 0, func(c *schedule.Schedule) *[]buggify.Threshold { return &c.Options.Thresholds })
}

func (k *shrinker) dropTxns() bool {
	return dropSome(k, 0, func(c *schedule.Schedule) *[]schedule.TxnOptions { return &c.Options.Txns })
}

// dropMembers tries one member a group, then one more.
func (k *shrinker) dropMembers() (gave bool) {
	for i := range k.best.Options.Groups {
		for n := 1; n < k.best.Options.Groups[i].Members; n++ {
			if k.reduceBy(func(c *schedule.Schedule) {
				c.Options.Groups[i].Members = n
				c.Retarget()
			}) {
				gave = true
				break
			}
		}
	}
	return gave
}

func (k *shrinker) dropProducers() bool {
	return dropSome(k, 0, func(c *schedule.Schedule) *[]schedule.ProducerOptions { return &c.Options.Producers })
}

func (k *shrinker) dropTopics() bool {
	return dropSome(k, 1, func(c *schedule.Schedule) *[]schedule.TopicOptions { return &c.Options.Topics })
}

func (k *shrinker) dropDistances() bool {
	return dropSome(k, 0, func(c *schedule.Schedule) *[]schedule.Distance {
		return &c.Options.Cluster.Distances
	})
}

func (k *shrinker) dropPlacements() bool {
	return dropSome(k, 0, func(c *schedule.Schedule) *[]schedule.Placement {
		return &c.Options.Cluster.Placements
	})
}

// dropBuggify looks for the fewest rare paths that have to be taken.
func (k *shrinker) dropBuggify() bool {
	return dropSome(k, 0, func(c *schedule.Schedule) *[]buggify.Armed { return &c.Options.Buggify })
}

// dropSome looks for the fewest of a schedule's things of one sort, but least of them.
func dropSome[T any](k *shrinker, least int, of func(c *schedule.Schedule) *[]T) bool {
	all := *of(k.best)
	return ddmin(len(all), func(left []int) bool {
		return len(left) >= least && k.reduceBy(func(c *schedule.Schedule) {
			*of(c) = subset(all, left)
			c.Retarget()
		})
	})
}

func subset[T any](all []T, left []int) (some []T) {
	for _, i := range left {
		some = append(some, all[i])
	}
	return some
}

// dropPartitions tries one partition a topic, then one fewer.
func (k *shrinker) dropPartitions() (gave bool) {
	for i := range k.best.Options.Topics {
		for n := 1; n < k.best.Options.Topics[i].Partitions; n++ {
			if k.best.Options.Topics[i].Replicas == "" && k.reduceBy(func(c *schedule.Schedule) {
				c.Options.Topics[i].Partitions = n
				c.Retarget()
			}) {
				gave = true
				break
			}
		}
	}
	return gave
}

// leastBrokers is what topics with three replicas need: to have fewer would change what is promised.
const leastBrokers = 3

// dropNodes tries fewer brokers, and voters that are brokers too.
func (k *shrinker) dropNodes() (gave bool) {
	cluster := &k.best.Options.Cluster
	if !cluster.Combined {
		gave = k.reduceBy(func(c *schedule.Schedule) {
			c.Options.Cluster.Combined = true
			c.Retarget()
		})
	}
	for n := leastBrokers; n < k.best.Options.Cluster.Brokers; n++ {
		if k.reduceBy(func(c *schedule.Schedule) { c.FewerBrokers(n) }) {
			gave = true
			break
		}
	}
	if k.best.Options.Cluster.Controllers > 0 {
		gave = k.reduceBy(func(c *schedule.Schedule) {
			c.Options.Cluster.Controllers = 0
			c.Retarget()
		}) || gave
	}
	if k.best.Options.Cluster.Voters > 1 {
		gave = k.reduceBy(func(c *schedule.Schedule) {
			c.Options.Cluster.Voters = 1
			c.Retarget()
		}) || gave
	}
	return gave
}

// plain tries the usual value of each option that has another: all of a line at once, then one by one.
func (k *shrinker) plain() (gave bool) {
	for line := range k.best.Options.Lines() {
		own, usual := k.best.Options.Line(line), usualOptions(&k.best.Options).Line(line)
		var odd []int
		for i := range own {
			if schedule.FormatValue(own[i].At) != schedule.FormatValue(usual[i].At) && !isShape(own[i].Key) {
				odd = append(odd, i)
			}
		}
		gave = ddmin(len(odd), func(left []int) bool {
			return k.change(func(c *schedule.Schedule) {
				fields := c.Options.Line(line)
				for i, at := range odd {
					if !slices.Contains(left, i) {
						_ = schedule.ParseValue(schedule.FormatValue(usual[at].At), fields[at].At)
					} else {
						_ = schedule.ParseValue(schedule.FormatValue(own[at].At), fields[at].At)
					}
				}
			})
		}) || gave
	}
	return gave
}

// isShape says that an option is the matter of another pass, or of what is promised.
func isShape(key string) bool {
	return slices.Contains([]string{"brokers", "voters", "combined", "name", "partitions", "rf", "min.isr", "unclean", "acks", "keep", "replicas", "members", "static", "into", "ids", "twins"}, key)
}

// usualOptions are options with as many lines as o, all of them plain. Producers stay idempotent or not: that is a promise.
func usualOptions(o *schedule.Options) *schedule.Options {
	u := &schedule.Options{Cluster: schedule.DefaultCluster()}
	u.Cluster.Session, u.Cluster.Heartbeat, u.Cluster.ReplicaLag = o.Cluster.Session, o.Cluster.Heartbeat, o.Cluster.ReplicaLag // slower is not plainer
	for range o.Topics {
		u.Topics = append(u.Topics, schedule.TopicOptions{SegmentBytes: 1 << 20})
	}
	for _, p := range o.Producers {
		u.Producers = append(u.Producers, schedule.ProducerOptions{Idempotent: p.Idempotent, Interval: p.Interval, Records: 1, Size: 20, Version: 9})
	}
	for range o.Consumers {
		u.Consumers = append(u.Consumers, schedule.ConsumerOptions{Wait: 500 * time.Millisecond, MaxBytes: 1 << 20, Version: 13})
	}
	for range o.Groups {
		u.Groups = append(u.Groups, schedule.PlainGroup())
	}
	for range o.Txns {
		u.Txns = append(u.Txns, schedule.PlainTxn())
	}
	u.Tier = schedule.PlainTier()
	return u
}

// roundNumbers tries round times and small sizes of each fault.
func (k *shrinker) roundNumbers() (gave bool) {
	for i := range k.best.Faults {
		gave = k.best.Faults[i].Permanent && k.change(func(c *schedule.Schedule) {
			c.Faults[i].Permanent, c.Faults[i].For = false, c.Options.For
		}) || gave
		gave = k.roundTime(func(s *schedule.Schedule) *time.Duration { return &s.Faults[i].For }, true) || gave
		gave = k.roundTime(func(s *schedule.Schedule) *time.Duration { return &s.Faults[i].At }, false) || gave
		gave = k.smaller(func(s *schedule.Schedule) *int64 { return &s.Faults[i].Size }) || gave
	}
	return gave
}

// roundTime tries ever less round values, the roundest first; shorter says that less is better too.
func (k *shrinker) roundTime(at func(s *schedule.Schedule) *time.Duration, shorter bool) bool {
	now := *at(k.best)
	var values []time.Duration
	if shorter {
		values = append(values, 0, 100*time.Millisecond, time.Second)
	}
	for _, unit := range []time.Duration{time.Second, 100 * time.Millisecond, 10 * time.Millisecond} {
		values = append(values, now.Truncate(unit), now.Round(unit))
	}
	for _, v := range values {
		if v == now {
			return false // as round as that already
		}
		if (v < now || !shorter || v-now < time.Second) && k.change(func(c *schedule.Schedule) { *at(c) = v }) {
			return true
		}
	}
	return false
}

func (k *shrinker) smaller(at func(s *schedule.Schedule) *int64) bool {
	for v := int64(0); v < *at(k.best); v = 2*v + 1 {
		if k.change(func(c *schedule.Schedule) { *at(c) = v }) {
			return true
		}
	}
	return false
}

// plainKinds are the kinds that need no luck with what the clients do, the plainest first.
var plainKinds = []schedule.Kind{schedule.Kill, schedule.Pause, schedule.Isolate, schedule.PowerLoss}

// plainFaults tries a plainer kind for each fault: a broken disk needs operations that make the broker notice it, a kill does not.
//
// It waits until the faults are few: each costs up to eight runs.
func (k *shrinker) plainFaults() (gave bool) {
	if len(k.best.Faults) > fewFaults {
		return false
	}
	for i := range k.best.Faults {
		for _, kind := range plainKinds {
			if k.best.Faults[i].Kind == kind {
				break
			}
			if k.reduceBy(func(c *schedule.Schedule) { c.Become(i, kind, 0) }) || k.reduceBy(func(c *schedule.Schedule) { c.Become(i, kind, longFault) }) {
				gave = true
				break
			}
		}
	}
	return gave
}

// fewFaults is how many a person can follow.
const fewFaults = 4

// longFault is longer than the sessions of most runs.
const longFault = 10 * time.Second
