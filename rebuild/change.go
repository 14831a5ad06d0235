package rebuild

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/client"
)

// change is other settings to play under: some are in the nodes' configuration from the start,
// others an operator sets once the cluster has started.
type change struct {
	name       string
	properties []string
	topics     []metadata.ConfigEntry // configs of topics
	replicas   int                    // replication.factor; 0: as it is
}

// settleFor is how long a cluster has for what an operator has changed.
const settleFor = 30 * time.Second

const replicationFactor = "replication.factor"

// newChange understands "key=value" of a broker or a topic, and replication.factor.
func newChange(settings []string) (*change, error) {
	c := &change{name: strings.Join(settings, " ")}
	for _, s := range settings {
		key, value, ok := strings.Cut(s, "=")
		if !ok {
			return nil, fmt.Errorf("%s is not key=value", config.Quotable(s))
		}
		if err := c.add(strings.TrimSpace(key), strings.TrimSpace(value)); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// CheckSettings finds one that Play would not take.
func CheckSettings(settings []string) error {
	_, err := newChange(settings)
	return err
}

func (c *change) add(key, value string) error {
	topic, broker := config.FindTopic(key), config.FindBroker(key)
	switch {
	case key == replicationFactor:
		n, err := strconv.Atoi(value)
		if err != nil || n < 1 {
			return fmt.Errorf("%s=%s is not a valid number of replicas", key, value)
		}
		c.replicas = n
		return nil
	case broker != nil:
		if err := broker.Check(value); err != nil {
			return err
		}
		c.properties = append(c.properties, key+"="+value)
		if topic == nil {
			topic = topicKeyOf(key)
		}
	case topic != nil && len(topic.Synonyms) > 0:
		c.properties = append(c.properties, topic.Synonyms[0].Name+"="+value)
	case topic == nil:
		return fmt.Errorf("%s is not a broker config, a topic config or %s", key, replicationFactor)
	}
	if topic == nil {
		return nil
	}
	c.topics = append(c.topics, metadata.ConfigEntry{Key: topic.Name, Value: value})
	return topic.Check(value)
}

// topicKeyOf is the key of topics whose default a broker key gives; nil if there is none.
func topicKeyOf(broker string) *config.Key {
	for i := range config.TopicKeys {
		k := &config.TopicKeys[i]
		isIts := func(s config.Synonym) bool { return s.Name == broker && s.Factor == 1 }
		if slices.ContainsFunc(k.Synonyms, isIts) {
			return k
		}
	}
	return nil
}

// apply has an operator change what the metadata log says otherwise: configs of topics, and how
// many replicas there are.
func (c *change) apply(d *door, from *Cluster) error {
	changed := false
	for _, e := range c.topics {
		for _, topic := range from.overriding(e) {
			req, code := client.ConfigRequest(topic, e.Key, e.Value)
			if err := d.order(req, code); err != nil {
				return fmt.Errorf("%s of topic %s: %w", e.Key, topic, err)
			}
			changed = true
		}
	}
	if c.replicas > 0 {
		for _, p := range from.writable() {
			reg := d.live.Cluster().Registration(p)
			if reg == nil || len(reg.Replicas) == c.replicas {
				continue
			}
			replicas, err := d.replicasFor(reg, c.replicas)
			if err != nil {
				return err
			}
			req, code := client.ReassignRequest(p, replicas)
			if err := d.order(req, code); err != nil {
				return fmt.Errorf("more replicas of %s: %w", p, err)
			}
			changed = true
		}
	}
	if !changed {
		return nil
	}
	for end := d.live.Now() + settleFor; d.live.Now() < end && d.live.Cluster().Ailment() != ""; {
		if err := d.live.Advance(d.live.Now() + time.Second); err != nil {
			return err
		}
	}
	return nil
}

// overriding are the topics for which the metadata log has another value than a node's
// configuration could give.
func (c *Cluster) overriding(e metadata.ConfigEntry) (topics []string) {
	img := c.meta.image
	_, forAll := img.ConfigValue(metadata.ResourceBroker, "", e.Key)
	key := config.FindTopic(e.Key)
	for _, s := range key.Synonyms {
		_, is := img.ConfigValue(metadata.ResourceBroker, "", s.Name)
		forAll = forAll || is
	}
	img.Topics(func(t *metadata.Topic) bool {
		value, own := img.ConfigValue(metadata.ResourceTopic, t.Name, e.Key)
		if c.wants(t.Name) && (own && value != e.Value || !own && (forAll || len(key.Synonyms) == 0)) {
			topics = append(topics, t.Name)
		}
		return true
	})
	return topics
}

// replicasFor are a partition's replicas and as many other brokers as are needed, those that lead
// least first.
func (d *door) replicasFor(p *metadata.Partition, count int) ([]int32, error) {
	all := d.live.Cluster()
	replicas := slices.Clone(p.Replicas[:min(count, len(p.Replicas))])
	var others []int32
	hosted := map[int32]int{}
	all.NewestImage().Partitions(func(other *metadata.Partition) bool {
		for _, id := range other.Replicas {
			hosted[id]++
		}
		return true
	})
	for _, n := range all.Machines {
		if n.IsBroker() && n.Up() && !slices.Contains(replicas, n.ID) {
			others = append(others, n.ID)
		}
	}
	if len(replicas)+len(others) < count {
		return nil, fmt.Errorf("%s=%d: only %d brokers are running",
			replicationFactor, count, len(replicas)+len(others))
	}
	slices.SortStableFunc(others, func(a, b int32) int { return cmp.Compare(hosted[a], hosted[b]) })
	return append(replicas, others[:count-len(replicas)]...), nil
}
