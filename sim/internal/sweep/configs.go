package sweep

import (
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	topicConfigs   = kmsg.ConfigResourceTypeTopic
	brokerConfigs  = kmsg.ConfigResourceTypeBroker
	loggerConfigs  = kmsg.ConfigResourceTypeBrokerLogger
	metricsConfigs = kmsg.ConfigResourceTypeClientMetrics
	groupConfigs   = kmsg.ConfigResourceTypeGroupConfig
)

// setting is a config key with a value; nil is null.
type setting struct {
	key   string
	value *string
}

// markers are a harmless key of each scratch resource, and the least value that the sweep sets.
var markers = map[kmsg.ConfigResourceType]struct {
	key   string
	least int64
}{
	topicConfigs:   {"max.message.bytes", 100_000},
	metricsConfigs: {"interval.ms", 100},
	groupConfigs:   {"share.partition.max.record.locks", 200},
}

func keysOf(kind kmsg.ConfigResourceType) []config.Key {
	switch kind {
	case topicConfigs:
		return config.TopicKeys
	case groupConfigs:
		return config.GroupKeys
	case metricsConfigs:
		return config.ClientMetricsKeys
	}
	return config.BrokerKeys
}

// resource returns a resource with configs. It is a scratch resource unless anything is allowed.
func (d *draw) resource(anything bool) (kind kmsg.ConfigResourceType, name string) {
	kind = pick(d, topicConfigs, topicConfigs, groupConfigs, metricsConfigs)
	if anything && d.oneIn(2) {
		kind = pick(d, brokerConfigs, brokerConfigs, loggerConfigs)
	}
	d.bad = d.spoil(3)
	switch kind {
	case topicConfigs:
		d.chooseTopic()
		return kind, d.topic.Name
	case groupConfigs:
		return kind, pick(d, scratchGroups...)
	case metricsConfigs:
		return kind, scratch + "-metrics"
	}
	if d.node == nil && len(d.view.Nodes) > 0 {
		if n := &d.view.Nodes[d.rand.IntN(len(d.view.Nodes))]; n.Broker || n.Controller {
			d.node = n
		}
	}
	if d.node == nil || d.bad {
		return kind, pick(d, "", "one", strconv.Itoa(strangerID))
	}
	return kind, pick(d, "", strconv.Itoa(int(d.node.ID)), strconv.Itoa(int(d.node.ID)))
}

// settings returns configs for a resource. The first one has a value that no other request has.
// A request that is only validated also gets any key with any value.
func (d *draw) settings(kind kmsg.ConfigResourceType, anything bool) (all []setting) {
	add := func(key, value string) {
		if !slices.ContainsFunc(all, func(s setting) bool { return s.key == key }) {
			all = append(all, setting{key, &value})
		}
	}
	if m, ok := markers[kind]; ok {
		add(m.key, strconv.FormatInt(m.least+d.unique(), 10))
	}
	switch {
	case kind == loggerConfigs:
		add("root", pick(d, "DEBUG", "LOUD"))
	case anything:
		for range 1 + d.rand.IntN(2) {
			k := d.key(kind)
			add(k.Name, d.valueOf(k))
		}
	case kind == metricsConfigs:
		add("metrics", pick(d, "*", "sweep.,client."))
		add("match", pick(d, "client_id=sweep.*", "client_software_name=none"))
	case kind == groupConfigs:
		add("share.auto.offset.reset", pick(d, "earliest", "latest", "by_duration:PT1H"))
	}
	return all
}

// specialKeys have rules of their own. Their defaults here are values that reach those rules.
var specialKeys = map[kmsg.ConfigResourceType][]config.Key{
	topicConfigs: {
		{Name: "cleanup.policy", Default: "compact"},
		{Name: "min.cleanable.dirty.ratio", Default: "1.5"},
		{Name: "compression.gzip.level", Default: "0"},
		{Name: "remote.storage.enable", Default: "true"},
		{Name: "leader.replication.throttled.replicas", Default: "0:1"},
	},
	groupConfigs: {
		{Name: "share.auto.offset.reset", Default: "by_duration:P1DT2H"},
		{Name: "consumer.heartbeat.interval.ms", Default: "100000"},
	},
	brokerConfigs: {
		{Name: config.CordonedLogDirs, Default: "d0"},
		{Name: "min.insync.replicas", Default: "2"},
		{Name: "log.cleanup.policy", Default: "compact"},
		{Name: "max.connections.per.ip.overrides", Default: scratchAddress + ":5"},
		{Name: "listener.name.plaintext.max.connections", Default: "100"},
		{Name: "listener.name.plaintext.sasl.enabled.mechanisms", Default: "PLAIN"},
		{Name: "ssl.keystore.location", Default: "other.pem"},
	},
}

