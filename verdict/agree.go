package verdict

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
)

// of are the nodes that obey a key: those with the role, or all if no file says which nodes have
// it.
func (a *answer) of(who role) (nodes []*node) {
	for _, n := range a.nodes {
		if !n.hasRoles || who == brokers && n.broker || who == controllers && n.controller {
			nodes = append(nodes, n)
		}
	}
	if len(nodes) == 0 {
		return a.nodes
	}
	return nodes
}

// agree finds files that contradict each other.
func (a *answer) agree() error {
	var errs []error
	for i, n := range a.nodes {
		for _, other := range a.nodes[:i] {
			if n.id >= 0 && n.id == other.id {
				errs = append(errs, fmt.Errorf("%s and %s both have node.id %d; each node needs its own",
					other.file, n.file, n.id))
			}
			if len(n.voters) > 0 && len(other.voters) > 0 && !slices.Equal(n.voters, other.voters) {
				errs = append(errs, fmt.Errorf("controller.quorum.voters has different ids in %s and %s",
					other.file, n.file))
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(obeyed)) {
		errs = append(errs, a.agreeOn(key))
	}
	return errors.Join(errs...)
}

// agreeOn finds nodes that have different values of a key. Which value counts would depend on which
// node leads.
func (a *answer) agreeOn(key string) error {
	if _, isOverruled := a.topic[topicKey(key)]; isOverruled {
		return nil
	}
	nodes := a.of(obeyed[key])
	for _, n := range nodes[min(1, len(nodes)):] {
		first, value := nodes[0].value(key), n.value(key)
		if value != first {
			return fmt.Errorf("%s is %s in %s and %s in %s; the value of the current leader applies, so make them the same",
				key, first, nodes[0].origin(key), value, n.origin(key))
		}
	}
	return nil
}

// value is what a node has for a key, given or by default.
func (n *node) value(key string) string {
	if config.FindTopic(topicKey(key)) != nil {
		return n.config.TopicConfig(nil, config.Dynamic{}).Value(topicKey(key))
	}
	value, _ := n.config.Value(key)
	return value
}

// origin is where a node has the value of a key from.
func (n *node) origin(key string) string {
	return cmp.Or(n.given[key], n.file+" (by default)")
}

// value is an obeyed key's, on which the nodes agree, or the model's default.
func (a *answer) value(key string) string {
	n := a.firstOf(obeyed[key])
	value := n.value(key)
	if n.derives(key) {
		value = "1" // until deriveReplicas knows the brokers
	}
	shown := value
	if value == forever {
		shown = "never"
	}
	a.use(key, shown, cmp.Or(n.given[key], "default"))
	return value
}

// firstOf is a node with a role, or one without a file.
func (a *answer) firstOf(who role) *node {
	if nodes := a.of(who); len(nodes) > 0 {
		return nodes[0]
	}
	c, _, _ := config.Parse([]config.Property{a.profile}) // Read has chosen a valid value
	return &node{config: c}
}

// derives reports whether the default of a key depends on the number of brokers.
func (n *node) derives(key string) bool {
	return strings.HasSuffix(key, ".replication.factor") && n.given[key] == "" &&
		!n.config.HasKafkaDefaults()
}

// forever is how Kafka says that something never happens: its greatest number.
const forever = "9223372036854775807"

// number is a number's value. config.Parse has checked it.
func (a *answer) number(key string) int64 {
	n, _ := strconv.ParseInt(a.value(key), 10, 64)
	return n
}

// millis is a time's value.
func (a *answer) millis(key string) time.Duration {
	return config.Duration(a.number(key), time.Millisecond)
}
