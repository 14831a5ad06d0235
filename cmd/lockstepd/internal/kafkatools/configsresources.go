package kafkatools

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type configEntry = kmsg.DescribeConfigsResponseResourceConfig

// resourceOf returns the resource type of an entity type, and the source of its own configs.
func resourceOf(kind string) (kmsg.ConfigResourceType, kmsg.ConfigSource) {
	switch kind {
	case "topics":
		return kmsg.ConfigResourceTypeTopic, kmsg.ConfigSourceDynamicTopicConfig
	case "brokers":
		return kmsg.ConfigResourceTypeBroker, kmsg.ConfigSourceDynamicBrokerConfig
	case "broker-loggers":
		return kmsg.ConfigResourceTypeBrokerLogger, kmsg.ConfigSourceDynamicBrokerLoggerConfig
	case "groups":
		return kmsg.ConfigResourceTypeGroupConfig, kmsg.ConfigSourceGroupConfig
	}
	return kmsg.ConfigResourceTypeClientMetrics, kmsg.ConfigSourceClientMetricsConfig
}

func (t *configsTool) alterResource(ctx context.Context, client *kgo.Client, e entity) error {
	x := kmsg.NewIncrementalAlterConfigsRequestResource()
	x.ResourceType, _ = resourceOf(e.kind)
	x.ResourceName = e.name
	for _, s := range t.add {
		x.Configs = append(x.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{
			Name: s.key, Value: &s.value, Op: kmsg.IncrementalAlterConfigOpSet,
		})
	}
	for _, key := range t.remove {
		x.Configs = append(x.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{
			Name: key, Op: kmsg.IncrementalAlterConfigOpDelete,
		})
	}
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Resources = append(req.Resources, x)
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for _, r := range resp.Resources {
		if err := responseError(r.ErrorCode, r.ErrorMessage); err != nil {
			return err
		}
	}
	return nil
}

func (t *configsTool) describeResources(ctx context.Context, client *kgo.Client, e entity) error {
	names, err := namesOf(ctx, kadm.NewClient(client), e)
	if err != nil {
		return err
	}
	resourceType, ownSource := resourceOf(e.kind)
	resources, err := describeConfigs(ctx, client, resourceType, names)
	if err != nil {
		return err
	}
	for _, r := range resources {
		if err := responseError(r.ErrorCode, r.ErrorMessage); err != nil {
			return fmt.Errorf("%s %s: %w", singular(e.kind), r.ResourceName, err)
		}
		source := ownSource
		switch {
		case r.ResourceName == "":
			source = kmsg.ConfigSourceDynamicDefaultBrokerConfig
			printf(t.stdout, "Default configs for %s in the cluster are:\n", e.kind)
		case t.has("all"):
			printf(t.stdout, "All configs for %s %s are:\n", singular(e.kind), r.ResourceName)
		default:
			printf(t.stdout, "Dynamic configs for %s %s are:\n", singular(e.kind), r.ResourceName)
		}
		for _, c := range r.Configs {
			if c.Source == source || t.has("all") {
				t.printConfig(&c)
			}
		}
	}
	return nil
}

func (t *configsTool) printConfig(c *configEntry) {
	var synonyms []string
	for _, s := range c.ConfigSynonyms {
		source := s.Source.String()
		if s.Source == kmsg.ConfigSourceGroupConfig || s.Source == kmsg.ConfigSourceClientMetricsConfig {
			source = "DYNAMIC_" + source // the name in Kafka's output
		}
		synonyms = append(synonyms, fmt.Sprintf("%s:%s=%s", source, s.Name, orElse(s.Value, "null")))
	}
	printf(t.stdout, "  %s=%s sensitive=%t synonyms={%s}\n",
		c.Name, orElse(c.Value, "null"), c.IsSensitive, strings.Join(synonyms, ", "))
}

// namesOf returns an entity's name or, if it has none, the names of all topics or brokers.
func namesOf(ctx context.Context, admin *kadm.Client, e entity) (names []string, err error) {
	switch {
	case e.named:
		return []string{e.name}, nil
	case e.kind == "topics":
		topics, err := admin.ListTopicsWithInternal(ctx)
		return topics.Names(), err
	}
	brokers, err := admin.ListBrokers(ctx)
	for _, b := range brokers {
		names = append(names, fmt.Sprint(b.NodeID))
	}
	return append(names, ""), err
}

// describeConfigs returns resources in the order of their names, each with its configs sorted.
func describeConfigs(
	ctx context.Context, client *kgo.Client, kind kmsg.ConfigResourceType, names []string,
) (all []kmsg.DescribeConfigsResponseResource, err error) {
	for batch := range slices.Chunk(names, resourcesPerRequest) {
		req := kmsg.NewPtrDescribeConfigsRequest()
		req.IncludeSynonyms = true
		for _, name := range batch {
			req.Resources = append(req.Resources,
				kmsg.DescribeConfigsRequestResource{ResourceType: kind, ResourceName: name})
		}
		resp, err := req.RequestWith(ctx, client)
		if err != nil {
			return nil, err
		}
		all = append(all, resp.Resources...)
	}
	for _, r := range all {
		slices.SortFunc(r.Configs, func(a, b configEntry) int { return strings.Compare(a.Name, b.Name) })
	}
	slices.SortFunc(all, func(a, b kmsg.DescribeConfigsResponseResource) int {
		return strings.Compare(a.ResourceName, b.ResourceName)
	})
	return all, nil
}
