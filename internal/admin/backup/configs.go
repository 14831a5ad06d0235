package backup

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// configs are the cluster's configs.
type configs struct {
	records   []*metadata.ConfigRecord     // those that were set at run time
	retention map[string]map[string]string // by topic: the effective values of retentionKeys
	settings  map[string]string            // the effective values of settingKeys
	notes     []string                     // about configs that are missing

	isTiered     map[string]bool  // by topic
	segmentBytes map[string]int64 // by topic

	forStore map[string]map[string]string // by topic: the effective values of storeKeys
	topicIDs map[string][16]byte
}

// resource is what configs are of.
type resource struct {
	kind int8
	name string
}

// source returns the ConfigSource of a config that was set for the resource.
func (r resource) source() kmsg.ConfigSource {
	switch {
	case r.kind == metadata.ResourceTopic:
		return kmsg.ConfigSourceDynamicTopicConfig
	case r.kind == metadata.ResourceBroker && r.name == "":
		return kmsg.ConfigSourceDynamicDefaultBrokerConfig
	case r.kind == metadata.ResourceBroker:
		return kmsg.ConfigSourceDynamicBrokerConfig
	case r.kind == metadata.ResourceClientMetrics:
		return kmsg.ConfigSourceClientMetricsConfig
	}
	return kmsg.ConfigSourceGroupConfig
}

// describeConfigs reads all configs, and tells the logs whether they are compacted or tiered.
func (b *backup) describeConfigs() error {
	if err := b.cluster.persist("describing configs", b.askConfigs); err != nil {
		return err
	}
	b.configureLogs()
	return nil
}

func (b *backup) configureLogs() {
	for _, l := range b.logs {
		policy := b.configs.retention[l.partition.Topic]["cleanup.policy"]
		l.isCompacted = slices.Contains(config.SplitList(policy), "compact")
		// A restored broker copies, deletes and expires whole segments, so they keep their size.
		l.isTiered = b.configs.isTiered[l.partition.Topic]
		if size := b.configs.segmentBytes[l.partition.Topic]; l.segments != nil && size > 0 {
			l.segments.rollAt = min(size, segmentBytes)
		}
	}
}

func (b *backup) askConfigs() error {
	c := &configs{retention: map[string]map[string]string{}, settings: map[string]string{}}
	c.isTiered, c.segmentBytes = map[string]bool{}, map[string]int64{}
	c.forStore, c.topicIDs = map[string]map[string]string{}, map[string][16]byte{}
	byBroker, err := b.configResources(c)
	if err != nil {
		return err
	}
	const atOnce = 1000
	for _, broker := range slices.Sorted(maps.Keys(byBroker)) {
		for part := range slices.Chunk(byBroker[broker], atOnce) {
			if err := b.askSome(c, broker, part); err != nil {
				return err
			}
		}
	}
	b.configs = c
	return nil
}

// configResources returns all that may have configs, by the broker to ask. A topic's effective
// values come from the file of a broker that hosts it: its first leader, if it has one.
func (b *backup) configResources(c *configs) (map[int32][]resource, error) {
	all := map[int32][]resource{seam.AnyBroker: {{metadata.ResourceBroker, ""}}}
	for _, id := range b.cluster.view.brokers {
		all[id] = append(all[id], resource{metadata.ResourceBroker, strconv.Itoa(int(id))})
	}
	for _, name := range b.cluster.view.names() {
		t, leader := b.cluster.view.topics[name], int32(seam.AnyBroker)
		hasLeader := func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader >= 0 }
		if i := slices.IndexFunc(t.partitions, hasLeader); i >= 0 {
			leader = t.partitions[i].Leader
		}
		c.topicIDs[name] = t.id
		all[leader] = append(all[leader], resource{metadata.ResourceTopic, name})
	}
	req := kmsg.NewPtrListConfigResourcesRequest()
	req.ResourceTypes = []int8{metadata.ResourceClientMetrics, metadata.ResourceGroup}
	resp, err := request[*kmsg.ListConfigResourcesResponse](b.cluster, seam.AnyBroker, req)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("listing the groups and client metrics that have configs: %w", err)
	}
	for _, r := range resp.ConfigResources {
		if r.Type == metadata.ResourceClientMetrics || r.Type == metadata.ResourceGroup {
			all[seam.AnyBroker] = append(all[seam.AnyBroker], resource{r.Type, r.Name})
		}
	}
	if resp.Version < 1 { // Kafka before 4.1
		c.notes = append(c.notes, "the brokers are too old to list the groups that have "+
			"configs: group configs are not copied")
	}
	return all, nil
}

