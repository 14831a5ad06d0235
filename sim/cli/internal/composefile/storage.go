package composefile

import "go.yaml.in/yaml/v3"

// noteEphemeralStorage notes the volumes of Strimzi or a Helm chart that are deleted with the pod.
func (d *document) noteEphemeralStorage() {
	noteIf := func(n *yaml.Node, value string) {
		if n.Value == value {
			d.note("%s: ephemeral storage is ignored: the runs have persistent disks, but a pod "+
				"that is replaced loses its data, as when a disk dies", d.origin(n.Line))
		}
	}
	if spec := d.at("spec"); d.isStrimzi() {
		for _, nodes := range []*yaml.Node{spec, d.get(spec, "kafka"), d.get(spec, "zookeeper")} {
			storage := d.get(nodes, "storage")
			for _, volume := range append(d.items(d.get(storage, "volumes")), storage) {
				noteIf(d.get(volume, "type"), "ephemeral")
			}
		}
	} else if c := d.chart(); c != nil {
		noteIf(c.at("persistence", "enabled"), "false")
		for _, section := range []string{"controller", "broker", "zookeeper"} {
			noteIf(c.at(section, "persistence", "enabled"), "false")
		}
	}
}
