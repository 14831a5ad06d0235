package fault

import (
	"strconv"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/schedule"
)

// enableTiering makes a topic tiered, and it stays so. A compacted topic loses that policy.
func (c *Chaos) enableTiering(s *Strike, p event.Partition, _ *metadata.Partition) {
	if c.cluster.Bucket == nil || config.IsInternal(p.Topic) || c.cluster.NewestImage().IsTiered(p.Topic) {
		return
	}
	configs := [][2]string{{client.KeyTiered, "true"}, {"cleanup.policy", "delete"}}
	req, code := client.ConfigsRequest(p.Topic, configs)
	c.wish(s, client.Wish{Req: req, Code: code})
}

// disableCopy stops a topic's uploads. Kafka then requires the local retention to be the total one.
func (c *Chaos) disableCopy(s *Strike, p event.Partition, _ *metadata.Partition) {
	c.alterTiered(s, p.Topic, [][2]string{
		{"remote.log.copy.disable", "true"}, {client.KeyLocalRetention, "-2"},
		{client.KeyLocalBytes, "-2"},
	})
}

func (c *Chaos) disableTiering(s *Strike, p event.Partition, _ *metadata.Partition) {
	c.alterTiered(s, p.Topic, [][2]string{
		{client.KeyTiered, "false"}, {"remote.log.delete.on.disable", "true"},
	})
}

func (c *Chaos) alterRetention(s *Strike, p event.Partition, _ *metadata.Partition) {
	const ms, bytes = "retention.ms", "retention.bytes"
	asTotal := [][2]string{{client.KeyLocalRetention, "-2"}, {client.KeyLocalBytes, "-2"}}
	var configs [][2]string
	switch s.Fault.Size {
	case schedule.ShorterRetention:
		configs = [][2]string{{ms, "1500"}, {client.KeyLocalRetention, "500"}}
	case schedule.SmallerRetention:
		configs = [][2]string{{bytes, strconv.Itoa(2 << 10)}, {client.KeyLocalBytes, "512"}}
	case schedule.EndlessRetention:
		configs = [][2]string{{ms, "-1"}, {bytes, "-1"}}
	default:
		configs = asTotal
	}
	c.alterTiered(s, p.Topic, configs)
}

// topicConfig is a topic's own value of a key; empty if it has none.
func (c *Chaos) topicConfig(topic, key string) string {
	value, _ := c.cluster.NewestImage().ConfigValue(metadata.ResourceTopic, topic, key)
	return value
}

// alterTiered changes configs of a tiered topic, and restores them at the end. It restores them
// only after the first response: both requests could take effect in either order. The fault
// lasts until that response, because a short one would else give up its request.
func (c *Chaos) alterTiered(s *Strike, topic string, configs [][2]string) {
	if !c.cluster.NewestImage().IsTiered(topic) || !c.claim(s, "tiering of "+topic) {
		return
	}
	var before [][2]string
	for _, kv := range configs {
		before = append(before, [2]string{kv[0], c.topicConfig(topic, kv[0])})
	}
	awaited := 2 // the response, and the end of the fault
	restore := func() {
		if awaited--; awaited == 0 {
			req, code := client.ConfigsRequest(topic, before)
			c.operator.Ask(client.Wish{Req: req, Code: code})
		}
	}
	req, code := client.ConfigsRequest(topic, configs)
	s.undo, s.awaitsResponse = restore, true
	c.wish(s, client.Wish{Req: req, Code: code, Done: func(bool) {
		restore()
		if s.awaitsResponse = false; s.isTimeUp {
			c.End(s)
		}
	}})
}