// key returns a key of a resource type. It prefers the broker keys that can change at run time.
func (d *draw) key(kind kmsg.ConfigResourceType) *config.Key {
	keys := keysOf(kind)
	if special := specialKeys[kind]; len(special) > 0 && d.oneIn(3) {
		return &special[d.rand.IntN(len(special))]
	}
	k := &keys[d.rand.IntN(len(keys))]
	for tries := 0; kind == brokerConfigs && tries < 8 && !config.IsDynamic(k.Name); tries++ {
		k = &keys[d.rand.IntN(len(keys))]
	}
	return k
}

func (d *draw) valueOf(k *config.Key) string {
	if len(k.Values) > 0 && d.oneIn(2) {
		return pick(d, k.Values...)
	}
	number := strconv.FormatInt(pick(d, k.Min, k.Max, k.Min-1, 1, 1000), 10)
	return pick(d, k.Default, k.Default, number, number, "", "true", "*", "0:1,1:2", "0.5", "a=b")
}

// invalidSetting returns a config that a scratch resource must reject.
func (d *draw) invalidSetting(kind kmsg.ConfigResourceType) setting {
	key := markers[kind].key
	return pick(d, setting{key, nil}, setting{key, kmsg.StringPtr("many")},
		setting{key, kmsg.StringPtr("-5")}, setting{scratch + ".unknown", kmsg.StringPtr("1")})
}

// alteration draws one resource of a request that alters configs. at points to that part.
func (d *draw) alteration(at any, validates bool) (kmsg.ConfigResourceType, string, []setting) {
	kind, name := d.resource(validates)
	all := d.settings(kind, validates)
	if _, ok := markers[kind]; !ok {
		return kind, name, all
	}
	marker := all[0]
	if d.spoil(3) {
		invalid := d.invalidSetting(kind) // a second copy of its key would be rejected for itself
		all = slices.DeleteFunc(all, func(s setting) bool { return s.key == invalid.key })
		all, d.invalid = append(all, invalid), append(d.invalid, at)
	}
	d.expect(at, "the configs of "+name, func(img *metadata.Image) bool {
		value, _ := img.ConfigValue(int8(kind), name, marker.key)
		return value == *marker.value
	})
	return kind, name, all
}

func alterConfigs(d *draw, req *kmsg.AlterConfigsRequest) {
	req.ValidateOnly = d.oneIn(2) && len(d.plan) == 0
	for i := range req.Resources {
		r := &req.Resources[i]
		var all []setting
		r.ResourceType, r.ResourceName, all = d.alteration(r, req.ValidateOnly)
		r.Configs = nil
		for _, s := range all {
			c := kmsg.AlterConfigsRequestResourceConfig{Name: s.key, Value: s.value}
			r.Configs = append(r.Configs, c)
		}
	}
}

func incrementalAlterConfigs(d *draw, req *kmsg.IncrementalAlterConfigsRequest) {
	req.ValidateOnly = d.oneIn(2)
	for i := range req.Resources {
		r := &req.Resources[i]
		var all []setting
		r.ResourceType, r.ResourceName, all = d.alteration(r, req.ValidateOnly)
		r.Configs = nil
		for j, s := range all {
			c := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: s.key, Value: s.value}
			isMarker := j == 0 && markers[r.ResourceType].key != ""
			if !isMarker && !slices.Contains(d.invalid, any(r)) && d.oneIn(2) {
				c.Op = pick[kmsg.IncrementalAlterConfigOp](d, 1, 2, 2, 3, 3, 4) // 4 is no operation
			}
			r.Configs = append(r.Configs, c)
		}
	}
}

func configsRequest(d *draw, req *kmsg.DescribeConfigsRequest) {
	for i := range req.Resources {
		r := &req.Resources[i]
		r.ResourceType, r.ResourceName = d.resource(true)
		r.ConfigNames = []string{markers[r.ResourceType].key, d.key(r.ResourceType).Name}
		if d.oneIn(3) && (r.ResourceType != brokerConfigs || d.oneIn(4)) { // a broker has hundreds
			r.ConfigNames = nil
		}
	}
}

// onFirstBroker sends all telemetry to one broker, which then knows the client.
func onFirstBroker(d *draw, _ kmsg.Request) {
	if i := slices.IndexFunc(d.view.Nodes, func(n Node) bool { return n.Broker }); i >= 0 {
		d.node = &d.view.Nodes[i]
	}
}
