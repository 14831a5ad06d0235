package api

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeConfigs (key 32), versions 1 to 4: every key of a topic, of this broker, of a group and of a client metrics subscription, with
// its source, default and, on request, synonyms and documentation. Another broker's settings are in its own file, so that is
// refused. A broker without a name stands for what is set for all of them while they run. A node's
// loggers have a level each.
func (k *call) describeConfigs() {
	req := k.req.Body.(*kmsg.DescribeConfigsRequest)
	resp := kmsg.NewPtrDescribeConfigsResponse()
	unknown := slices.IndexFunc(req.Resources, func(r kmsg.DescribeConfigsRequestResource) bool { return !isConfigResource(r.ResourceType) })
	var topics, others int // configs so far
	seen := map[configResource]bool{}
	k.pace.Each(len(req.Resources), func(i int) {
		asked := &req.Resources[i]
		// Each is answered once: the answer is a thousand times the size of the question.
		if r := (configResource{asked.ResourceType, asked.ResourceName}); !seen[r] {
			seen[r] = true
			described, limit := &others, maxDescribed
			if r.kind == kmsg.ConfigResourceTypeTopic {
				described, limit = &topics, maxDescribedOfTopics
			}
			told := k.describeResource(req, asked, *described, limit, unknown >= 0)
			resp.Resources = append(resp.Resources, told)
			*described += len(told.Configs)
		}
	}, func() { k.reply(resp) })
}

func describeConfigsAPI() descriptor {
	return descriptor{
		handle: (*call).describeConfigs,
		yields: true,
		needs: access{
			auth.ClusterResource: auth.DescribeConfigs,
			auth.TopicResource:   auth.DescribeConfigs,
			auth.GroupResource:   auth.DescribeConfigs,
		},
	}
}

// Bounds of the configs in one response. MirrorMaker describes all topics at once. The bound of other
// resources is lower, because any name is valid for a group or a metrics subscription.
const (
	maxDescribedOfTopics = 500_000
	maxDescribed         = 50_000
)

type configResource struct {
	kind kmsg.ConfigResourceType
	name string
}

func isConfigResource(kind kmsg.ConfigResourceType) bool {
	switch kind {
	case kmsg.ConfigResourceTypeTopic, kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeBrokerLogger, kmsg.ConfigResourceTypeClientMetrics, kmsg.ConfigResourceTypeGroupConfig:
		return true
	}
	return false
}

// describeResource answers for one resource, if there is something left that may be told. One of a type that is unknown spoils the whole request.
func (k *call) describeResource(
	req *kmsg.DescribeConfigsRequest, asked *kmsg.DescribeConfigsRequestResource,
	described, limit int, spoilt bool,
) kmsg.DescribeConfigsResponseResource {
	told := kmsg.NewDescribeConfigsResponseResource()
	told.ResourceType, told.ResourceName = asked.ResourceType, asked.ResourceName
	d := describer{req: req, asked: asked, names: map[string]bool{}}
	for _, name := range asked.ConfigNames {
		d.names[name] = true
	}
	err := error(kerr.InvalidRequest)
	switch {
	case spoilt:
	case k.configsRefusal(asked.ResourceType, asked.ResourceName) != nil:
		err = k.configsRefusal(asked.ResourceType, asked.ResourceName)
	case described >= limit:
		err = fmt.Errorf("the response has reached its limit of %d configs; describe fewer resources: %w",
			limit, kerr.PolicyViolation)
	default:
		err = d.describe(k.server)
	}
	if err != nil {
		told.ErrorCode = wire.Code(err)
		if err != kerr.UnknownTopicOrPartition { // for which Kafka has no words
			told.ErrorMessage = messageOf(err)
		}
		return told
	}
	told.ErrorMessage = new(string) // as Kafka
	told.Configs = d.configs
	return told
}

// configsRefusal is why the client may not see the configs of a resource, or alter them; else nil. Those of brokers and of clients'
// metrics are the cluster's.
func (k *call) configsRefusal(kind kmsg.ConfigResourceType, name string) error {
	owner := auth.ClusterResource
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
		owner = auth.TopicResource
	case kmsg.ConfigResourceTypeGroupConfig:
		owner = auth.GroupResource
	default:
		name = auth.ClusterName
	}
	if k.may(owner, name) {
		return nil
	}
	return refusalOf(owner)
}

// describer gathers the configs of one resource.
type describer struct {
	req     *kmsg.DescribeConfigsRequest
	asked   *kmsg.DescribeConfigsRequestResource
	names   map[string]bool // asked.ConfigNames
	configs []kmsg.DescribeConfigsResponseResourceConfig
}

func (d *describer) describe(s *Server) error {
	name := d.asked.ResourceName
	switch d.asked.ResourceType {
	case kmsg.ConfigResourceTypeTopic:
		return d.topic(s)
	case kmsg.ConfigResourceTypeBroker:
		if name == "" {
			d.allBrokers(s)
			return nil
		}
		if err := s.checkNodeName(name); err != nil {
			return err
		}
		d.broker(s)
	case kmsg.ConfigResourceTypeBrokerLogger:
		if err := s.checkNodeName(name); err != nil {
			return err
		}
		d.loggers(s)
	case kmsg.ConfigResourceTypeClientMetrics:
		if name == "" {
			return fmt.Errorf("the name of a client metrics resource must not be empty: %w", kerr.InvalidRequest)
		}
		d.clientMetrics(s)
	case kmsg.ConfigResourceTypeGroupConfig:
		if name == "" {
			return fmt.Errorf("the name of a group resource must not be empty: %w", kerr.InvalidRequest)
		}
		d.group(s)
	}
	return nil
}

