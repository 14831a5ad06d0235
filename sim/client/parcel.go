package client

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// parcel is a Produce request with batches of several partitions, one of each, as Kafka's producer sends them. Each has an answer of its own.
type parcel struct {
	producer *Producer
	batches  []*Batch
}

// post has a batch sent together with all others of this instant that go to the same broker.
func (p *Producer) post(b *Batch) {
	if p.posted = append(p.posted, b); len(p.posted) == 1 {
		p.Loop.After(0, p.dispatch)
	}
}

func (p *Producer) dispatch() {
	posted := p.posted
	p.posted = nil
	for len(posted) > 0 {
		k := &parcel{producer: p}
		var left []*Batch // for other brokers, or behind another batch of their partition
		for _, b := range posted {
			if len(k.batches) == 0 || b.broker == k.batches[0].broker && k.of(b.Lane.Part.ID) == nil {
				k.batches = append(k.batches, b)
			} else {
				left = append(left, b)
			}
		}
		p.Send(k.batches[0].broker, k.request(), p.Timeout, k, p.o.Acks == 0)
		posted = left
	}
}

// of is the parcel's batch for a partition; nil if there is none.
func (k *parcel) of(id event.Partition) *Batch {
	i := slices.IndexFunc(k.batches, func(b *Batch) bool { return b.Lane.Part.ID == id })
	if i < 0 {
		return nil
	}
	return k.batches[i]
}

func (k *parcel) request() *kmsg.ProduceRequest {
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks, req.TimeoutMillis = int16(k.producer.o.Version), int16(k.producer.o.Acks), int32(k.producer.Timeout.Milliseconds())
	for _, b := range k.batches {
		t := b.Lane.Part.topic
		at := slices.IndexFunc(req.Topics, func(x kmsg.ProduceRequestTopic) bool { return x.Topic == t.name })
		if at < 0 {
			at = len(req.Topics)
			req.Topics = append(req.Topics, kmsg.ProduceRequestTopic{Topic: t.name, TopicID: t.id})
		}
		part := kmsg.NewProduceRequestTopicPartition()
		part.Partition, part.Records = b.Lane.Part.ID.Index, b.data
		req.Topics[at].Partitions = append(req.Topics[at].Partitions, part)
	}
	return req
}

// answered implements asker.
func (k *parcel) answered(resp kmsg.Response, err error) {
	if err != nil || resp == nil {
		for _, b := range k.batches {
			b.told(-1, err)
		}
		return
	}
	topics := resp.(*kmsg.ProduceResponse).Topics
	for i := range topics {
		t := k.producer.topicOf(topics[i].Topic, topics[i].TopicID)
		for j := range topics[i].Partitions {
			answer := &topics[i].Partitions[j]
			id := event.Partition{Topic: t.name, Index: answer.Partition}
			b := k.of(id)
			if b == nil {
				k.complain(id, "twice, or without a request")
				return
			}
			k.batches = slices.DeleteFunc(k.batches, func(x *Batch) bool { return x == b })
			b.appendTime = answer.LogAppendTime
			b.told(answer.BaseOffset, kerr.ErrorForCode(answer.ErrorCode))
		}
	}
	if len(k.batches) > 0 {
		k.complain(k.batches[0].Lane.Part.ID, "nothing")
	}
}

func (k *parcel) complain(id event.Partition, what string) {
	p := k.producer
	cause := "it received the response at " + check.Seconds(p.Loop.Now())
	p.all.checks.Compare(judge.Client).Fail("P3", cause,
		"%s received a result %s for %s, in a request with several partitions", p.Name, what, id)
}
