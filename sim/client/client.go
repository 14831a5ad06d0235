package client

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/network/simnet"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	RetryBackoff   = 100 * time.Millisecond
	metadataMaxAge = 10 * time.Second // unless the options say otherwise
)

// Client is what producers and consumers have in common: connections to brokers and what they know
// of the topics. It speaks Kafka's bytes over the simulated network and survives everything.
type Client struct {
	all     *Clients
	Name    string
	Loop    *virtual.Node
	host    *simnet.Host
	rand    *rand.Rand
	Timeout time.Duration
	maxAge  time.Duration // of metadata
	quota   int           // bytes that it may produce in a second; 0: any number

	brokers []int32 // all there may be: the bootstrap servers
	Home    int32   // the only bootstrap server, which is asked first; 0: any
	away    bool    // it did not answer, or said that it knows nobody: another one is asked, once
	links   []*Link // by broker id
	free    []*call

	topics     []*topic
	asking     bool // for metadata
	askedAt    scheduler.Instant
	onMetadata func() // called after each answer
	timer      scheduler.Timer
}

// topic is what a client knows of a topic.
type topic struct {
	name       string
	id         [16]byte
	partitions []*partition
}

// partition is what a client knows of a partition.
type partition struct {
	ID          event.Partition
	topic       *topic
	Leader      int32 // -1: unknown
	leaderEpoch int32
}

func newClient(a *Clients, name string, node int32) *Client {
	o := &a.schedule.Options
	c := &Client{
		all: a, Name: name, Loop: a.world.Node(node), Timeout: o.Cluster.RequestTimeout,
		rand: a.world.Stream(a.schedule.Seed, "client/"+name), onMetadata: func() {},
	}
	c.maxAge = cmp.Or(o.Cluster.MetadataAge, metadataMaxAge)
	c.host = a.cluster.Net.Host(name, c.Loop)
	c.brokers = schedule.BrokerIDs(&o.Cluster)
	for _, t := range o.Topics {
		c.topics = append(c.topics, newTopic(t))
	}
	return c
}

// answeredBy is the cause of what is wrong with an answer that has just come.
func (c *Client) answeredBy(broker int32) string {
	return fmt.Sprintf("broker %d responded at %s", broker, check.Seconds(c.all.world.Now()))
}

func newTopic(o schedule.TopicOptions) *topic {
	t := &topic{name: o.Name}
	for i := range o.Partitions {
		id := event.Partition{Topic: o.Name, Index: int32(i)}
		t.partitions = append(t.partitions, &partition{ID: id, topic: t, Leader: -1, leaderEpoch: -1})
	}
	return t
}

func (c *Client) partitions() (all []*partition) {
	for _, t := range c.topics {
		all = append(all, t.partitions...)
	}
	return all
}

func (c *Client) link(broker int32) *Link {
	for len(c.links) <= int(broker) {
		c.links = append(c.links, nil)
	}
	if c.links[broker] == nil {
		c.links[broker] = &Link{Client: c, Broker: broker}
	}
	return c.links[broker]
}

// AnyBroker draws whom to ask what any broker can answer: one it is connected to, most of the time.
func (c *Client) AnyBroker() int32 {
	if away := c.away; c.Home != 0 {
		if c.away = false; !away {
			return c.Home
		}
	}
	id := c.brokers[c.rand.IntN(len(c.brokers))]
	for range c.brokers {
		if int(id) < len(c.links) && c.links[id] != nil && c.links[id].failures > 0 {
			id = c.brokers[c.rand.IntN(len(c.brokers))]
		}
	}
	return id
}

// refresh asks for metadata soon; at most one request at a time, and not more often than the retry
// backoff allows.
func (c *Client) refresh() {
	if c.asking {
		return
	}
	c.asking = true
	wait := max(c.askedAt.Add(RetryBackoff).Sub(c.Loop.Now()), 0)
	if c.askedAt == 0 {
		wait = 0
	}
	c.Loop.After(wait, c.askMetadata)
}

func (c *Client) askMetadata() {
	c.askedAt = c.Loop.Now()
	req := kmsg.NewPtrMetadataRequest()
	req.Version = 12
	for _, t := range c.topics {
		rt := kmsg.NewMetadataRequestTopic()
		rt.Topic = &t.name
		req.Topics = append(req.Topics, rt)
	}
	c.Send(c.AnyBroker(), req, c.Timeout, AskerFunc(c.onMetadataAnswer), false)
}

func (c *Client) onMetadataAnswer(resp kmsg.Response, err error) {
	c.asking = false
	if err != nil || len(resp.(*kmsg.MetadataResponse).Brokers) == 0 {
		c.away = c.knowsLeader() // and so its broker
		c.refresh()
		return
	}
	missing := false
	for i := range resp.(*kmsg.MetadataResponse).Topics {
		missing = !c.learn(&resp.(*kmsg.MetadataResponse).Topics[i]) || missing
	}
	if missing {
		c.refresh()
	} else {
		c.refreshLater()
	}
	c.onMetadata()
}

// knowsLeader reports whether the client has ever heard of a broker that leads something.
func (c *Client) knowsLeader() bool {
	return slices.ContainsFunc(c.partitions(), func(p *partition) bool { return p.Leader >= 0 })
}

func (c *Client) refreshLater() {
	if c.timer == nil {
		c.timer = c.Loop.AfterFunc(c.maxAge, c.refresh)
		return
	}
	c.timer.Reset(c.maxAge)
}

// learn takes over what an answer says of a topic, unless an isolated broker says what was true
// once (KIP-320). It reports whether every partition has a leader.
func (c *Client) learn(m *kmsg.MetadataResponseTopic) bool {
	t := c.topic(*m.Topic)
	if m.ErrorCode != 0 {
		return false
	}
	t.id = m.TopicID
	whole := true
	for i := range m.Partitions {
		p := &m.Partitions[i]
		if int(p.Partition) < len(t.partitions) {
			whole = t.partitions[p.Partition].learn(p) && whole
		}
	}
	return whole && len(m.Partitions) >= len(t.partitions) // an operator may have added some
}

func (p *partition) learn(m *kmsg.MetadataResponseTopicPartition) bool {
	if m.LeaderEpoch >= p.leaderEpoch {
		p.Leader, p.leaderEpoch = m.Leader, m.LeaderEpoch
	}
	return p.Leader >= 0
}

func (c *Client) topic(name string) *topic {
	for _, t := range c.topics {
		if t.name == name {
			return t
		}
	}
	panic(cluster.HarnessError(fmt.Sprintf("%s received metadata of topic %q, which it did not request", c.Name, name)))
}

func (c *Client) topicOf(name string, id [16]byte) *topic {
	if name != "" {
		return c.topic(name)
	}
	for _, t := range c.topics {
		if t.id == id {
			return t
		}
	}
	panic(cluster.HarnessError(c.Name + " received metadata of a topic id that it did not request"))
}

// onVersions checks that the broker speaks what its clients speak.
func (c *Client) onVersions(resp kmsg.Response, err error) {
	if err != nil {
		return
	}
	if r := resp.(*kmsg.ApiVersionsResponse); r.ErrorCode != 0 || len(r.ApiKeys) == 0 {
		panic(cluster.HarnessError(fmt.Sprintf("ApiVersions: %v, %d keys", kerr.ErrorForCode(r.ErrorCode), len(r.ApiKeys))))
	}
}

// interrupted says that the record batch or position is not touched by err: nothing was heard.
func isSilence(err error) bool { return err == ErrTimedOut || err == errDisconnected }
