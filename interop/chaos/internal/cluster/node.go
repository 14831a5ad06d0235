package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"

	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/lockstep/lockstep/interop/chaos/internal/history"
	"github.com/lockstep/lockstep/interop/chaos/internal/netns"
)

// settings make the background tasks frequent. They weaken no guarantee.
const settings = `min.insync.replicas=2
offsets.topic.num.partitions=3
offsets.topic.segment.bytes=65536
transaction.state.log.num.partitions=3
transaction.state.log.segment.bytes=65536
group.consumer.min.session.timeout.ms=15000
group.consumer.session.timeout.ms=15000
leader.imbalance.check.interval.seconds=15
log.cleaner.backoff.ms=3000
log.retention.check.interval.ms=2000
remote.log.storage.system.enable=true
remote.log.manager.task.interval.ms=2000
rlmm.config.remote.log.metadata.topic.num.partitions=3`

// ErrCrashed means that a node exited by itself, or did not shut down cleanly.
var ErrCrashed = errors.New("unexpected exit")

// Release is a build of lockstepd.
type Release struct {
	Binary   string
	Settings string // lines with keys that only this release knows
}

// Node is a broker and controller. Its Process is nil while it is meant to be down. Only one
// goroutine at a time may use it.
type Node struct {
	*harness.Node
	Host    *netns.Host
	Release Release // of the next start
}

// isolate moves a node into a network namespace of its own. The run's directory is dir.
func isolate(ctx context.Context, n *harness.Node, dir string, release Release) (*Node, error) {
	host, err := netns.NewHost(ctx, n.ID)
	if err != nil {
		return nil, err
	}
	ip := netns.Address(n.ID)
	n.Addr, n.ControllerAddr, n.HTTPAddr = ip+":9092", ip+":9093", ip+":9094"
	n.DataDir = history.LogDir(dir, n.ID)
	n.Spawn = func(cmd *exec.Cmd, logFile string) (*harness.Process, error) {
		return harness.Start(host.Command(ctx, cmd.Args...), logFile)
	}
	return &Node{n, host, release}, nil
}

// Start starts the node's release, and does not wait until it is ready.
func (n *Node) Start() error {
	n.Broker = harness.Lockstepd{Binary: n.Release.Binary}
	n.Settings = []string{
		"http.listeners=" + n.HTTPAddr, fmt.Sprint("broker.rack=zone-", Zone(n.ID)),
		n.Release.Settings,
	}
	return n.Launch()
}

// Kill is kill -9.
func (n *Node) Kill() error {
	err := n.Crashed()
	n.Process.Kill()
	n.Process = nil
	return err
}

// Stop shuts the node down cleanly.
func (n *Node) Stop(ctx context.Context) error {
	if err := n.Crashed(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := n.Process.Stop(ctx); err != nil {
		return fmt.Errorf("%w after SIGTERM (%w): see %s", ErrCrashed, err, n.LogFile())
	}
	n.Process = nil
	return nil
}

// Crashed returns ErrCrashed if the process has exited by itself.
func (n *Node) Crashed() error {
	if n.Process == nil || n.Process.Running() {
		return nil
	}
	return fmt.Errorf("%w with code %d: see %s", ErrCrashed, n.Process.ExitCode(), n.LogFile())
}

// probe returns an error unless a health check of the node returns 200.
func (n *Node) probe(ctx context.Context, path string) error {
	url := "http://" + n.HTTPAddr + path
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	direct := http.Client{Transport: &http.Transport{DisableKeepAlives: true}} // without a proxy
	response, err := direct.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s returned %s: %q", url, response.Status, body)
	}
	return err
}
