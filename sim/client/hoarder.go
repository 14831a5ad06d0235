package client

import (
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

const (
	hoarderNode = sweepNode - 2
	hoardTopic  = "hoard"
	// The bytes of a member's metadata. They fall with each rejection, so that the last members
	// fill the hoarder's room exactly.
	mostBallast, leastBallast = 256 << 10, 16
)

// hoarder is the client that creates state until a node rejects it. The other checkers require the
// other clients to work meanwhile. The hoarder itself repeats requests that have succeeded, and
// requires that no node rejects or forgets their state (I51).
type hoarder struct {
	*Client
	isActive bool
	serial   int
	ballast  int
	home     tenure // of the coordinator that the ballast is for
	kept     []*hoarded
}

// hoarded is a request that creates state.
type hoarded struct {
	to   event.Partition // its leader gets the request
	req  kmsg.Request
	read func(kmsg.Response) (code int16, offset int64)

	in     tenure // when it succeeded
	offset int64  // of a batch
}

// tenure is one process of a broker in one leader epoch. No state is lost within it.
type tenure struct {
	broker, epoch int32
	incarnation   int
}

// newHoarder returns nil for a run without one.
func newHoarder(a *Clients) *hoarder {
	if o := &a.schedule.Options; o.Cluster.Hoard == 0 || len(o.Groups) == 0 {
		return nil
	}
	return &hoarder{Client: a.NewPlain(cluster.Hoarder, hoarderNode)}
}

func (h *hoarder) start() {
	if h != nil {
		h.isActive = true
		h.Loop.After(0, h.next)
	}
}

func (h *hoarder) stop() {
	if h != nil {
		h.isActive = false
	}
}

func (h *hoarder) next() {
	if !h.isActive {
		return
	}
	pause := h.all.schedule.Options.Cluster.Hoard
	h.Loop.After(1+time.Duration(h.rand.Int64N(2*int64(pause))), h.next)
	img := h.all.cluster.NewestImage()
	if img == nil {
		return
	}
	h.serial++
	name := hoardTopic + "-" + strconv.Itoa(h.serial)
	switch step := h.rand.IntN(10); {
	case img.Topic(hoardTopic) == nil:
		h.createTopic(hoardTopic)
	case step < 4:
		h.join(name)
	case step == 4:
		h.commit(name)
	case step == 5:
		h.initTransactions(name)
	case step == 6:
		h.produce()
	case step == 7 && h.ballast <= leastBallast:
		h.createTopic(name)
	case len(h.kept) > 0:
		h.repeat(h.kept[h.rand.IntN(len(h.kept))])
	}
}

// tenureOf returns the zero value if a partition has no leader.
func (h *hoarder) tenureOf(id event.Partition) tenure {
	if img := h.all.cluster.NewestImage(); img != nil {
		if p := img.Partition(id); p != nil && p.Leader >= 0 {
			return tenure{p.Leader, p.LeaderEpoch, h.all.cluster.ByID(p.Leader).Incarnation}
		}
	}
	return tenure{}
}

func (h *hoarder) homeOf(topic, name string) event.Partition {
	id := event.Partition{Topic: topic}
	if t := h.all.cluster.NewestImage().Topic(topic); t != nil {
		id.Index = coordinator.PartitionFor(name, len(t.Partitions))
	}
	return id
}

// ask sends a request to a partition's leader, on a connection of its own. done runs only if that
// responds within the same tenure.
func (h *hoarder) ask(to event.Partition, req kmsg.Request, done func(kmsg.Response, tenure)) {
	in := h.tenureOf(to)
	if in == (tenure{}) {
		return
	}
	l := &Link{Client: h.Client, Broker: in.broker}
	h.SendOn(l, req, h.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		h.Loop.After(0, l.hangUp)
		if err == nil && h.tenureOf(to) == in {
			done(resp, in)
		}
	}), false)
}

func (h *hoarder) createTopic(name string) {
	o := &h.all.schedule.Options
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.TimeoutMillis = 7, int32(h.Timeout.Milliseconds())
	req.Topics = append(req.Topics, newTopicRequest(&schedule.TopicOptions{
		Name: name, Partitions: 1, RF: o.Offsets.RF, MinISR: o.Offsets.MinISR,
	}))
	h.ask(event.Partition{Topic: config.ConsumerOffsets}, req, func(kmsg.Response, tenure) {})
}

