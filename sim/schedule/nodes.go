package schedule

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// NodeOptions is a node of a cluster that is rebuilt from copies of its log directories. A schedule
// with such nodes needs these directories; a run reads them and changes nothing in them.
type NodeOptions struct {
	ID    int
	Roles string // process.roles
	Voter bool   // of the quorum
	Rack  string // broker.rack
	// Data are its log directories, the one with the metadata log first: see DataDirs. Empty: there
	// is no copy, and the node stays down.
	Data string
	// Topics are those whose logs the node has, with commas between them; empty: all.
	Topics string
	// Store is a directory with the objects of the remote store, the same for all nodes. Empty:
	// there is no copy, and the store is down.
	Store string
	// At and ControllerAt are where others reached the broker and the controller, "host:port,…":
	// the metadata log has these addresses, and the other nodes dial them.
	At, ControllerAt string
	After            time.Duration // how long after the others the node starts
}

func (n *NodeOptions) fields() []field {
	return []field{
		{"id", &n.ID}, {"roles", &n.Roles}, {"voter", &n.Voter}, {"rack", &n.Rack},
		{"data", &n.Data}, {"topics", &n.Topics}, {"at", &n.At}, {"controller.at", &n.ControllerAt},
		{"after", &n.After}, {"store", &n.Store},
	}
}

// pathEscapes are for what separates words, fields and paths.
var (
	pathEscapes   = strings.NewReplacer("%", "%25", " ", "%20", ",", "%2C", "\t", "%09", "\n", "%0A", "\r", "%0D")
	pathUnescapes = strings.NewReplacer("%25", "%", "%20", " ", "%2C", ",", "%09", "\t", "%0A", "\n", "%0D", "\r")
)

// SetDataDirs sets Data.
func (n *NodeOptions) SetDataDirs(dirs []string) {
	escaped := make([]string, len(dirs))
	for i, dir := range dirs {
		escaped[i] = pathEscapes.Replace(dir)
	}
	n.Data = strings.Join(escaped, ",")
}

// DataDirs are the paths of the node's log directories; none if the node stays down.
func (n *NodeOptions) DataDirs() (dirs []string) {
	if n.Data == "" {
		return nil
	}
	for dir := range strings.SplitSeq(n.Data, ",") {
		dirs = append(dirs, pathUnescapes.Replace(dir))
	}
	return dirs
}

// Has reports whether the node has a role: broker or controller.
func (n *NodeOptions) Has(role string) bool {
	return slices.Contains(strings.Split(n.Roles, ","), role)
}

// IsRebuilt reports whether the cluster starts from copies of real log directories.
func (c *ClusterOptions) IsRebuilt() bool { return len(c.Nodes) > 0 }

// Node is what is known of a node of a rebuilt cluster; nil if there is none of that id.
func (c *ClusterOptions) Node(id int32) *NodeOptions {
	at := slices.IndexFunc(c.Nodes, func(n NodeOptions) bool { return n.ID == int(id) })
	if at < 0 {
		return nil
	}
	return &c.Nodes[at]
}

// nodesWith are the ids of the nodes that are so.
func (c *ClusterOptions) nodesWith(is func(n *NodeOptions) bool) (ids []int32) {
	for i := range c.Nodes {
		if is(&c.Nodes[i]) {
			ids = append(ids, int32(c.Nodes[i].ID))
		}
	}
	return ids
}

// SetNodes makes the cluster one of these nodes. Dynamic: the metadata log names the voters
// (kraft.version 1).
func (c *ClusterOptions) SetNodes(nodes []NodeOptions, dynamic bool) {
	c.Nodes = nodes
	c.Brokers, c.Voters, c.Controllers = len(BrokerIDs(c)), len(VoterIDs(c)), 0
	if dynamic {
		c.Controllers = len(ControllerIDs(c))
	}
}

// mostNodes bounds a rebuilt cluster.
const mostNodes = 100

// checkNodes finds nodes that cannot be those of one cluster.
func (c *ClusterOptions) checkNodes() error {
	for i := range c.Nodes {
		n := &c.Nodes[i]
		switch {
		case c.Node(int32(n.ID)) != n:
			return fmt.Errorf("node %d: two nodes have this id", n.ID)
		case !n.Has("broker") && !n.Has("controller"):
			return fmt.Errorf("node %d: roles must be broker, controller or both", n.ID)
		case n.Voter && !n.Has("controller"):
			return fmt.Errorf("node %d: a voter needs the role controller", n.ID)
		}
	}
	switch brokers, voters := len(BrokerIDs(c)), len(VoterIDs(c)); {
	case len(c.Nodes) > mostNodes:
		return fmt.Errorf("the cluster has %d nodes; the limit is %d", len(c.Nodes), mostNodes)
	case brokers != c.Brokers || voters != c.Voters:
		return fmt.Errorf("cluster: brokers=%d voters=%d, but the nodes are %d and %d",
			c.Brokers, c.Voters, brokers, voters)
	case brokers == 0 || voters == 0:
		return errors.New("a cluster needs a broker and a voter")
	}
	return nil
}
