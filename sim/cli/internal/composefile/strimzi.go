package composefile

import (
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

func (d *document) isStrimzi() bool {
	return strings.HasPrefix(d.at("apiVersion").Value, "kafka.strimzi.io/")
}

// strimziCluster returns the Kafka resource, or nil. isOwn is false if d names another cluster.
func (d *document) strimziCluster() (cluster *document, isOwn bool) {
	named := d.at("metadata", "labels", "strimzi.io/cluster").Value
	for _, c := range d.documents {
		if c.isStrimzi() && c.kind == "Kafka" {
			return c, c == d || named == "" || named == c.name()
		}
	}
	return nil, true
}

// strimziSources reads a resource of the Strimzi operator. Node pools replace the replicas of the
// Kafka resource, and share its config.
func (d *document) strimziSources() []Source {
	s, replicas := Source{Name: d.kind + " " + d.name()}, d.at("spec", "replicas")
	switch cluster, isOwn := d.strimziCluster(); {
	case !isOwn:
	case d.kind == "Kafka":
		return d.counted(d.strimziNode(s.Name, "broker"), d.at("spec", "kafka", "replicas"))
	case d.kind == "KafkaNodePool":
		var roles []string
		for _, role := range d.items(d.at("spec", "roles")) {
			roles = append(roles, role.Value)
		}
		if cluster == nil {
			cluster = d // it has no config
		}
		s = cluster.strimziNode(s.Name, strings.Join(roles, ","))
		if cluster != d {
			cluster.isMerged, s.Includes = true, []string{"Kafka " + cluster.name()}
		}
		return d.counted(s, replicas)
	case d.kind == "KafkaTopic":
		s.IsTopic, s.Properties = true, d.settings(d.at("spec", "config"), 0)
		if replicas.Kind != 0 {
			s.Properties = append(s.Properties, d.property("replication.factor", replicas.Value, replicas))
		}
		return []Source{s}
	}
	return nil
}

// strimziNode returns a node of the Kafka resource d.
func (d *document) strimziNode(name, roles string) Source {
	return Source{Name: name, HasRacks: d.at("spec", "kafka", "rack").Kind != 0,
		Properties: slices.Concat(
			d.settings(d.at("spec", "kafka", "config"), 0),
			d.zookeeper(d.at("spec", "zookeeper", "replicas")),
			[]config.Property{{Key: "process.roles", Value: roles, Origin: name}})}
}
