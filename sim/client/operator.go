package client

import (
	"cmp"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Operator is the client through which operators' faults are done: over the wire, by whatever broker answers.
type Operator struct{ *Client }

const OperatorNode = AdminNode - 1

func NewOperator(a *Clients) *Operator { return &Operator{newClient(a, "operator", OperatorNode)} }

// verdict is what an operator makes of an answer.
type verdict int

const (
	granted verdict = iota
	refused         // it was answered, and asking again is of no use
	unsure
)

// Wish is what the operator asks for until it is granted or refused.
type Wish struct {
	Req  kmsg.Request
	Over func() bool               // nobody wants it any more; nil: for ever wanted
	Code func(kmsg.Response) int16 // what was answered
	Done func(granted bool)        // once; may be nil
	To   func() int32              // whom to ask; nil: any broker
}

// Ask asks, and asks again after a while when nothing was heard or something stood in the way.
func (o *Operator) Ask(w Wish) {
	if w.Over != nil && w.Over() {
		w.end(false)
		return
	}
	to := o.AnyBroker()
	if w.To != nil {
		to = w.To()
	}
	o.Send(to, w.Req, o.Timeout, persistent{func(resp kmsg.Response, err error) {
		v, why := w.judge(resp, err)
		if why != nil {
			o.all.Note(OperatorNode, "not-granted", why.Error())
		}
		switch v {
		case unsure:
			o.Loop.After(RetryBackoff, func() { o.Ask(w) })
		default:
			w.end(v == granted)
		}
	}}, false)
}

func (w *Wish) judge(resp kmsg.Response, err error) (verdict, error) {
	if err == nil {
		err = kerr.ErrorForCode(w.Code(resp))
	}
	switch {
	case err == nil:
		return granted, nil
	case isSilence(err) || kerr.IsRetriable(err) || err == kerr.UnknownServerError:
		return unsure, err
	}
	return refused, err
}

func (w *Wish) end(ok bool) {
	if w.Done != nil {
		w.Done(ok)
	}
}

// The requests, and how their answers say that they were not granted.

func ReassignRequest(p event.Partition, replicas []int32) (kmsg.Request, func(kmsg.Response) int16) {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	t := kmsg.NewAlterPartitionAssignmentsRequestTopic()
	t.Topic = p.Topic
	tp := kmsg.NewAlterPartitionAssignmentsRequestTopicPartition()
	tp.Partition, tp.Replicas = p.Index, replicas
	t.Partitions = append(t.Partitions, tp)
	req.Topics = append(req.Topics, t)
	return req, func(resp kmsg.Response) int16 {
		r := resp.(*kmsg.AlterPartitionAssignmentsResponse)
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				return cmp.Or(r.ErrorCode, r.Topics[i].Partitions[j].ErrorCode)
			}
		}
		return r.ErrorCode
	}
}

func ElectRequest(p event.Partition, unclean bool) (kmsg.Request, func(kmsg.Response) int16) {
	req := kmsg.NewPtrElectLeadersRequest()
	req.Version = 2
	if unclean {
		req.ElectionType = 1
	}
	t := kmsg.NewElectLeadersRequestTopic()
	t.Topic, t.Partitions = p.Topic, []int32{p.Index}
	req.Topics = append(req.Topics, t)
	return req, func(resp kmsg.Response) int16 {
		r := resp.(*kmsg.ElectLeadersResponse)
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				return cmp.Or(r.ErrorCode, r.Topics[i].Partitions[j].ErrorCode)
			}
		}
		return r.ErrorCode
	}
}

