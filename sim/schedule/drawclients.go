package schedule

import (
	"slices"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/scheduler/virtual"
)

// drawManners has some of the clients do what not all of them do. Each draws from a stream of its own, so the rest of the seed stays as it is.
func (o *Options) drawManners(seed uint64) {
	lanes := 0
	for i := range o.Topics {
		lanes += o.Topics[i].Partitions
	}
	for i := range o.Producers {
		p := &o.Producers[i]
		if r := virtual.Rand(seed, "options/spread/"+strconv.Itoa(i)); lanes > 1 && r.IntN(4) == 0 {
			p.Spread = min(pick(r, 2, 3, 4), lanes)
			p.Interval *= time.Duration(p.Spread) // as many batches as without
		}
	}
	for i := range o.Producers {
		p := &o.Producers[i]
		if r := virtual.Rand(seed, "options/quota/"+strconv.Itoa(i)); p.Acks != 0 && o.For >= 15*time.Second && r.IntN(12) == 0 {
			p.Interval, p.Records, p.Size = 25*time.Millisecond, 1, 100
			p.Quota = pick(r, 1000, 2000, 3000) // of some 10,000
		}
	}
	for i := range o.Consumers {
		if r := virtual.Rand(seed, "options/asks/"+strconv.Itoa(i)); r.IntN(3) == 0 {
			o.Consumers[i].Asks = pickMillis(r, 100, 500, 500, 2000, 2000)
		}
	}
	for i := range o.Groups {
		g := &o.Groups[i]
		g.Besides = g.Copies() && virtual.Rand(seed, "options/besides/"+strconv.Itoa(i)).IntN(3) == 0
	}
	o.drawDeaths(seed)
	o.Encore = len(o.Groups) == 0 && virtual.Rand(seed, "options/encore").IntN(2) == 0
	if virtual.Rand(seed, "options/long").IntN(150) == 0 {
		o.lengthen()
	}
}

// drawDeaths has members of every other group die permanently.
func (o *Options) drawDeaths(seed uint64) {
	for i := range o.Groups {
		g := &o.Groups[i]
		// When the last member that speaks the consumer protocol dies, the group becomes a classic
		// one and shares its partitions anew. If the coordinator dies before that is over, its
		// successor knows of no rebalance, and static members keep what they had: a partition stays
		// without an owner until a member joins. Kafka's records have no room for more.
		forgets := g.Static && g.Protocol == BothProtocols
		if r := virtual.Rand(seed, "options/deaths/"+strconv.Itoa(i)); g.Members > 1 && !g.Copies() && !forgets && r.IntN(2) == 0 {
			g.Deaths = 1 + r.IntN(g.Members-1)
		}
	}
}

// lengthen makes the run so long that what happens every five minutes happens, and thins what happens all the time: it costs about as much as three others.
func (o *Options) lengthen() {
	o.For = 330 * time.Second
	o.Thin(2 * time.Second)
	d, c := DefaultCluster(), &o.Cluster
	c.Session, c.Heartbeat, c.FetchWait, c.AutoRebalance, c.RetentionCheck = d.Session, d.Heartbeat, d.FetchWait, d.AutoRebalance, 0
	for i := range o.Consumers {
		x := &o.Consumers[i]
		if x.Wait = 5 * time.Second; x.Asks > 0 {
			x.Asks = x.Wait
		}
	}
	for i := range o.Txns {
		x := &o.Txns[i]
		x.Interval, x.Churn = max(x.Interval, 5*time.Second), max(x.Churn, 10*time.Second)
	}
	for i := range o.Groups {
		g := &o.Groups[i]
		g.Session, g.Commit, g.Churn = max(g.Session, 3*time.Second), max(g.Commit, 2*time.Second), max(g.Churn, 30*time.Second)
	}
}

// QuotaWindows is quota.window.num of brokers whose clients have quotas: fewer than Kafka's 11, so that a limit is felt within seconds.
const QuotaWindows = 3

// HasQuotas reports whether any client has one.
func (o *Options) HasQuotas() bool {
	return slices.ContainsFunc(o.Producers, func(p ProducerOptions) bool { return p.Quota > 0 }) ||
		slices.ContainsFunc(o.Consumers, func(c ConsumerOptions) bool { return c.Quota > 0 })
}
