package sharestate

import (
	"errors"
	"time"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/internal/groupfence"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Client asks the share coordinator, on whichever broker it is. What may succeed yet it tries again
// for a while.
type Client struct {
	Env    *env.Env
	NodeID int32
	Topic  string
	Image  func() *metadata.Image
	// Create has the coordinator's topic created.
	Create func()
	// Send sends a request to a broker, this one perhaps, and gives its answer in a later turn.
	Send func(broker int32, req kmsg.Request, done func(kmsg.Response, error))
}

const (
	firstBackoff = 20 * time.Millisecond
	lastBackoff  = time.Second
	attempts     = 15
)

// ask sends a request until it is answered with something else than that somebody else is to be asked,
// or later. done gets the error of the answer.
func (c *Client) ask(k Key, make func() kmsg.Request, read func(kmsg.Response) int16, done func(error)) {
	c.try(&call{key: k, make: make, read: read, done: done}, 1, firstBackoff)
}

// askForGroup is ask for a group's coordinator. The request is valid only in that coordinator's term.
func (c *Client) askForGroup(
	k Key, make func(groupfence.Term) kmsg.Request, read func(kmsg.Response) int16, done func(error),
) {
	term := groupfence.TermOf(c.Image(), k.Group)
	isStale := func() bool {
		return term.Leader != c.NodeID || groupfence.TermOf(c.Image(), k.Group) != term
	}
	c.try(&call{k, func() kmsg.Request { return make(term) }, read, done, isStale}, 1, firstBackoff)
}

// call is a request and its retries.
type call struct {
	key     Key
	make    func() kmsg.Request
	read    func(kmsg.Response) int16
	done    func(error)
	isStale func() bool // may be nil
}

func (c *Client) try(x *call, attempt int, backoff time.Duration) {
	k, make, read, done := x.key, x.make, x.read, x.done
	if x.isStale != nil && x.isStale() {
		done(kerr.NotCoordinator)
		return
	}
	judge := func(err error) {
		if err == nil || attempt == attempts || !c.mayRetry(k, err) {
			done(err)
			return
		}
		c.Env.Loop.AfterFunc(backoff, func() {
			c.try(x, attempt+1, min(2*backoff, lastBackoff))
		})
	}
	leader := c.leader(k)
	if leader < 0 {
		judge(kerr.CoordinatorNotAvailable)
		return
	}
	c.Send(leader, make(), func(resp kmsg.Response, err error) {
		if err == nil {
			err = kerr.ErrorForCode(read(resp))
		}
		judge(err)
	})
}

// mayRetry reports whether an error is over soon. One that is none of Kafka's is a connection's. A topic
// that is known here will soon be known to the coordinator, too.
func (c *Client) mayRetry(k Key, err error) bool {
	var known *kerr.Error
	if !errors.As(err, &known) {
		return true
	}
	switch known {
	case kerr.NotCoordinator, kerr.CoordinatorNotAvailable, kerr.CoordinatorLoadInProgress,
		kerr.BrokerNotAvailable:
		return true
	case kerr.UnknownTopicOrPartition:
		t := c.Image().TopicByID(k.Topic)
		return t != nil && int(k.Partition) < len(t.Partitions)
	}
	return false
}

// leader is the broker that has a key; -1 if there is none.
func (c *Client) leader(k Key) int32 {
	if c.Image().Topic(c.Topic) == nil {
		c.Create()
	}
	p := coordinator.PartitionOf(c.Image(), c.Topic, k.String())
	if p == nil {
		return -1
	}
	return p.Leader
}

// Prepare begins the state of a key; see Coordinator.Initialize.
func (c *Client) Prepare(k Key, stateEpoch int32, start int64, done func(error)) {
	c.askForGroup(k, func(term groupfence.Term) kmsg.Request {
		req := kmsg.NewPtrInitializeShareGroupStateRequest()
		term.Mark(&req.UnknownTags)
		t, p := kmsg.NewInitializeShareGroupStateRequestTopic(), kmsg.NewInitializeShareGroupStateRequestTopicPartition()
		p.Partition, p.StateEpoch, p.StartOffset = k.Partition, stateEpoch, start
		t.TopicID, t.Partitions = k.Topic, append(t.Partitions, p)
		req.GroupID, req.Topics = k.Group, append(req.Topics, t)
		return req
	}, func(resp kmsg.Response) int16 {
		r := resp.(*kmsg.InitializeShareGroupStateResponse)
		if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
			return kerr.UnknownServerError.Code
		}
		return r.Topics[0].Partitions[0].ErrorCode
	}, done)
}

