package schedule

import (
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/scheduler/virtual"
)

// A tiered seed is a seed's schedule with more: an object store, topics whose segments roll, are
// copied and expire within seconds, consumers that go back to old records, and the faults of
// drawtierfaults.go. All of it has streams of its own, so a seed without it is as it was drawn.

// drawTier adds tiered storage to a schedule that is complete otherwise.
func (s *Schedule) drawTier() {
	s.drawTierWorkload()
	s.drawTierFaults()
	s.drawBusyStore()
}

func (s *Schedule) drawTierWorkload() {
	o := &s.Options
	r := virtual.Rand(s.Seed, "options/tier")
	pace := o.tierPace()
	o.Tier = drawTierOptions(r, o.Cluster.Brokers, pace)
	o.Cluster.RetentionCheck = pace * pickMillis(r, 200, 500)
	o.feedTier(pace)
	for i := range o.Topics {
		r := virtual.Rand(s.Seed, "options/tier/topic/"+strconv.Itoa(i))
		if i == 0 || r.IntN(2) == 0 {
			s.drawTieredTopic(r, &o.Topics[i], pace)
		}
	}
	o.drawTierLimits(r)
	o.drawLateReaders(virtual.Rand(s.Seed, "options/tier/readers"), pace)
}

// tierPace is the factor for all times of tiered storage, so that a long run has about as many
// segments as a short one.
func (o *Options) tierPace() time.Duration { return max(o.For/(15*time.Second), 1) }

func drawTierOptions(r *rand.Rand, brokers int, pace time.Duration) TierOptions {
	t := PlainTier()
	t.Layout = pick(r, LocalLayout, AivenLayout)
	t.Interval, t.Timeout = pace*pickMillis(r, 100, 250, 500, 500), pickMillis(r, 500, 1000, 2000)
	t.Latency = pickMillis(r, 2, 20, 20, 50)
	t.Log.Partitions, t.Log.RF = pick(r, 1, 1, 2, 3), min(3, brokers)
	t.Log.MinISR = min(2, t.Log.RF)
	t.CacheBytes = pick[int64](r, 0, 0, 256<<10, 16<<10)
	t.Threads, t.LastTiered = pick(r, 0, 0, 1, 2), r.IntN(3) == 0
	return t
}

// feedTier has the first producer write to each partition a few times a second.
func (o *Options) feedTier(pace time.Duration) {
	p := &o.Producers[0]
	each := pace * 250 * time.Millisecond * time.Duration(max(p.Spread, 1))
	p.Interval = min(p.Interval, (each / time.Duration(o.lanes())).Truncate(time.Millisecond))
}

// lanes is the number of partitions that each producer writes to.
func (o *Options) lanes() (n int) {
	for i := range o.Topics {
		n += o.Topics[i].Partitions
	}
	return n
}

// bytesIn estimates what the producers write to one partition in a time.
func (o *Options) bytesIn(d time.Duration) (size int64) {
	const batchHeader, recordHeader = 61, 10
	for i := range o.Producers {
		p := &o.Producers[i]
		batch := batchHeader + (p.Records+1)*(p.Size+recordHeader)/2
		size += int64(batch*max(p.Spread, 1)) * int64(d) / int64(p.Interval)
	}
	return max(size/int64(o.lanes()), 1)
}

// drawTieredTopic gives a topic short segments and a short local retention. A compacted topic, and
// one in six of the others, becomes tiered only when it has records.
func (s *Schedule) drawTieredTopic(r *rand.Rand, t *TopicOptions, pace time.Duration) {
	o := &s.Options
	t.SegmentTime = pace * pickMillis(r, 400, 700, 1500)
	local := pace * pickMillis(r, 1, 300, 1000)
	total := span{o.For / 4, o.For / 2}.draw(r).Truncate(time.Millisecond)
	total = max(total, local)
	if r.IntN(3) > 0 {
		t.LocalRetention = local
	} else {
		t.LocalBytes = o.bytesIn(local)
	}
	t.Retention, t.RetentionBytes = 0, 0
	switch r.IntN(8) {
	case 0, 1:
		t.Retention = total
	case 2, 3, 4:
		t.RetentionBytes = o.bytesIn(total)
	case 5:
		t.Retention, t.RetentionBytes = total, o.bytesIn(total)
	}
	switch r.IntN(10) {
	case 0:
		t.CopyLag = t.LocalRetention
	case 1:
		t.CopyLagBytes = t.LocalBytes
	}
	if t.Tiered = !t.Compact && r.IntN(6) > 0; !t.Tiered {
		s.enableTieringLater(r, t)
	}
}

