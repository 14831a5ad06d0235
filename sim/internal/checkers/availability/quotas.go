package availability

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/checkers/liveness"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// rates is the state of A10 and A11, which compare the bytes moved under a limit with the limit.
type rates struct {
	uses    []client.QuotaUse // scratch
	clients map[quotaOf]*quotaMeters
	copy    throttledCopy
	// lastOther is when a replica last appended a batch, but for the throttled copy.
	lastOther scheduler.Instant
}

type quotaOf struct {
	client string
	broker int32
}

// quotaMeters measure a client at a broker: since the cluster became calm, and since the client
// last had no backlog.
type quotaMeters struct {
	calm, backlog meter
	seen          scheduler.Instant
	connected     time.Duration
}

// meter is how many bytes a client had moved at an instant.
type meter struct {
	since scheduler.Instant
	bytes int64
}

func (m meter) until(end meter) (bytes int64, elapsed time.Duration) {
	return end.bytes - m.bytes, end.since.Sub(m.since).Round(time.Millisecond)
}

// checkQuotas (A10) runs at each look at a calm cluster.
func (a *Checker) checkQuotas(img *metadata.Image) {
	// The heal lifts the quotas.
	if !a.Schedule.Options.HasQuotas() || a.Chaos.Healing || !a.isCalm(judge.A10, a.now) {
		return
	}
	r := &a.rates
	r.uses = r.uses[:0]
	for _, id := range schedule.BrokerIDs(&a.Schedule.Options.Cluster) {
		r.uses = a.Clients.QuotaUses(r.uses, id)
	}
	for i := range r.uses {
		if u := &r.uses[i]; u.Bytes > 0 && a.stretch.isHealthy(u.Broker) && isInForce(img, u) &&
			!a.stretch.excusesClient(judge.A10, u.Client) {
			a.checkQuota(u, r.metersOf(u))
		}
	}
}

// isInForce reports whether a client still has the quota that the schedule gave it.
func isInForce(img *metadata.Image, u *client.QuotaUse) bool {
	q := img.ClientQuota([]metadata.EntityPart{{Type: "client-id", Name: &u.Client}})
	return q != nil && slices.ContainsFunc(q.Values, func(v metadata.QuotaValue) bool {
		return int64(v.Value) == u.Limit
	})
}

func (r *rates) metersOf(u *client.QuotaUse) *quotaMeters {
	key := quotaOf{u.Client, u.Broker}
	if r.clients == nil {
		r.clients = map[quotaOf]*quotaMeters{}
	}
	if r.clients[key] == nil {
		r.clients[key] = &quotaMeters{seen: -1}
	}
	return r.clients[key]
}

func (a *Checker) checkQuota(u *client.QuotaUse, m *quotaMeters) {
	here := meter{a.now, u.Bytes}
	if m.seen != a.last || m.connected != u.Connected {
		m.calm, m.backlog, m.connected = here, here, u.Connected
	}
	if m.seen = a.now; !a.couldExceed(u) {
		m.backlog = here
	}
	check := a.Ledger.Compare(judge.A10)
	window := a.bounds.clientWindow()
	moved, elapsed := m.calm.until(here)
	if _, most := a.bounds.rate(u.Limit, u.Burst, window, elapsed); moved > most {
		a.fail(check, "broker %d let %s move %d bytes in %s, with a quota of %d bytes a "+
			"second", u.Broker, u.Client, moved, elapsed, u.Limit)
	}
	moved, elapsed = m.backlog.until(here)
	if least, _ := a.bounds.rate(u.Limit, u.Burst, window, elapsed); moved < least {
		a.fail(check, "broker %d starved %s: it moved only %d bytes in %s, with a quota "+
			"of %d bytes a second", u.Broker, u.Client, moved, elapsed, u.Limit)
	}
}

// couldExceed reports whether only the quota holds a client back: one request at a time would
// move more, and no fault or other partition delays its requests.
func (a *Checker) couldExceed(u *client.QuotaUse) bool {
	o := &a.Schedule.Options
	if len(a.Chaos.Active) > 0 || o.HasTransactions() || u.Backlog > u.Limit {
		return false
	}
	var slowest time.Duration
	for i := range o.Topics {
		slowest = max(slowest, liveness.Promptness(o, o.Topics[i].Name))
	}
	return u.Backlog*1000 > u.Limit*slowest.Milliseconds()
}