// checkNodeName refuses all nodes but this one.
func (s *Server) checkNodeName(name string) error {
	if id, err := strconv.ParseInt(name, 10, 32); err != nil || int32(id) != s.Config.NodeID {
		return fmt.Errorf("this is node %d, not %q: %w", s.Config.NodeID, name, kerr.InvalidRequest)
	}
	return nil
}

func (d *describer) topic(s *Server) error {
	name := d.asked.ResourceName
	if why := metadata.TopicNameFault(name); why != "" {
		return fmt.Errorf("%s: %w", why, kerr.InvalidTopicException)
	}
	t := s.Image().Topic(name)
	if t == nil {
		return kerr.UnknownTopicOrPartition
	}
	effective := s.TopicConfig(name)
	for i := range config.TopicKeys {
		if key := &config.TopicKeys[i]; d.wants(key.Name) {
			value := s.describedValue(effective, key.Name, func() int { return mostReplicas(t) })
			d.add(key, &value, effective.Told(key.Name), false)
		}
	}
	return nil
}

// allBrokers lists what is set, and no more.
func (d *describer) allBrokers(s *Server) {
	for _, e := range s.Image().Config(metadata.ResourceBroker, "") {
		d.addSet(e, config.SourceDynamicDefault)
	}
}

// addSet adds a broker's key with the one value that it has been set to.
func (d *describer) addSet(e metadata.ConfigEntry, source config.Source) {
	if !d.wants(e.Key) {
		return
	}
	key := config.FindSettable(e.Key)
	if key == nil {
		key = &config.Key{Name: e.Key, Type: config.Password} // unknown: it may be a secret
	}
	d.add(key, &e.Value, []config.Entry{{Name: e.Key, Value: e.Value, Source: source}}, !config.IsDynamic(e.Key))
	if config.FindSettable(e.Key) == nil {
		unknown := &d.configs[len(d.configs)-1]
		unknown.ConfigType, unknown.Documentation = 0, nil
	}
}

func (d *describer) broker(s *Server) {
	dynamic := DynamicConfig(s.Config, s.Image())
	for _, key := range config.DescribedBrokerKeys() {
		if !d.wants(key.Name) {
			continue
		}
		var value *string
		if v, ok := s.Config.BrokerValue(key.Name, dynamic); ok {
			v = key.Normal(v)
			if isDerived(key.Name) {
				v = strconv.Itoa(int(s.Config.ReplicationFactor(key.Name, s.expectedBrokers())))
			}
			value = &v
		}
		d.add(key, value, config.Told(s.Config.BrokerChain(key.Name, dynamic), key.Name), !config.IsDynamic(key.Name))
	}
	for _, e := range s.Image().Config(metadata.ResourceBroker, s.nodeName) {
		if config.DescribedBroker(e.Key) == nil {
			d.addSet(e, config.SourceDynamicBroker)
		}
	}
}

func (d *describer) clientMetrics(s *Server) {
	for i := range config.ClientMetricsKeys {
		key := &config.ClientMetricsKeys[i]
		if !d.wants(key.Name) {
			continue
		}
		value, isSet := s.Image().ConfigValue(metadata.ResourceClientMetrics, d.asked.ResourceName, key.Name)
		var chain []config.Entry
		if !isSet {
			value = key.Default
		} else {
			chain = []config.Entry{{Name: key.Name, Value: key.Normal(value), Source: config.SourceClientMetrics}}
		}
		value = key.Normal(value)
		d.add(key, &value, chain, false)
	}
}

func (d *describer) group(s *Server) {
	dynamic := DynamicConfig(s.Config, s.Image())
	set := configsOf(s.Image(), kmsg.ConfigResourceTypeGroupConfig, d.asked.ResourceName)
	for i := range config.GroupKeys {
		key := &config.GroupKeys[i]
		if _, isSet := set[key.Name]; d.wants(key.Name) && (isSet || !key.Hidden) {
			chain := s.Config.GroupChain(key.Name, set, dynamic)
			value := key.Normal(chain[0].Value)
			d.add(key, &value, chain, false)
		}
	}
}

// wants reports whether a key was asked for: all are if none is named.
func (d *describer) wants(key string) bool {
	return len(d.asked.ConfigNames) == 0 || d.names[key]
}

func (d *describer) add(key *config.Key, value *string, chain []config.Entry, readOnly bool) {
	c := kmsg.NewDescribeConfigsResponseResourceConfig()
	c.Name, c.Value, c.ReadOnly, c.IsSensitive = key.Name, key.Shown(value), readOnly, key.Sensitive()
	c.Source = kmsg.ConfigSource(sourceOf(chain))
	c.ConfigType = kmsg.ConfigType(key.Type)
	if d.req.IncludeSynonyms {
		for _, e := range chain {
			c.ConfigSynonyms = append(c.ConfigSynonyms, kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{Name: e.Name, Value: key.Shown(&e.Value), Source: kmsg.ConfigSource(e.Source)})
		}
	}
	if d.req.IncludeDocumentation {
		doc := key.Documentation()
		c.Documentation = &doc
	}
	d.configs = append(d.configs, c)
}

// sourceOf is where the effective value of a chain comes from.
func sourceOf(chain []config.Entry) config.Source {
	if len(chain) == 0 {
		return config.SourceDefault
	}
	return chain[0].Source
}