// join takes much room with few bytes in the logs: the member never syncs, so no record has it.
func (h *hoarder) join(group string) {
	to := h.homeOf(config.ConsumerOffsets, group)
	if now := h.tenureOf(to); now != h.home {
		h.home, h.ballast = now, mostBallast
	}
	size, session := h.ballast, int32(h.all.schedule.Options.Groups[0].Session.Milliseconds())
	req := kmsg.NewPtrJoinGroupRequest()
	req.Version, req.Group, req.ProtocolType = 3, group, hoardTopic
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = session, session
	req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "p", Metadata: make([]byte, size)}}
	h.ask(to, req, func(resp kmsg.Response, in tenure) {
		if resp.(*kmsg.JoinGroupResponse).ErrorCode == kerr.GroupMaxSizeReached.Code && in == h.home {
			h.ballast = min(h.ballast, max(size/4, leastBallast))
		}
	})
}

func (h *hoarder) commit(group string) {
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Version, req.Group, req.Generation = 8, group, -1
	req.Topics = []kmsg.OffsetCommitRequestTopic{{
		Topic: hoardTopic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{LeaderEpoch: -1}},
	}}
	h.create(h.homeOf(config.ConsumerOffsets, group), req, func(r kmsg.Response) (int16, int64) {
		return r.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode, 0
	})
}

func (h *hoarder) initTransactions(id string) {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.Version, req.TransactionalID, req.TransactionTimeoutMillis = 4, &id, 1000
	h.create(h.homeOf(config.TransactionState, id), req, func(r kmsg.Response) (int16, int64) {
		return r.(*kmsg.InitProducerIDResponse).ErrorCode, 0
	})
}

// produce writes one record with a new producer id.
func (h *hoarder) produce() {
	to, init := event.Partition{Topic: hoardTopic}, kmsg.NewPtrInitProducerIDRequest()
	init.Version = 4
	h.ask(to, init, func(resp kmsg.Response, in tenure) {
		id, now := resp.(*kmsg.InitProducerIDResponse).ProducerID, h.all.cluster.UnixMilli(in.broker)
		if id < 0 {
			return
		}
		b := record.NewBuilder(nil, record.BatchOptions{
			LeaderEpoch: -1, ProducerID: id, BaseTimestamp: now,
		})
		b.Append(now, nil, []byte("h"))
		req := ProduceOne(to, -1, h.Timeout, now, []string{""})
		req.Topics[0].Partitions[0].Records = b.Build()
		h.create(to, req, func(r kmsg.Response) (int16, int64) {
			p := &r.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
			return p.ErrorCode, p.BaseOffset
		})
	})
}

func (h *hoarder) create(
	to event.Partition, req kmsg.Request, read func(kmsg.Response) (int16, int64),
) {
	h.ask(to, req, func(resp kmsg.Response, in tenure) {
		if code, offset := read(resp); code == 0 {
			h.kept = append(h.kept, &hoarded{to, req, read, in, offset})
		}
	})
}

var rejections = []int16{kerr.ThrottlingQuotaExceeded.Code, kerr.InvalidCommitOffsetSize.Code}

func (h *hoarder) repeat(x *hoarded) {
	h.ask(x.to, x.req, func(resp kmsg.Response, in tenure) {
		if in != x.in || h.all.state == nil || h.all.schedule.ExpiresState() {
			return
		}
		check, name := h.all.checks.Compare(judge.I51), kmsg.NameForKey(x.req.Key())
		switch code, offset := x.read(resp); {
		case slices.Contains(rejections, code):
			check.Fail("P9", h.answeredBy(in.broker),
				"a repeated %s got %s, although its state exists and needs no more memory",
				name, kerr.TypedErrorForCode(code).Message)
		case code == 0 && offset != x.offset:
			check.Fail("P5", h.answeredBy(in.broker),
				"the hoarder's batch at offset %d of %s was appended again at %d", x.offset, x.to, offset)
		}
	})
}