// throttledCopy measures what a new replica copies under a replication throttle.
type throttledCopy struct {
	partition      event.Partition
	follower       int32
	since          scheduler.Instant // of the first batch; 0: none has come
	bytes, largest int64
}

// throttle returns a run's throttled reassignment while it lasts, if it is the only fault so far.
func (a *Checker) throttle() *fault.Strike {
	active := a.Chaos.Active
	if len(active) != 1 || active[0].Ended || active[0].Fault.Kind != schedule.ThrottledReassign {
		return nil
	}
	return active[0]
}

// onAppended counts the batches that the new replica appends before it joins the ISR.
func (r *rates) onAppended(a *Checker, node int32, e *event.Event) {
	k := a.throttle()
	if k == nil || e.Partition == event.MetadataPartition {
		return
	}
	p, c := a.Cluster.Image(node).Partition(e.Partition), &r.copy
	if e.Partition != schedule.ParsePlace(k.Fault.Target).Partition ||
		p == nil || !slices.Contains(p.Adding, node) || slices.Contains(p.ISR, node) {
		r.lastOther = a.World.Now()
		return
	}
	if c.since == 0 {
		*c = throttledCopy{partition: e.Partition, follower: node, since: a.World.Now()}
	}
	c.bytes, c.largest = c.bytes+int64(len(e.Batch)), max(c.largest, int64(len(e.Batch)))
}

// checkThrottle (A11) compares the new replica's progress with the throttle. What in-sync
// followers fetch uses up the throttle too, so starvation counts only while producers are idle.
func (a *Checker) checkThrottle() {
	k, c := a.throttle(), &a.rates.copy
	if k == nil || c.since == 0 || !a.isThrottled(k) {
		return
	}
	limit, elapsed := k.Fault.Size/schedule.WaysToReassign, a.now.Sub(c.since)
	burst := max(int64(a.bounds.node.ReplicaFetchMaxBytes), c.largest)
	window := a.bounds.window("replication.quota.window.")
	least, most := a.bounds.rate(limit, burst, window, elapsed)
	if c.bytes <= burst && least <= 0 { // no throttle holds back the first fetch
		return
	}
	// A throttled follower waits for replica.fetch.backoff.ms, and its quota's samples expire then.
	sleepsLong := 2*a.bounds.node.ReplicaFetchBackoff > window
	check := a.Ledger.Compare(judge.A11)
	switch {
	case c.bytes > most:
		a.fail(check, "broker %d copied %d bytes of %s in %s, with a throttle of %d "+
			"bytes a second",
			c.follower, c.bytes, c.partition, elapsed.Round(time.Millisecond), limit)
	case c.bytes < least && !sleepsLong && a.isCopyingAlone(k):
		a.fail(check, "broker %d is starved: it copied only %d bytes of %s in %s, with a "+
			"throttle of %d bytes a second", c.follower, c.bytes, c.partition,
			elapsed.Round(time.Millisecond), limit)
	}
}

// isThrottled reports whether the brokers still have the throttle of the fault.
func (a *Checker) isThrottled(k *fault.Strike) bool {
	img, limit := a.Cluster.NewestImage(), strconv.FormatInt(k.Fault.Size/schedule.WaysToReassign, 10)
	if img == nil {
		return false
	}
	configs := img.Config(metadata.ResourceBroker, "")
	return slices.ContainsFunc(configs, func(c metadata.ConfigEntry) bool {
		return strings.HasSuffix(c.Key, ".replication.throttled.rate") && c.Value == limit
	})
}

// isCopyingAlone reports whether the new replica still lags, and nothing else has been replicated
// or delayed since the throttle began.
func (a *Checker) isCopyingAlone(k *fault.Strike) bool {
	c := &a.rates.copy
	p := a.Cluster.NewestImage().Partition(c.partition)
	return !a.stretch.delays.hasFired && a.rates.lastOther < k.Began &&
		slices.Contains(p.Adding, c.follower) && !slices.Contains(p.ISR, c.follower)
}
