package verdict

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

// File is the text of a server.properties or of a producer's properties, and what to call it.
type File struct {
	Name string `json:"name"`
	Text string `json:"text"`
}

// reader gathers what files say, and what to tell of them.
type reader struct {
	profile config.Property // defaults.profile, unless a file sets it

	nodes    []*node
	producer map[string]setting
	topic    map[string]setting // the topic's own settings
	client   string             // the producer's file
	idle     map[string]bool    // keys of Kafka's that no run knows
	foreign  int                // lines whose keys are none of Kafka's
	notes    []string
	inputs   []Input

	hasRacks    bool // the brokers get a broker.rack that no file has
	hasAcksFlag bool
}

// setting is a value, and where it comes from.
type setting struct{ value, origin string }

func (r *reader) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(r.notes, text) {
		r.notes = append(r.notes, text)
	}
}

// read takes a file in. No message repeats a line that it did not understand: it may hold a
// password.
func (r *reader) read(f File) error {
	if isTopic, err := r.readDescribed(f); isTopic {
		return err
	}
	props, err := config.ParseProperties(f.Name, f.Text)
	if err != nil {
		return fmt.Errorf("%s is not a properties file: a line has no key before its value", f.Name)
	}
	if err := readYAMLLines(f.Name, props); err != nil {
		return err
	}
	if slices.ContainsFunc(props, isHelmValue) {
		r.note("%s looks like Helm values, but counts as one node without a chart's defaults; "+
			"lockstep verdict reads the values from a .yaml file", f.Name)
	}
	return r.readProperties(f.Name, props)
}

// isHelmValue reports whether a line of YAML begins a section of a chart's values, or names an
// image as charts do.
func isHelmValue(p config.Property) bool {
	isSection := p.Value == "" || strings.HasPrefix(p.Value, "{")
	return p.Key == "repository" ||
		isSection && slices.Contains([]string{"image", "brokers", "controllers"}, p.Key)
}

// readYAMLLines makes properties of lines that were copied from one service of a compose file. It
// rejects what only a YAML parser can read, which the web UI does not have.
func readYAMLLines(name string, props []config.Property) error {
	seen := map[string]bool{}
	for i := range props {
		p := &props[i]
		if p.Key == "-" || keyOf(p.Key) != p.Key {
			p.Value, _, _ = strings.Cut(p.Value, " #")
			p.Value = strings.TrimSpace(p.Value)
		}
		if p.Key == "-" { // an item of a list
			p.Key, p.Value, _ = strings.Cut(plain(p.Value), "=")
		}
		key := keyOf(p.Key)
		identifies := key != p.Key && slices.Contains([]string{"node.id", "broker.id", "process.roles"}, key)
		if identifies && seen[key] || p.Key == "<<" {
			return fmt.Errorf("%s has several nodes or merge keys: give the variables of each node "+
				"separately, or run lockstep verdict on the compose file", name)
		}
		seen[key] = true
	}
	return nil
}

func (r *reader) readProperties(name string, props []config.Property) error {
	for i, p := range props {
		props[i].Key, props[i].Value = keyOf(p.Key), plain(p.Value)
	}
	has := func(is func(key string) bool) bool {
		return slices.ContainsFunc(props, func(p config.Property) bool { return is(p.Key) })
	}
	switch {
	case has(isServers):
		return r.readServer(name, props)
	case has(func(key string) bool { return slices.Contains(workerMarks, key) }):
		return fmt.Errorf("%s configures Kafka Connect; a broker's server.properties is needed", name)
	case has(func(key string) bool { return slices.Contains(clientMarks, clientKey(key)) }):
		return r.readClient(name, props)
	}
	return fmt.Errorf("%s %w", name, errNoSettings)
}

// fill gives a value. One that a tool has to fill in counts only if it says itself what it is
// otherwise.
func (r *reader) fill(p config.Property) (value string, ok bool) {
	if !isPlaceholder(p.Value) {
		return p.Value, true
	}
	if value, ok = fallback(p.Value); ok {
		r.note("%s: %s is a placeholder, and counts as its default %s", p.Origin, p.Key, value)
		return value, true
	}
	r.note("%s: %s is a placeholder, and does not count", p.Origin, p.Key)
	return "", false
}

// pass takes note of a key that no run knows. The names of foreign keys are not repeated: the
// second line of a password is such a key.
func (r *reader) pass(p config.Property) {
	switch meant := config.Meant(p.Key); {
	case strings.HasPrefix(p.Key, "listener.name."):
		r.idle["listener.name.*"] = true // a name of the user's follows
	case strings.HasPrefix(p.Key, "config.providers."):
		r.idle["config.providers.*"] = true
	case config.FindTopic(p.Key) != nil && config.FindBroker(p.Key) == nil:
		r.note("%s: %s is a topic's key, and has no effect in a broker's file", p.Origin, p.Key)
	case p.Key == "log.dirs" && strings.Contains(p.Value, ","):
		r.note("%s: in the runs each broker has one disk, and not several", p.Origin)
	case p.Key == config.KeyTieredStorage && strings.EqualFold(strings.TrimSpace(p.Value), "true"):
		r.note("%s: the runs' topic is not tiered, so they show no failure of the object store", p.Origin)
	case p.Key == remoteMetadataReplicas && strings.TrimSpace(p.Value) == "1":
		r.note("%s: the metadata of remote segments has one replica; a lost disk makes remote "+
			"records unreadable, which the runs do not show", p.Origin)
	case config.IsKnown(p.Key):
		r.idle[p.Key] = true
	case slices.Contains(ofProducers, clientKey(p.Key)):
		r.note("%s: a producer's %s is ignored among a broker's settings", p.Origin, clientKey(p.Key))
	case p.Key == "replicas" || p.Key == "replicaCount":
		r.note("%s: %s is ignored; lockstep verdict reads it from a valid .yaml file", p.Origin, p.Key)
	case meant != "":
		r.note("%s: Kafka ignores this key; %s was meant", p.Origin, meant)
	default:
		r.foreign++
	}
}
