package harness

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Node is a member of a Cluster. A change of a field takes effect at the next Format or start, so
// the same data and addresses can serve another release or the other broker.
type Node struct {
	*Process // the latest; nil before the first start

	ID      int32
	Broker  Broker
	Dir     string // the working directory, with server.properties and server.log
	DataDir string // log.dirs

	Addr, ControllerAddr string // of the listeners PLAINTEXT and CONTROLLER
	SecondAddr, HTTPAddr string // reserved for SecondListener and for http.listeners

	SecondListener string   // the name of a listener on SecondAddr; empty means none
	Settings       []string // lines of server.properties, which override those of the cluster

	// Spawn starts the process. The default is Start. A replacement can run the command in a
	// network namespace, under a memory cap, or with another environment.
	Spawn func(cmd *exec.Cmd, logFile string) (*Process, error)

	cluster   *Cluster
	firstPort int
	written   string // the content of server.properties
}

// LogFile returns the file with the output of all of the node's starts.
func (n *Node) LogFile() string { return filepath.Join(n.Dir, "server.log") }

// Format formats the log directory, with options of kafka-storage such as --standalone.
func (n *Node) Format(options ...string) error {
	file, err := n.WriteProperties()
	if err != nil {
		return err
	}
	args := append([]string{"format", "-t", n.cluster.id, "-c", file}, options...)
	return Run(n.Broker.storageTool(n.cluster.ctx, args))
}

// Launch starts the process, and does not wait for it.
func (n *Node) Launch() error {
	file, err := n.WriteProperties()
	if err != nil {
		return err
	}
	cmd := n.Broker.server(n.cluster.ctx, file)
	cmd.Dir = n.Dir
	p, err := n.Spawn(cmd, n.LogFile())
	if err == nil {
		n.Process = p
	}
	return err
}

// Start launches the node, and waits until lockstepd is ready or Kafka listens. The end of ctx ends
// only the wait.
func (n *Node) Start(ctx context.Context) error {
	if err := n.Launch(); err != nil {
		return err
	}
	return n.Broker.awaitStart(ctx, n)
}

// AwaitBrokers waits until the node's metadata lists all nodes of the cluster. It notices that
// within milliseconds, so benchmarks use it to time a start.
func (n *Node) AwaitBrokers(ctx context.Context) error {
	if err := n.AwaitListener(ctx, n.Addr); err != nil { // a client would back off meanwhile
		return err
	}
	const interval = 10 * time.Millisecond
	client, err := kgo.NewClient(kgo.SeedBrokers(n.Addr), kgo.MetadataMinAge(interval),
		kgo.RetryBackoffFn(func(int) time.Duration { return interval }))
	if err != nil {
		return err
	}
	defer client.Close()
	return n.Await(ctx, fmt.Sprintf("node %d to be ready", n.ID), func() error {
		req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}
		resp, err := req.RequestWith(ctx, client.SeedBrokers()[0])
		if want := len(n.cluster.Nodes); err == nil && len(resp.Brokers) < want {
			err = fmt.Errorf("it lists %d of %d brokers", len(resp.Brokers), want)
		}
		return err
	})
}
