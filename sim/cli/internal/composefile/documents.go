package composefile

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"go.yaml.in/yaml/v3"
)

// document is YAML that is no compose file. Documents refer to each other, so they become sources
// only after all files are read.
type document struct {
	*file
	label    string
	kind     string            // of a Kubernetes resource
	found    []config.Property // anywhere in it
	isMerged bool              // into the sources of another document

	configMaps []string // that its pods use
}

func (f *file) addDocument(label string) error {
	d := &document{file: f, label: label, kind: f.at("kind").Value, found: f.settings(f.root, 0)}
	if d.kind == "List" { // kubectl get -o yaml
		for i, item := range f.items(f.at("items")) {
			part := &file{Reader: f.Reader, path: f.path, root: item}
			if err := part.addDocument(fmt.Sprintf("%s (item %d)", label, i+1)); err != nil {
				return err
			}
		}
		return nil
	}
	charts := d.lockstepChart()
	if len(charts) > 1 {
		return fmt.Errorf("%s has the values of %d clusters: pass those of one", label, len(charts))
	}
	if d.isCluster() {
		at := slices.IndexFunc(f.documents, (*document).isCluster)
		isLayer := at >= 0 && charts != nil && f.documents[at].lockstepChart() != nil
		if at >= 0 && !isLayer {
			return fmt.Errorf("%s and %s each describe a cluster: pass one of them, or for layered "+
				"Helm values the output of helm template", f.documents[at].label, label)
		}
	}
	f.documents = append(f.documents, d)
	return nil
}

func (d *document) isCluster() bool {
	return d.isStrimzi() && d.kind == "Kafka" || d.lockstepChart() != nil || d.chart() != nil
}

func (d *document) name() string { return d.at("metadata", "name").Value }

// at returns the node at a path from the root, or an empty one.
func (f *file) at(path ...string) *yaml.Node {
	n := f.root
	for _, key := range path {
		n = f.get(n, key)
	}
	return n
}

// documentSources also notes the documents that contribute nothing.
func (r *Reader) documentSources() (all []Source) {
	sources := make([][]Source, len(r.documents))
	for i, d := range r.documents {
		r.steps = 0 // Read has bounded the aliases, and each document looks at all others
		sources[i] = d.sources()
	}
	var ignored []string
	for i, d := range r.documents {
		switch {
		case d.isMerged || d.root.Tag == "!!null":
		case len(sources[i]) > 0:
			all = append(all, sources[i]...)
			d.noteEphemeralStorage()
		case d.kind != "":
			ignored = append(ignored, strings.TrimSpace(d.kind+" "+d.name()))
		default:
			ignored = append(ignored, d.label)
		}
	}
	if len(ignored) > 0 {
		r.note("ignored documents: %s", strings.Join(ignored, ", "))
	}
	return all
}

func (d *document) sources() []Source {
	isSpring := func(e entry) bool { return strings.HasPrefix(e.key.Value+".", "spring.") }
	s := Source{Name: d.label, Properties: d.found}
	s.IsClient = d.kind == "Job" || d.kind == "CronJob" || isApplication(d.found)
	switch {
	case d.isStrimzi():
		return d.strimziSources()
	case d.kind == "StatefulSet" || d.kind == "Deployment":
		return d.workloadSources()
	case d.lockstepChart() != nil:
		return d.lockstepSources()
	case d.chart() != nil:
		return d.helmSources()
	case (&chart{d.file}).hasSections():
		d.note("%s: replicaCount is ignored, because nothing shows that the chart is Kafka's; "+
			"if it is, put kafka in the file's name", d.label)
	case slices.ContainsFunc(d.entries(d.root, 0), isSpring):
		s.Properties = d.kafkaPaths("", d.root, 0)
	default:
		d.noteUnknownChart()
	}
	if len(s.Properties) == 0 {
		return nil
	}
	return []Source{s}
}

// kafkaPaths returns an application's Kafka settings, each with its whole path as the key.
func (f *file) kafkaPaths(prefix string, n *yaml.Node, depth int) (props []config.Property) {
	for _, e := range f.entries(n, depth) {
		if path := prefix + e.key.Value; e.value.Kind == yaml.MappingNode {
			props = append(props, f.kafkaPaths(path+".", e.value, depth+1)...)
		} else if strings.Contains(path, "kafka") {
			props = append(props, f.property(path, e.value.Value, e.key))
		}
	}
	return props
}

func (f *file) property(key, value string, at *yaml.Node) config.Property {
	return config.Property{Key: key, Value: value, Origin: f.origin(at.Line)}
}

// counted gives a source the number of nodes in count, if it has one. It returns no source for 0.
func (f *file) counted(s Source, count *yaml.Node) []Source {
	switch n, err := strconv.Atoi(count.Value); {
	case count.Kind == 0:
	case err != nil || n < 0:
		f.note("%s: the number of nodes is not a count, and is ignored", f.origin(count.Line))
		s.Count = 0
	case n == 0:
		return nil
	default:
		s.Count, s.CountFrom = min(n, maxReplicas), f.origin(count.Line)
	}
	return []Source{s}
}

// zookeeper returns a zookeeper.connect with as many servers as count has.
func (f *file) zookeeper(count *yaml.Node) []config.Property {
	n, _ := strconv.Atoi(count.Value)
	if n < 1 {
		return nil
	}
	servers := strings.Repeat("server,", min(n, maxReplicas))
	return []config.Property{f.property("zookeeper.connect", servers, count)}
}
