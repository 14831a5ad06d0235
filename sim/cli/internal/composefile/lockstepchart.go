package composefile

import (
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"go.yaml.in/yaml/v3"
)

const lockstepDefault = "the default of Lockstep's chart"

// lockstepSources returns the nodes that the chart makes of its defaults and of the values in all
// documents. The first of those documents returns them.
func (d *document) lockstepSources() []Source {
	if d.isMerged {
		return nil
	}
	var values helmLayers
	for _, other := range d.documents {
		if layer := other.lockstepChart(); layer != nil {
			values, other.isMerged = append(values, layer...), other != d
			d.note("%s has values of Lockstep's chart, whose nodes --model lockstepd models",
				other.label)
		}
	}
	if f, n := values.find("enabled"); n.Value == "false" && f.root != d.root {
		d.note("%s: Lockstep's chart is switched off", f.origin(n.Line))
		return nil
	}
	return values.nodes(d.label)
}

func (layers helmLayers) nodes(label string) []Source {
	first, shared := layers[0], layers.properties()
	hasRacks := layers.isTrue("racks.fromZones")
	nodes := func(section, roles string, more ...config.Property) []Source {
		more = append(more, first.property("process.roles", roles, first.root))
		f, count := layers.find(section + ".count")
		return f.counted(Source{
			Name: label + " (" + section + ")", Count: 3, CountFrom: lockstepDefault,
			Properties: slices.Concat(shared, more), HasRacks: hasRacks,
		}, f.unlessNull(section+".count", count))
	}
	controllers := nodes("controllers", "controller")
	if len(controllers) == 0 || layers.isTrue("controllers.separate") {
		return append(controllers, nodes("brokers", "broker")...)
	}
	var voters []string // the first brokers
	for id := range controllers[0].Count {
		voters = append(voters, strconv.Itoa(id)+"@host:9093")
	}
	return nodes("brokers", "broker,controller",
		first.property("controller.quorum.voters", strings.Join(voters, ","), first.root))
}

// properties returns the settings of all nodes. A later one overrides an earlier one.
func (layers helmLayers) properties() []config.Property {
	props := layers.replication()
	for _, f := range layers {
		for _, e := range f.helmEntries(f.unlessNull("config", f.helmAt("config"))) {
			if n := f.unlessNull("a key of config", helmScalar(e.value)); n.Kind == yaml.ScalarNode {
				props = append(props, f.property(e.key.Value, strings.TrimSpace(n.Value), e.key))
			}
		}
	}
	f, env := layers.find("extraEnv")
	props = append(props, f.settings(env, 0)...)
	if f, bucket := layers.find("tieredStorage.bucket"); bucket.Value != "" {
		props = append(props, f.property(config.KeyTieredStorage, "true", bucket))
	}
	return props
}

// replication returns the keys that the chart derives from the number of brokers.
func (layers helmLayers) replication() []config.Property {
	const offsets = "offsets.topic.replication.factor"
	_, separate := layers.find("controllers.separate")
	switch _, count := layers.find("brokers.count"); {
	case count.Value == "2", count.Value == "1" && separate.Value == "true":
		return []config.Property{{Key: offsets, Value: count.Value, Origin: lockstepDefault}}
	case count.Value == "1":
		return nil
	}
	return []config.Property{
		{Key: "default.replication.factor", Value: "3", Origin: lockstepDefault},
		{Key: "min.insync.replicas", Value: "2", Origin: lockstepDefault},
	}
}

// isTrue reads a boolean whose default is false.
func (layers helmLayers) isTrue(path string) bool {
	f, n := layers.find(path)
	if n.Kind != 0 && n.Tag != "!!null" && n.Tag != "!!bool" {
		f.note("%s: Helm rejects %s, which must be true or false without quotes",
			f.origin(n.Line), path)
	}
	return n.Value == "true"
}

// unlessNull returns an empty node for a null, where the chart's schema rejects one.
func (f *file) unlessNull(name string, n *yaml.Node) *yaml.Node {
	if n.Tag != "!!null" {
		return n
	}
	f.note("%s: Helm rejects null for %s; the default applies", f.origin(n.Line), name)
	return &yaml.Node{}
}
