package verdict

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim/words"
)

var errNoSettings = errors.New("has no settings of a broker or a producer")

// readSources fails for want of settings only if no source has any.
func (r *reader) readSources(sources []Source) error {
	var errs, empty []error
	for _, s := range sources {
		if err := r.readSource(s); errors.Is(err, errNoSettings) {
			r.note("%v, and is ignored", err)
			empty = append(empty, err)
		} else {
			errs = append(errs, err)
		}
	}
	if len(errs) == 0 {
		return errors.Join(empty...)
	}
	return errors.Join(errs...)
}

func (r *reader) readSource(s Source) error {
	if s.IsTopic {
		r.readTopicSource(s)
		return nil
	}
	before := len(r.nodes)
	props := slices.DeleteFunc(slices.Clone(s.Properties), func(p config.Property) bool {
		return s.IsClient && isServers(keyOf(p.Key))
	})
	err := r.readProperties(s.Name, props)
	if len(props) < len(s.Properties) {
		if errors.Is(err, errNoSettings) {
			return fmt.Errorf("%s counts as an application, so it %w", s.Name, errNoSettings)
		}
		r.note("%s counts as an application, so its broker settings are ignored", s.Name)
	}
	r.hasRacks = r.hasRacks || s.HasRacks
	if err == nil && len(r.nodes) > before && s.Count > 0 {
		r.repeat(r.nodes[before], s)
	}
	for _, name := range s.Includes {
		if input := (Input{name, "settings"}); err == nil && !slices.Contains(r.inputs, input) {
			r.inputs = append(r.inputs, input)
		}
	}
	return err
}

// repeat makes the last node the first of a source's nodes. Those beyond the voters are brokers.
func (r *reader) repeat(first *node, s Source) {
	first.countFrom, r.inputs[len(r.inputs)-1].As = s.CountFrom, words.Count(s.Count, "node")
	if !first.hasRoles && len(first.voters) > 0 && first.id < 0 {
		r.note("%s has no process.roles; its nodes count as brokers only", s.Name)
	}
	for i := 1; i < s.Count; i++ {
		n := *first
		n.id = -1
		n.controller = n.controller && (len(n.voters) == 0 || i < len(n.voters))
		if n.broker || n.controller || !n.hasRoles {
			r.nodes = append(r.nodes, &n)
		}
	}
}

// readTopicSource takes the settings of the first topic.
func (r *reader) readTopicSource(s Source) {
	if at := slices.IndexFunc(r.inputs, func(i Input) bool { return i.As == "topic" }); at >= 0 {
		r.note("%s is ignored: the runs have one topic, %s", s.Name, r.inputs[at].Name)
		return
	}
	r.inputs = append(r.inputs, Input{s.Name, "topic"})
	for _, p := range s.Properties {
		switch {
		case slices.Contains(slices.Collect(maps.Values(topicKeys)), p.Key):
			if value, ok := r.fill(p); ok {
				r.topic[p.Key] = setting{value, p.Origin}
			}
		case config.FindTopic(p.Key) != nil:
			r.idle[p.Key] = true
		default:
			r.foreign++
		}
	}
}