// Read implements share.Persister.
func (c *Client) Read(k Key, leaderEpoch int32, done func(*State, error)) {
	s := &State{}
	c.ask(k, func() kmsg.Request {
		req := kmsg.NewPtrReadShareGroupStateRequest()
		t, p := kmsg.NewReadShareGroupStateRequestTopic(), kmsg.NewReadShareGroupStateRequestTopicPartition()
		p.Partition, p.LeaderEpoch = k.Partition, leaderEpoch
		t.TopicID, t.Partitions = k.Topic, append(t.Partitions, p)
		req.GroupID, req.Topics = k.Group, append(req.Topics, t)
		return req
	}, func(resp kmsg.Response) int16 {
		r := resp.(*kmsg.ReadShareGroupStateResponse)
		if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
			return kerr.UnknownServerError.Code
		}
		p := &r.Topics[0].Partitions[0]
		s.StateEpoch, s.Start, s.LeaderEpoch = p.StateEpoch, p.StartOffset, leaderEpoch
		for _, b := range p.StateBatches {
			s.Batches = append(s.Batches, Batch{b.FirstOffset, b.LastOffset, Delivery(b.DeliveryState), b.DeliveryCount})
		}
		return p.ErrorCode
	}, func(err error) { done(s, err) })
}

// Write implements share.Persister.
func (c *Client) Write(k Key, w *Write, done func(error)) {
	c.ask(k, func() kmsg.Request {
		req := kmsg.NewPtrWriteShareGroupStateRequest()
		t, p := kmsg.NewWriteShareGroupStateRequestTopic(), kmsg.NewWriteShareGroupStateRequestTopicPartition()
		p.Partition, p.StateEpoch, p.LeaderEpoch = k.Partition, w.StateEpoch, w.LeaderEpoch
		p.StartOffset, p.DeliveryCompleteCount = w.Start, w.Complete
		for _, b := range w.Batches {
			x := kmsg.NewWriteShareGroupStateRequestTopicPartitionStateBatch()
			x.FirstOffset, x.LastOffset, x.DeliveryState, x.DeliveryCount = b.First, b.Last, int8(b.Delivery), b.Count
			p.StateBatches = append(p.StateBatches, x)
		}
		t.TopicID, t.Partitions = k.Topic, append(t.Partitions, p)
		req.GroupID, req.Topics = k.Group, append(req.Topics, t)
		return req
	}, func(resp kmsg.Response) int16 {
		r := resp.(*kmsg.WriteShareGroupStateResponse)
		if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
			return kerr.UnknownServerError.Code
		}
		return r.Topics[0].Partitions[0].ErrorCode
	}, done)
}

// Forget deletes the state of a key; see Coordinator.Delete.
func (c *Client) Forget(k Key, done func(error)) {
	c.askForGroup(k, func(term groupfence.Term) kmsg.Request {
		req := kmsg.NewPtrDeleteShareGroupStateRequest()
		term.Mark(&req.UnknownTags)
		t, p := kmsg.NewDeleteShareGroupStateRequestTopic(), kmsg.NewDeleteShareGroupStateRequestTopicPartition()
		p.Partition = k.Partition
		t.TopicID, t.Partitions = k.Topic, append(t.Partitions, p)
		req.GroupID, req.Topics = k.Group, append(req.Topics, t)
		return req
	}, func(resp kmsg.Response) int16 {
		r := resp.(*kmsg.DeleteShareGroupStateResponse)
		if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
			return kerr.UnknownServerError.Code
		}
		return r.Topics[0].Partitions[0].ErrorCode
	}, done)
}

// Summary tells how far a group has come with a key; Start is -1 if it has no state.
func (c *Client) Summary(k Key, done func(*State, error)) {
	s := &State{}
	c.ask(k, func() kmsg.Request {
		req := kmsg.NewPtrReadShareGroupStateSummaryRequest()
		t := kmsg.NewReadShareGroupStateSummaryRequestTopic()
		p := kmsg.NewReadShareGroupStateSummaryRequestTopicPartition()
		p.Partition = k.Partition
		t.TopicID, t.Partitions = k.Topic, append(t.Partitions, p)
		req.GroupID, req.Topics = k.Group, append(req.Topics, t)
		return req
	}, func(resp kmsg.Response) int16 {
		r := resp.(*kmsg.ReadShareGroupStateSummaryResponse)
		if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
			return kerr.UnknownServerError.Code
		}
		p := &r.Topics[0].Partitions[0]
		s.StateEpoch, s.LeaderEpoch, s.Start, s.Complete = p.StateEpoch, p.LeaderEpoch, p.StartOffset, p.DeliveryCompleteCount
		return p.ErrorCode
	}, func(err error) { done(s, err) })
}