// enableTieringLater has the operator make a topic tiered. The cleaner of a compacted topic runs
// often, so that it leaves gaps before then.
func (s *Schedule) enableTieringLater(r *rand.Rand, t *TopicOptions) {
	o := &s.Options
	if t.Compact {
		o.Cluster.CleanerBackoff = min(o.Cluster.CleanerBackoff, 500*time.Millisecond)
		t.Retention, t.RetentionBytes = 0, 0
	}
	at := span{o.For / 5, o.For / 2}.draw(r)
	s.Faults = append(s.Faults, Fault{
		Label: EnableTiering.String() + "/" + t.Name, Kind: EnableTiering, At: at, For: o.For - at,
		Target: of(RoleLeader, firstPartition(t)),
	})
}

// drawTierLimits limits copies or remote reads in some seeds, to about the producers' rate. A small
// cache holds at least a second of it, so that consumers can read everything in the time to settle.
func (o *Options) drawTierLimits(r *rand.Rand) {
	rate := o.bytesIn(time.Second)*int64(o.lanes()) + 2000
	if o.Tier.CacheBytes > 0 {
		o.Tier.CacheBytes = max(o.Tier.CacheBytes, rate)
	}
	if r.IntN(8) == 0 {
		o.Tier.CopyQuota = rate
	}
	if r.IntN(8) == 0 {
		o.Tier.FetchQuota = 2 * rate
	}
}

// drawLateReaders adds a consumer that goes back to old records again and again. The members of a
// share group join late in most seeds.
func (o *Options) drawLateReaders(r *rand.Rand, pace time.Duration) {
	c := drawConsumer(r)
	c.Wait, c.Rewind = 500*time.Millisecond, pace*pickMillis(r, 500, 1000, 2000)
	c.Asks = pace * pickMillis(r, 100, 200, 500)
	c.Committed = o.HasTransactions() && r.IntN(4) > 0
	small := int(max(o.bytesIn(pace*200*time.Millisecond), 300))
	c.MaxBytes, c.TotalBytes = pick(r, 1<<20, small), pick(r, 0, small, 3*small)
	o.Consumers = append(o.Consumers, c)
	if o.HasShares() && r.IntN(4) > 0 {
		o.Shares.Late = span{o.For / 4, o.For * 3 / 4}.draw(r).Truncate(time.Millisecond)
	}
}

// drawTierAvailability adds tiered storage to an availability seed. The store fails for a long
// time in most of them, and producers and the consumer at the end of the log must not notice.
func (s *Schedule) drawTierAvailability(isQuiet bool) {
	o, r := &s.Options, virtual.Rand(s.Seed, "availability/tier")
	o.Tier = drawTierOptions(r, o.Cluster.Brokers, 2)
	o.Cluster.RetentionCheck = time.Second
	t := &o.Topics[0]
	t.Tiered, t.SegmentTime, t.LocalRetention = true, 2*time.Second, time.Second
	late := PlainConsumer()
	late.Wait, late.Rewind, late.Asks = 2*time.Second, 4*time.Second, 2*time.Second
	o.Consumers = append(o.Consumers, late)
	if r.IntN(4) == 0 || isQuiet { // the bounds of a quiet failure need it to be the only one
		return
	}
	f := drawStoreFault(r, drawPartition(r, o))
	f.Label = f.Kind.String() + "/long"
	f.At = span{3 * time.Second, 6 * time.Second}.draw(r)
	f.For = pick(r, o.For-f.At, (o.For-f.At)/2)
	s.Faults = append(s.Faults, f)
}
