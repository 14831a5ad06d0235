package composefile

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"go.yaml.in/yaml/v3"
)

// chartKeys are values of Bitnami's chart before it had the sections controller and broker.
var chartKeys = map[string]string{
	"defaultReplicationFactor":             "default.replication.factor",
	"offsetsTopicReplicationFactor":        "offsets.topic.replication.factor",
	"transactionStateLogReplicationFactor": "transaction.state.log.replication.factor",
	"transactionStateLogMinIsr":            "transaction.state.log.min.isr",
}

// chart is the values of a Helm chart of Kafka.
type chart struct{ *file }

// chart finds values with a number of nodes, as a dependency's or at the top level; else nil.
func (d *document) chart() *chart {
	if d.kind != "" {
		return nil
	}
	for _, root := range []*yaml.Node{d.at("kafka"), d.at("cp-kafka"), d.root} {
		c := &chart{&file{Reader: d.Reader, path: d.path, root: root}}
		props := c.settings(root, 0)
		isKafka := c.at("zookeeper").Kind != 0 || c.at("kraft").Kind != 0 ||
			c.at("defaultReplicationFactor").Kind != 0 ||
			hasMark(props, nodeMarks) && !isApplication(props) ||
			root != d.root && c.at("replicas").Kind == 0 // an application means its topics' replicas
		if c.hasSections() && (isKafka || c.hasKafkaSections(props)) || isKafka && c.count() != nil {
			return c
		}
	}
	return nil
}

func (c *chart) hasSections() bool {
	return c.at("controller", "replicaCount").Kind != 0 || c.at("broker", "replicaCount").Kind != 0
}

// hasKafkaSections tells Kafka's controller and broker from another chart's, such as ingress-nginx.
func (c *chart) hasKafkaSections(props []config.Property) bool {
	has := func(path ...string) bool { return c.at(path...).Kind != 0 }
	return has("controller") && has("broker") || has("controller", "controllerOnly") ||
		has("listeners", "client") || has("sasl") || has("provisioning", "topics") ||
		brokerImage.MatchString(c.at("image", "repository").Value) ||
		strings.Contains(strings.ToLower(filepath.Base(c.path)), "kafka") ||
		slices.ContainsFunc(props, func(p config.Property) bool { return config.IsKnown(p.Key) })
}

// count returns the number of brokers of a chart without sections, or nil.
func (c *chart) count() *yaml.Node {
	for _, key := range []string{"replicaCount", "replicas", "brokers"} {
		if n := c.at(key); n.Tag == "!!int" || key == "replicaCount" && n.Kind != 0 {
			return n
		}
	}
	return nil
}

func (d *document) helmSources() []Source {
	c := d.chart()
	d.note("%s: the chart's own defaults are unknown, so Kafka's apply; the output of helm "+
		"template has them", filepath.Base(d.path))
	shared := append(c.shared(), d.zookeeper(d.at("cp-zookeeper", "servers"))...)
	node := func(section, roles string) Source {
		return Source{Name: d.label + " (" + section + ")", Properties: slices.Concat(
			[]config.Property{c.property("process.roles", roles, c.root)},
			shared, c.settings(c.at(section), 0))}
	}
	kraft := c.at("kraft", "enabled").Value
	switch {
	case c.hasSections():
	case kraft == "true":
		return c.counted(node("broker", "broker,controller"), c.count())
	default:
		return c.counted(node("broker", "broker"), c.count())
	}
	var all []Source
	if kraft != "false" {
		s := node("controller", "broker,controller")
		if c.at("controller", "controllerOnly").Value == "true" {
			s = node("controller", "controller")
		}
		s.Count, s.CountFrom = 3, "the default of Bitnami's chart"
		all = c.counted(s, c.at("controller", "replicaCount"))
	}
	if count := c.at("broker", "replicaCount"); count.Kind != 0 {
		all = append(all, c.counted(node("broker", "broker"), count)...)
	}
	return all
}

// shared returns the settings of all nodes.
func (c *chart) shared() (props []config.Property) {
	for _, e := range c.entries(c.root, 0) {
		switch name, key := e.key.Value, chartKeys[e.key.Value]; {
		case name == "controller" || name == "broker" || name == "metrics":
		case name == "provisioning" || name == "topics":
			c.note("%s: the chart's topics are ignored; use --topic", c.origin(e.key.Line))
		case name == "zookeeper":
			if c.get(e.value, "enabled").Value != "false" {
				props = append(props, c.zookeeper(c.get(e.value, "replicaCount"))...)
			}
		case c.hasSections() && (key != "" || name == "replicaCount"):
			c.note("%s: a chart with controller and broker ignores %s", c.origin(e.key.Line), name)
		case key != "":
			props = append(props, c.property(key, e.value.Value, e.key))
		case config.FindBroker(name) != nil && e.value.Kind == yaml.ScalarNode:
			props = append(props, c.property(name, e.value.Value, e.key))
		default:
			props = append(props, c.settings(e.value, 0)...)
		}
	}
	return props
}
