package client

import (
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// QuotaUse is how much of its quota at one broker a client has used.
type QuotaUse struct {
	Client string
	Broker int32
	Limit  int64 // bytes per second
	Bytes  int64 // since Connected
	// Connected is when a producer's connection began. A broker throttles by muting a connection,
	// so a new one is read at once. It is 0 for a consumer, whose throttled fetches get no records.
	Connected time.Duration
	Burst     int64 // the most bytes that the client moves before the broker can throttle it
	// Backlog is a lower bound of the bytes in the client's next request or response, if the
	// client has enough waiting for the next second. Otherwise it is 0.
	Backlog int64
}

// QuotaUses appends the use of each producer's and consumer's quota at a broker, in a fixed order.
func (a *Clients) QuotaUses(uses []QuotaUse, broker int32) []QuotaUse {
	for _, p := range a.Producers {
		if p.quota > 0 {
			uses = append(uses, p.quotaUse(broker))
		}
	}
	for _, c := range a.Consumers {
		if c.o.Quota > 0 {
			uses = append(uses, c.quotaUse(broker))
		}
	}
	return uses
}

func (p *Producer) quotaUse(broker int32) QuotaUse {
	u := QuotaUse{Client: p.Name, Broker: broker, Limit: int64(p.quota)}
	if int(broker) >= len(p.links) || p.links[broker] == nil {
		return u
	}
	m := &p.links[broker].meter
	u.Bytes, u.Burst, u.Connected = m.answered, m.burst, m.began
	for _, l := range p.Lanes {
		if l.Part.Leader == broker && len(l.Batches) > maxBacklog/2 {
			u.Backlog = int64(len(l.Batches[0].data))
		}
	}
	return u
}

func (c *consumer) quotaUse(broker int32) QuotaUse {
	u := QuotaUse{Client: c.Name, Broker: broker, Limit: int64(c.o.Quota)}
	if int(broker) >= len(c.fetchers) || c.fetchers[broker] == nil {
		return u
	}
	f := c.fetchers[broker]
	u.Bytes, u.Burst = f.received.total, f.received.largest
	for _, p := range c.Positions {
		log := c.all.cluster.Replica(broker, p.part.ID)
		if p.part.Leader == broker && log != nil && log.LastStableOffset()-p.Offset > maxBacklog/4 {
			u.Backlog = f.received.last
		}
	}
	return u
}

// receivedBytes counts the record bytes of a fetcher's responses, as a consumer quota does.
type receivedBytes struct {
	total, largest int64
	last           int64 // of the last response that had records
}

func (r *receivedBytes) count(resp *kmsg.FetchResponse) {
	size := int64(0)
	for i := range resp.Topics {
		for j := range resp.Topics[i].Partitions {
			size += int64(len(resp.Topics[i].Partitions[j].RecordBatches))
		}
	}
	if size > 0 {
		r.total, r.largest, r.last = r.total+size, max(r.largest, size), size
	}
}

// IsSending reports whether the producer has sent the lane's oldest batch at least once.
func (l *Lane) IsSending() bool { return len(l.Batches) > 0 && l.Batches[0].attempts > 0 }

// ThrottleOneSide reduces a request of ThrottleRequest to the keys of the leader or the follower.
// An empty side keeps both.
func ThrottleOneSide(req kmsg.Request, side string) {
	resources := req.(*kmsg.IncrementalAlterConfigsRequest).Resources
	for i := range resources {
		kept := resources[i].Configs[:0]
		for _, c := range resources[i].Configs {
			if strings.HasPrefix(c.Name, side) {
				kept = append(kept, c)
			}
		}
		resources[i].Configs = kept
	}
}
