package composefile

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"go.yaml.in/yaml/v3"
)

// workloadSources reads a StatefulSet or a Deployment, with the ConfigMaps that its pods use.
func (d *document) workloadSources() []Source {
	pod := d.at("spec", "template", "spec")
	var shared, own []config.Property
	runsKafka, hasRacks := false, false
	for _, volume := range d.items(d.get(pod, "volumes")) {
		shared = append(shared, d.configMap(d.get(volume, "configMap")).found...)
	}
	for _, container := range d.items(d.get(pod, "containers")) {
		for _, from := range d.items(d.get(container, "envFrom")) {
			shared = append(shared, d.configMap(d.get(from, "configMapRef")).found...)
		}
		runsKafka = runsKafka || d.runsKafka(container)
		hasRacks = hasRacks || d.hasZoneAsRack(container)
		own = slices.Concat(own, d.references(container), d.overrides(container))
	}
	s := Source{Name: d.kind + " " + d.name(), Properties: slices.Concat(shared, d.found, own)}
	// An application's Deployment may use the brokers' ConfigMap.
	isNode := hasMark(slices.Concat(d.found, own), identityMarks) ||
		d.kind == "StatefulSet" && hasMark(shared, identityMarks) ||
		runsKafka && !isApplication(s.Properties)
	s.IsClient, s.Includes, s.HasRacks = !isNode, d.configMaps, hasRacks
	if !hasMark(s.Properties, nodeMarks) { // a tool or an application
		s.Properties = slices.DeleteFunc(s.Properties, func(p config.Property) bool {
			return p.Key == "KAFKA_ZOOKEEPER_CONNECT"
		})
	}
	if len(s.Properties) == 0 {
		return nil
	}
	s.Count, s.CountFrom = 1, "Kubernetes' default"
	return d.counted(s, d.at("spec", "replicas"))
}

// runsKafka reports whether a container has a broker's image or start script.
func (d *document) runsKafka(container *yaml.Node) bool {
	words := slices.Concat(d.items(d.get(container, "command")), d.items(d.get(container, "args")))
	starts := func(word *yaml.Node) bool { return strings.Contains(word.Value, "kafka-server-start") }
	return brokerImage.MatchString(d.get(container, "image").Value) ||
		slices.ContainsFunc(words, starts)
}

// hasZoneAsRack reports whether a container's broker.rack is the zone label of its pod.
func (d *document) hasZoneAsRack(container *yaml.Node) bool {
	return slices.ContainsFunc(d.items(d.get(container, "env")), func(v *yaml.Node) bool {
		variable := &file{Reader: d.Reader, root: v}
		field := variable.at("valueFrom", "fieldRef", "fieldPath").Value
		return strings.HasSuffix(variable.at("name").Value, "_BROKER_RACK") &&
			strings.Contains(field, "topology.kubernetes.io/zone")
	})
}

// configMap returns the ConfigMap that a reference names, or an empty document.
func (d *document) configMap(ref *yaml.Node) *document {
	if name := d.get(ref, "name"); name.Kind != 0 {
		for _, m := range d.documents {
			if m.kind == "ConfigMap" && m.name() == name.Value {
				m.isMerged, d.configMaps = true, append(d.configMaps, "ConfigMap "+m.name())
				return m
			}
		}
		d.note("%s: ConfigMap %s is not in the files", d.origin(name.Line), name.Value)
	}
	return &document{file: &file{Reader: d.Reader}}
}

// references returns a container's variables with valueFrom. An unknown value is a placeholder.
func (d *document) references(container *yaml.Node) (props []config.Property) {
	for _, v := range d.items(d.get(container, "env")) {
		name, from := d.get(v, "name"), d.get(v, "valueFrom")
		if from.Kind == 0 || !strings.Contains(name.Value, "KAFKA_") {
			continue
		}
		ref := d.get(from, "configMapKeyRef")
		p, m := d.property(name.Value, "${valueFrom}", name), d.configMap(ref)
		if value := m.at("data", d.get(ref, "key").Value); value.Kind != 0 {
			p = m.property(name.Value, value.Value, value)
		}
		props = append(props, p)
	}
	return props
}

var override = regexp.MustCompile(`--override[\s=]+["']?([a-z.]+)=["']?([^\s"';]+)`)

// overrides returns the --override arguments of kafka-server-start.sh.
func (d *document) overrides(container *yaml.Node) (props []config.Property) {
	for _, key := range []string{"command", "args"} {
		for _, word := range d.items(d.get(container, key)) {
			for _, m := range override.FindAllStringSubmatch(word.Value, -1) {
				props = append(props, d.property(m[1], m[2], word))
			}
		}
	}
	return props
}
