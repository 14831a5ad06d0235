package verdict

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/core/config"
)

// node is what a server.properties says of one node. Nothing else of the file is kept.
type node struct {
	file               string
	countFrom          string // the origin of the number of such nodes; empty: unknown
	id                 int32  // -1: the file does not say
	broker, controller bool
	hasRoles           bool
	rack               string
	voters             []int32           // ids of controller.quorum.voters, sorted
	bootstrap          int               // controllers that the file names without their ids
	zookeeper          int               // servers that zookeeper.connect names
	config             *config.Config    // of the obeyed keys alone
	given              map[string]string // those that the file has, with their lines
}

// voterIDs matches voters whose ids are given, even if their hosts are placeholders.
var voterIDs = regexp.MustCompile(`^\d+@[^,]+(,\s*\d+@[^,]+)*$`)

// readServer takes over what a server.properties says.
func (r *reader) readServer(name string, props []config.Property) error {
	n := &node{file: name, id: -1, given: map[string]string{}}
	taken := []config.Property{r.profile}
	var errs []error
	for _, p := range props {
		if p.Key == "zookeeper.session.timeout.ms" {
			r.note("%s: %s counts as broker.session.timeout.ms", p.Origin, p.Key)
			p.Key = "broker.session.timeout.ms"
		}
		_, isObeyed := obeyed[p.Key]
		if !isObeyed && !slices.Contains(shaping, p.Key) {
			r.pass(p)
			continue
		}
		value, isFilled := p.Value, true
		if p.Key != "controller.quorum.voters" || !voterIDs.MatchString(p.Value) {
			value, isFilled = r.fill(p)
		}
		switch {
		case !isFilled:
		case isObeyed:
			p.Value = value
			n.given[p.Key] = p.Origin
			taken = append(taken, p)
		default:
			errs = append(errs, n.shape(p, value))
		}
	}
	var err error
	n.config, _, err = config.Parse(taken)
	r.nodes, r.inputs = append(r.nodes, n), append(r.inputs, Input{name, "1 node"})
	return errors.Join(append(errs, err)...)
}

// shape reads one of the keys that say which nodes there are.
func (n *node) shape(p config.Property, value string) error {
	items := config.SplitList(value)
	switch p.Key {
	case "node.id", "broker.id":
		id, err := strconv.ParseInt(value, 10, 32)
		if err != nil {
			return fmt.Errorf("%s: %s is not a number", p.Origin, p.Key)
		}
		n.id = int32(id) // broker.id=-1 asks for any
	case "process.roles":
		n.broker, n.controller = slices.Contains(items, "broker"), slices.Contains(items, "controller")
		if n.hasRoles = n.broker || n.controller; !n.hasRoles && len(items) > 0 {
			return fmt.Errorf("%s: process.roles is neither broker nor controller", p.Origin)
		}
	case "broker.rack":
		n.rack = value
	case "controller.quorum.voters":
		return n.readVoters(p.Origin, items)
	case "controller.quorum.bootstrap.servers":
		n.bootstrap = len(items)
	case "zookeeper.connect":
		n.zookeeper = len(items)
	}
	return nil
}

// readVoters keeps the ids of id@host:port.
func (n *node) readVoters(origin string, items []string) error {
	n.voters = nil
	for _, item := range items {
		var id int32
		if _, err := fmt.Sscanf(item, "%d@", &id); err != nil || slices.Contains(n.voters, id) {
			return fmt.Errorf("%s: controller.quorum.voters is no list of id@host:port, or has one twice", origin)
		}
		n.voters = append(n.voters, id)
	}
	slices.Sort(n.voters)
	return nil
}
