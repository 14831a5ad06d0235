package client

import (
	"time"

	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Quotas (KIP-219): a broker tells a client that has sent too much for how long it will not listen, and does not. The producers here do not wait by
// themselves, so it is the broker that keeps them within their limit.

// meter counts what a limited client has sent on a connection that was answered.
type meter struct {
	began    time.Duration // of the connection
	answered int64         // bytes
	burst    int64         // the most bytes that were under way at once
	ever     int64         // bytes sent to the broker by any connection
}

// underWay notes what a request adds to what has no answer.
func (m *meter) underWay(l *Link, size int) {
	sum := int64(size)
	for _, k := range l.waiting {
		sum += int64(len(k.buf))
	}
	m.burst = max(m.burst, sum)
	m.ever += int64(size)
}

// onProduced judges an answer to a Produce. What is sent in all is at most twice what the limit allows for the time and the windows before it, beside what
// was under way already: brokers measure in whole windows.
func (l *Link) onProduced(size int, resp *kmsg.ProduceResponse) {
	c, m := l.Client, &l.meter
	limit, now := int64(c.quota), time.Duration(c.all.world.Now())
	n := c.all.cluster.ByID(l.Broker)
	if n == nil || !n.Ready {
		m.began, m.answered = now, 0 // a broker that starts may not know of the limit yet
		return
	}
	m.answered += int64(size)
	x := c.all.checks.Compare(judge.Client)
	window := time.Duration(n.Config().QuotaWindows) * n.Config().QuotaWindow
	switch most := 2*limit*int64((now-m.began+window)/time.Millisecond)/1000 + 2*m.burst; {
	case limit > 0 && m.answered > most && !c.all.Admin.unlimited:
		x.Fail("P9", c.answeredBy(l.Broker),
			"%s has a quota of %d bytes a second, and broker %d accepted %d in %s",
			c.Name, limit, l.Broker, m.answered, now-m.began)
	case resp.ThrottleMillis > 0 && m.ever < limit || resp.ThrottleMillis > 0 && limit == 0:
		x.Fail("P9", c.answeredBy(l.Broker),
			"%s was throttled for %d ms, though it has sent %d bytes and may send %d a second",
			c.Name, resp.ThrottleMillis, m.ever, limit)
	}
}

// limitProducers sets the quotas of the producers and consumers that have one, or takes them back.
func (a *admin) limitProducers(on bool, done func()) {
	req := kmsg.NewPtrAlterClientQuotasRequest()
	limit := func(name, key string, quota int) {
		if quota == 0 {
			return
		}
		e := kmsg.NewAlterClientQuotasRequestEntry()
		e.Entity = append(e.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: "client-id", Name: &name})
		e.Ops = append(e.Ops, kmsg.AlterClientQuotasRequestEntryOp{Key: key, Value: float64(quota), Remove: !on})
		req.Entries = append(req.Entries, e)
	}
	for _, p := range a.all.Producers {
		limit(p.Name, "producer_byte_rate", p.o.Quota)
	}
	for _, c := range a.all.Consumers {
		limit(c.Name, "consumer_byte_rate", c.o.Quota)
	}
	if len(req.Entries) == 0 {
		done()
		return
	}
	a.Send(a.AnyBroker(), req, a.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		if err != nil || resp.(*kmsg.AlterClientQuotasResponse).Entries[0].ErrorCode != 0 {
			a.Loop.After(RetryBackoff, func() { a.limitProducers(on, done) })
			return
		}
		done()
	}), false)
}