// ConfigRequest sets a topic's key, or takes its value back if it is empty.
func ConfigRequest(topic, key, value string) (kmsg.Request, func(kmsg.Response) int16) {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Version = 1
	r := kmsg.NewIncrementalAlterConfigsRequestResource()
	r.ResourceType, r.ResourceName = kmsg.ConfigResourceTypeTopic, topic
	c := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	c.Name, c.Op = key, kmsg.IncrementalAlterConfigOpDelete
	if value != "" {
		c.Op, c.Value = kmsg.IncrementalAlterConfigOpSet, &value
	}
	r.Configs = append(r.Configs, c)
	req.Resources = append(req.Resources, r)
	return req, func(resp kmsg.Response) int16 {
		return resp.(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode
	}
}

func PartitionsRequest(topic string, count int, d time.Duration) (kmsg.Request, func(kmsg.Response) int16) {
	req := kmsg.NewPtrCreatePartitionsRequest()
	req.Version, req.TimeoutMillis = 3, int32(d.Milliseconds())
	t := kmsg.NewCreatePartitionsRequestTopic()
	t.Topic, t.Count = topic, int32(count)
	req.Topics = append(req.Topics, t)
	return req, func(resp kmsg.Response) int16 { return resp.(*kmsg.CreatePartitionsResponse).Topics[0].ErrorCode }
}

func CreateRequest(o *schedule.TopicOptions, d time.Duration) (kmsg.Request, func(kmsg.Response) int16) {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.TimeoutMillis = 7, int32(d.Milliseconds())
	req.Topics = append(req.Topics, newTopicRequest(o))
	return req, func(resp kmsg.Response) int16 { return resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode }
}

func DeleteRequest(topic string, d time.Duration) (kmsg.Request, func(kmsg.Response) int16) {
	req := kmsg.NewPtrDeleteTopicsRequest()
	req.Version, req.TimeoutMillis = 6, int32(d.Milliseconds())
	t := kmsg.NewDeleteTopicsRequestTopic()
	t.Topic = &topic
	req.Topics = append(req.Topics, t)
	return req, func(resp kmsg.Response) int16 { return resp.(*kmsg.DeleteTopicsResponse).Topics[0].ErrorCode }
}

// The ways of UpdateFeatures to a level.
const (
	Upgrade         = 1
	UnsafeDowngrade = 3
)

// ELRRequest finalizes a level of eligible.leader.replicas.version.
func ELRRequest(level int16, way int8) (kmsg.Request, func(kmsg.Response) int16) {
	return FeatureRequest(controller.FeatureELR, level, way)
}

// FeatureRequest finalizes a level of a feature.
func FeatureRequest(name string, level int16, way int8) (kmsg.Request, func(kmsg.Response) int16) {
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.Version = 1
	f := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
	f.Feature, f.MaxVersionLevel, f.UpgradeType = name, level, way
	req.FeatureUpdates = append(req.FeatureUpdates, f)
	return req, func(resp kmsg.Response) int16 {
		r := resp.(*kmsg.UpdateFeaturesResponse)
		for i := range r.Results {
			return cmp.Or(r.ErrorCode, r.Results[i].ErrorCode)
		}
		return r.ErrorCode
	}
}

func UnregisterRequest(id int32) (kmsg.Request, func(kmsg.Response) int16) {
	req := kmsg.NewPtrUnregisterBrokerRequest()
	req.BrokerID = id
	return req, func(resp kmsg.Response) int16 { return resp.(*kmsg.UnregisterBrokerResponse).ErrorCode }
}

// setting is a topic's setting that an operator changes without taking from what the topic promises.
type setting struct {
	Key           string
	Value, Normal func(t *schedule.TopicOptions) int64 // normal 0: not set
}

var Settings = []setting{
	{"min.insync.replicas", func(t *schedule.TopicOptions) int64 { return int64(t.RF) }, func(t *schedule.TopicOptions) int64 { return int64(t.MinISR) }},
	{"flush.messages", func(*schedule.TopicOptions) int64 { return 1 }, func(t *schedule.TopicOptions) int64 { return t.FlushMessages }},
	{"segment.bytes", func(t *schedule.TopicOptions) int64 { return 3 * max(t.SegmentBytes, 4<<10) }, func(t *schedule.TopicOptions) int64 { return t.SegmentBytes }},
	{"retention.bytes", func(*schedule.TopicOptions) int64 { return 8 << 10 }, func(t *schedule.TopicOptions) int64 { return t.RetentionBytes }},
	{"retention.ms", func(*schedule.TopicOptions) int64 { return 3000 }, func(t *schedule.TopicOptions) int64 { return t.Retention.Milliseconds() }},
}

// Text is a setting's value as it is sent; empty: not set.
func (s *setting) Text(v int64) string {
	if v == 0 {
		return ""
	}
	return strconv.FormatInt(v, 10)
}

func MoveLogDirRequest(p event.Partition, dir string) (kmsg.Request, func(kmsg.Response) int16) {
	req := kmsg.NewPtrAlterReplicaLogDirsRequest()
	req.Version = 2
	d := kmsg.NewAlterReplicaLogDirsRequestDir()
	d.Dir = dir
	d.Topics = append(d.Topics, kmsg.AlterReplicaLogDirsRequestDirTopic{Topic: p.Topic, Partitions: []int32{p.Index}})
	req.Dirs = append(req.Dirs, d)
	return req, func(resp kmsg.Response) int16 {
		return resp.(*kmsg.AlterReplicaLogDirsResponse).Topics[0].Partitions[0].ErrorCode
	}
}

// AskOnce sends a request on a new connection: the other end of an old one may be a process that is gone. A broker may close a
// connection that it takes for idle when the request is on its way: then it is sent again.
func (o *Operator) AskOnce(broker int32, req kmsg.Request, done AskerFunc) {
	o.HangUp(broker)
	o.Send(broker, req, FirstTimeout, AskerFunc(func(resp kmsg.Response, err error) {
		if err == errDisconnected {
			o.Loop.After(RetryBackoff, func() { o.AskOnce(broker, req, done) })
			return
		}
		done(resp, err)
	}), false)
}

// FirstTimeout is how long the first request to a new partition may take: a follower may back off from its leader for a second.
const FirstTimeout = 5 * time.Second
