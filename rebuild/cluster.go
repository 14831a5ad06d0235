package rebuild

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/disk/datadir"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/internal/kafka/listing"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Cluster is what the copies say of a cluster before it starts.
type Cluster struct {
	copies  []Copy
	options Options
	meta    *metadataLog
	logs    map[event.Partition][]replicaCopy // by node
	damaged []string                          // copies whose metadata log cannot be read, and why

	store    *storeCopy                  // nil without Options.Store
	listings map[string]*listing.Listing // by the path of a log of __remote_log_metadata
}

// replicaCopy is a node's log of a partition.
type replicaCopy struct {
	node int32
	logCopy
}

// Read looks into the log directories. It changes nothing in them.
func Read(paths []string, o Options) (*Cluster, error) {
	copies, err := findCopies(paths)
	if err != nil {
		return nil, err
	}
	if err := o.measure(copies, 0); err != nil {
		return nil, err
	}
	byNode(copies)
	c := &Cluster{copies: copies, options: o, logs: map[event.Partition][]replicaCopy{}}
	c.listings = map[string]*listing.Listing{}
	r := &datadir.Reader{}
	defer r.Close()
	if err := c.readMetadata(r); err != nil {
		return nil, err
	}
	if err := c.checkTopics(); err != nil {
		return nil, err
	}
	if err := c.readStore(); err != nil {
		return nil, err
	}
	for _, copied := range copies {
		logs, err := readLogs(r, copied.Path, datadir.OfTopics(o.loaded()), c.meta.image.IsTiered)
		if err != nil {
			return nil, err
		}
		for _, l := range logs {
			t := c.meta.image.Topic(l.partition.Topic)
			if t == nil || t.ID != l.topicID && l.topicID != [16]byte{} {
				continue // of a topic that was deleted
			}
			c.logs[l.partition] = append(c.logs[l.partition], replicaCopy{copied.Meta.NodeID, l})
		}
	}
	return c, nil
}

// readMetadata takes the metadata log that goes on furthest. Static voters are the same in all copies,
// and one may lack the file that names them.
func (c *Cluster) readMetadata(r *datadir.Reader) error {
	var voters []int32
	for _, copied := range c.copies {
		if !copied.hasMetadata {
			continue
		}
		m, err := readMetadata(r, copied.Path)
		if err != nil {
			c.damaged = append(c.damaged, fmt.Sprintf("node %d: %v", copied.Meta.NodeID, err))
			continue
		}
		if m.isNewer(c.meta) {
			c.meta = m
		}
		if len(m.voters) > 0 && !m.dynamic {
			voters = m.voters
		}
	}
	if c.meta != nil && len(c.meta.voters) == 0 {
		c.meta.voters = voters
	}
	switch {
	case c.meta == nil && len(c.damaged) > 0:
		return fmt.Errorf("no metadata log can be read: %s", strings.Join(c.damaged, "; "))
	case c.meta == nil:
		return fmt.Errorf("no directory has a metadata log (%s): also pass the directory of "+
			"metadata.log.dir, or the first of log.dirs", raft.MetadataDir)
	case c.meta.image.NumBrokers() == 0:
		return fmt.Errorf("the metadata log has no registered broker: the cluster has never "+
			"run, or %s is truncated in every copy", raft.MetadataDir)
	case len(c.meta.voters) == 0:
		return fmt.Errorf("no copy has a complete %s, which lists the controllers: copy that "+
			"file, too. A restored cluster has it only after its first start",
			raft.QuorumStateFile)
	}
	return nil
}

func (c *Cluster) checkTopics() error {
	for _, name := range c.options.Topics {
		if c.meta.image.Topic(name) == nil {
			return fmt.Errorf("there is no topic %s in the metadata log", name)
		}
	}
	return nil
}

