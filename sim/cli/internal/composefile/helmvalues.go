package composefile

import (
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// helmBooleans are those of YAML 1.1, which Helm reads. The YAML library reads YAML 1.2.
var helmBooleans = map[string][]string{
	"true":  strings.Fields("y Y yes Yes YES on On ON true True TRUE"),
	"false": strings.Fields("n N no No NO off Off OFF false False FALSE"),
}

// helmScalar returns a copy of a node with the tag and the text that a chart's template gets.
// A null has no text, and a number is decimal.
func helmScalar(n *yaml.Node) *yaml.Node {
	out := *n
	for text, spellings := range helmBooleans { // order: at most one matches
		if (n.Style == 0 || n.Tag == "!!bool") && slices.Contains(spellings, n.Value) {
			out.Tag, out.Value = "!!bool", text
		}
	}
	var number float64
	if n.Tag == "!!null" {
		out.Value = ""
	} else if (n.Tag == "!!int" || n.Tag == "!!float") && n.Decode(&number) == nil {
		out.Tag, out.Value = "!!float", strconv.FormatFloat(number, 'f', -1, 64)
	}
	return &out
}

// helmEntries returns those of a mapping. For Helm the last of equal keys counts, even if a merge
// key has brought it.
func (f *file) helmEntries(n *yaml.Node) (all []entry) {
	if n.Kind != yaml.MappingNode {
		return nil
	}
	for pair := range slices.Chunk(n.Content, 2) {
		all = append(all, f.entries(&yaml.Node{Kind: yaml.MappingNode, Content: pair}, 0)...)
	}
	seen := map[string]bool{}
	var last []entry
	for _, e := range slices.Backward(all) {
		if !seen[e.key.Value] {
			seen[e.key.Value], last = true, append(last, e)
		}
	}
	slices.Reverse(last)
	return last
}

// helmAt returns the value at a path such as "brokers.count", or an empty node.
func (f *file) helmAt(path string) *yaml.Node {
	n := f.root
	for key := range strings.SplitSeq(path, ".") {
		entries := f.helmEntries(n)
		at := slices.IndexFunc(entries, func(e entry) bool { return e.key.Value == key })
		if at < 0 {
			return &yaml.Node{}
		}
		n = entries[at].value
	}
	return helmScalar(n)
}

// helmLayers are the values of one chart, in the order of Helm's -f flags.
type helmLayers []*file

// find returns the value at a path, and the last layer that sets it or removes it with a null.
func (layers helmLayers) find(path string) (*file, *yaml.Node) {
	section, _, _ := strings.Cut(path, ".")
	for _, f := range slices.Backward(layers) {
		if n := f.helmAt(path); n.Kind != 0 {
			return f, n
		}
		if n := f.helmAt(section); n.Tag == "!!null" {
			return f, n
		}
	}
	return layers[0], &yaml.Node{}
}
