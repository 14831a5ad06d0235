package api

import (
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TopicConfig is a topic's effective configuration on this node.
func (s *Server) TopicConfig(topic string) config.TopicConfig {
	return TopicConfig(s.Config, s.Image(), topic)
}

// TopicConfig combines the overrides in an image with a node's defaults.
func TopicConfig(c *config.Config, image *metadata.Image, topic string) config.TopicConfig {
	return c.TopicConfig(configsOf(image, kmsg.ConfigResourceTypeTopic, topic), DynamicConfig(c, image))
}

// DynamicConfig is what is set by broker keys while brokers run, for this node and for all.
func DynamicConfig(c *config.Config, image *metadata.Image) config.Dynamic {
	return config.Dynamic{
		Broker:  configsOf(image, kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(c.NodeID))),
		Cluster: configsOf(image, kmsg.ConfigResourceTypeBroker, ""),
	}
}

// Values finds a group's settings: its own, or this node's.
type Values struct {
	c       *config.Config
	own     map[string]string
	dynamic config.Dynamic
}

// GroupValues are the settings that a group obeys.
func GroupValues(c *config.Config, image *metadata.Image, group string) Values {
	return Values{c, configsOf(image, kmsg.ConfigResourceTypeGroupConfig, group), DynamicConfig(c, image)}
}

// Text is a value as it is written.
func (v Values) Text(key string) string { return v.c.GroupValue(key, v.own, v.dynamic) }

// Long is a number.
func (v Values) Long(key string) int64 {
	n, _ := strconv.ParseInt(v.Text(key), 10, 64) // checked when it was set
	return n
}

// Time is a number of milliseconds.
func (v Values) Time(key string) time.Duration {
	return time.Duration(v.Long(key)) * time.Millisecond
}

func configsOf(image *metadata.Image, kind kmsg.ConfigResourceType, name string) map[string]string {
	all := image.Config(int8(kind), name)
	if len(all) == 0 {
		return nil
	}
	configs := make(map[string]string, len(all))
	for _, kv := range all {
		configs[kv.Key] = kv.Value
	}
	return configs
}