func (b *backup) askSome(c *configs, broker int32, resources []resource) error {
	req := kmsg.NewPtrDescribeConfigsRequest()
	for _, r := range resources {
		x := kmsg.NewDescribeConfigsRequestResource()
		x.ResourceType, x.ResourceName = kmsg.ConfigResourceType(r.kind), r.name
		req.Resources = append(req.Resources, x)
	}
	resp, err := request[*kmsg.DescribeConfigsResponse](b.cluster, broker, req)
	if err != nil {
		return err
	}
	for _, x := range resp.Resources {
		if err := kerr.ErrorForCode(x.ErrorCode); err != nil {
			return fmt.Errorf("%s %q: %w", x.ResourceType, x.ResourceName, err)
		}
		for i := range x.Configs {
			c.add(resource{int8(x.ResourceType), x.ResourceName}, &x.Configs[i])
		}
		if x.ResourceType == kmsg.ConfigResourceTypeTopic {
			c.addTiering(x.ResourceName, x.Configs)
			c.forStore[x.ResourceName] = valuesOf(storeKeys, x.Configs)
		}
	}
	return nil
}

func (c *configs) add(r resource, x *kmsg.DescribeConfigsResponseResourceConfig) {
	switch {
	case x.Source != r.source():
	case r.kind == metadata.ResourceTopic && enablesTiering(x.Name, x.Value): // see Topic.Tiered
	case x.Value == nil:
		c.notes = append(c.notes, fmt.Sprintf("%s of %s %q is secret and not copied: set it again",
			x.Name, kmsg.ConfigResourceType(r.kind), r.name))
	default:
		c.records = append(c.records, &metadata.ConfigRecord{
			ResourceType: r.kind, ResourceName: r.name, Name: x.Name, Value: x.Value,
		})
	}
	switch {
	case x.Value == nil:
	case r.kind == metadata.ResourceTopic && slices.Contains(retentionKeys, x.Name):
		if c.retention[r.name] == nil {
			c.retention[r.name] = map[string]string{}
		}
		c.retention[r.name][x.Name] = retentionValue(x.Name, *x.Value)
	case r.kind == metadata.ResourceBroker && slices.Contains(settingKeys(), x.Name):
		if old, ok := c.settings[x.Name]; !ok || keepsMore(*x.Value, old) {
			c.settings[x.Name] = *x.Value
		}
	}
}

func valuesOf(keys []string, all []kmsg.DescribeConfigsResponseResourceConfig) map[string]string {
	values := map[string]string{}
	for _, x := range all {
		if x.Value != nil && slices.Contains(keys, x.Name) {
			values[x.Name] = *x.Value
		}
	}
	return values
}

// addTiering takes the effective values of a tiered topic.
func (c *configs) addTiering(topic string, all []kmsg.DescribeConfigsResponseResourceConfig) {
	for _, x := range all {
		c.isTiered[topic] = c.isTiered[topic] || enablesTiering(x.Name, x.Value)
	}
	for _, x := range all {
		switch {
		case !c.isTiered[topic] || x.Value == nil:
		case x.Name == "segment.bytes":
			c.segmentBytes[topic], _ = strconv.ParseInt(*x.Value, 10, 64) // 0: unknown
		case slices.Contains(tieringKeys, x.Name) && c.retention[topic] != nil:
			c.retention[topic][x.Name] = *x.Value
		}
	}
}

// retentionValue returns a value that a topic can have. In a broker's file, any negative retention
// means for ever.
func retentionValue(key, value string) string {
	if n, err := strconv.ParseInt(value, 10, 64); err == nil && n < 0 && key == "retention.ms" {
		return "-1"
	}
	return value
}

// keepsMore compares two brokers' values of one of settingKeys.
func keepsMore(value, other string) bool {
	a, _ := strconv.ParseInt(value, 10, 64) // 0 for a boolean
	b, _ := strconv.ParseInt(other, 10, 64)
	return a > b || value == "false"
}
