package harness

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

// portsPerNode is one port for each address of a Node.
const portsPerNode = 4

// Cluster is nodes of lockstepd, of Apache Kafka, or of both. Each node is a process and a broker,
// and the first ones are also the controllers.
//
// A test calls NewCluster, sets the fields of the cluster and its nodes, and then calls Format and
// Start. Only Kafka and a dynamic quorum need Format.
type Cluster struct {
	Nodes    []*Node  // Nodes[i] has the id i+1
	Settings []string // lines of each node's server.properties
	Dynamic  bool     // the voters are in the metadata log (KIP-853), not in the properties

	ctx         context.Context
	dir         string
	id          string
	controllers int
}

// NewCluster prepares nodes below dir, and starts none. The first ones are controllers. All
// processes of the cluster are killed when ctx ends.
func NewCluster(
	ctx context.Context, dir string, b Broker, nodes, controllers int,
) (*Cluster, error) {
	var id [16]byte
	rand.Read(id[1:]) // the tools take an id that begins with a dash for a flag
	c := &Cluster{ctx: ctx, dir: dir, controllers: controllers}
	c.id = base64.RawURLEncoding.EncodeToString(id[:])
	for range nodes {
		if _, err := c.Add(b); err != nil {
			c.Close()
			return nil, err
		}
	}
	return c, nil
}

// Add prepares the node with the next id: it creates its directory and reserves its ports.
func (c *Cluster) Add(b Broker) (*Node, error) {
	id := int32(len(c.Nodes) + 1)
	dir := filepath.Join(c.dir, fmt.Sprint("node-", id))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	port, err := Ports(portsPerNode)
	if err != nil {
		return nil, err
	}
	n := &Node{
		ID: id, Broker: b, Dir: dir, DataDir: filepath.Join(dir, "data"),
		Addr: Addr(port), SecondAddr: Addr(port + 1),
		ControllerAddr: Addr(port + 2), HTTPAddr: Addr(port + 3),
		Spawn: Start, cluster: c, firstPort: port,
	}
	c.Nodes = append(c.Nodes, n)
	return n, nil
}

// Format formats all nodes with the same options.
func (c *Cluster) Format(options ...string) error {
	return Each(c.Nodes, func(n *Node) error { return n.Format(options...) })
}

// Start starts all nodes at once, because none becomes ready without a quorum.
func (c *Cluster) Start(ctx context.Context) error {
	return Each(c.Nodes, func(n *Node) error { return n.Start(ctx) })
}

// Addrs returns the PLAINTEXT listeners of all nodes.
func (c *Cluster) Addrs() (addrs []string) {
	for _, n := range c.Nodes {
		addrs = append(addrs, n.Addr)
	}
	return addrs
}

// Close kills the nodes and releases their ports. Their files stay.
func (c *Cluster) Close() {
	for _, n := range c.Nodes {
		n.Kill()
		ReleasePorts(n.firstPort, portsPerNode)
	}
}

// Each calls f for all nodes at the same time, and joins the errors.
func Each[N any](nodes []N, f func(N) error) error {
	errs := make([]error, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() { errs[i] = f(n) })
	}
	all.Wait()
	return errors.Join(errs...)
}