func (c *Cluster) readStore() (err error) {
	o := &c.options
	if o.Store == "" {
		return nil
	}
	if c.store, err = openStore(o.Store, o.loaded(), c.tieredPartitions()); err != nil {
		return fmt.Errorf("the remote store: %w", err)
	}
	return o.measure(c.copies, c.store.bytes)
}

// wants reports whether a topic is one of those that were asked for.
func (c *Cluster) wants(topic string) bool {
	return len(c.options.Topics) == 0 || slices.Contains(c.options.Topics, topic)
}

// nodes are all that the metadata names, by id, whether there is a copy of them or not.
func (c *Cluster) nodes() (nodes []schedule.NodeOptions) {
	at := func(id int32) *schedule.NodeOptions {
		byID := func(n schedule.NodeOptions, id int) int { return cmp.Compare(n.ID, id) }
		i, found := slices.BinarySearchFunc(nodes, int(id), byID)
		if !found {
			n := schedule.NodeOptions{ID: int(id), Topics: strings.Join(c.options.loaded(), ",")}
			if c.store != nil {
				n.Store = c.store.root
			}
			nodes = slices.Insert(nodes, i, n)
		}
		return &nodes[i]
	}
	addRole := func(n *schedule.NodeOptions, role string) {
		if n.Roles == "" {
			n.Roles = role
		} else if !n.Has(role) {
			n.Roles += "," + role
		}
	}
	img := c.meta.image
	img.Brokers(func(b *metadata.Broker) bool {
		n := at(b.ID)
		addRole(n, "broker")
		n.Rack, n.At = b.Rack, addresses(b.Endpoints)
		return true
	})
	img.Partitions(func(p *metadata.Partition) bool { // a broker may have been unregistered
		for _, id := range p.Replicas {
			addRole(at(id), "broker")
		}
		return true
	})
	img.Controllers(func(k *metadata.Controller) bool {
		n := at(k.ID)
		addRole(n, "controller")
		n.ControllerAt = addresses(k.Endpoints)
		return true
	})
	for _, id := range c.meta.voters {
		n := at(id)
		addRole(n, "controller")
		n.Voter = true
	}
	for i := range nodes {
		var dirs []string
		for _, copied := range c.copies {
			if int(copied.Meta.NodeID) == nodes[i].ID {
				dirs = append(dirs, copied.absolute())
			}
		}
		nodes[i].SetDataDirs(dirs)
	}
	return nodes
}

func addresses(endpoints []metadata.Endpoint) string {
	var all []string
	for _, e := range endpoints {
		all = append(all, fmt.Sprintf("%s:%d", e.Host, e.Port))
	}
	return strings.Join(all, ",")
}

// Schedule is the cluster as the simulator takes it: the nodes start from their copies, at the time
// of the latest record of the metadata log. They elect by Apache Kafka's rule, unless the properties
// set unclean.recovery.rule.
func (c *Cluster) Schedule(seed uint64, properties []string) *schedule.Schedule {
	s := &schedule.Schedule{Scenario: "rebuild", Seed: seed}
	o := &s.Options
	o.Cluster, o.For, o.Unbounded = schedule.DefaultCluster(), time.Second, true
	o.Cluster.SetNodes(c.nodes(), c.meta.dynamic)
	var doors []string
	for _, id := range schedule.BrokerIDs(&o.Cluster) {
		first, _, _ := strings.Cut(o.Cluster.Node(id).At, ",")
		doors = append(doors, cmp.Or(first, schedule.NodeName(id)+":9092"))
	}
	o.Live.Brokers = strings.Join(doors, ",")
	o.Live.Clock = time.UnixMilli(c.meta.timestamp).UTC().Format(time.RFC3339Nano)
	if c.tieredPartitions() != nil {
		s.Set(config.KeyTieredStorage + "=true")
		s.Set(schedule.KeyResumeTimeout + "=0") // the report compares the logs of the copies
	}
	if c.store != nil {
		s.Set(c.store.properties()...)
	}
	s.Set(electionrule.With(properties, "")...)
	return s
}
