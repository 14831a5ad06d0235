package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/lockstep/lockstep/interop/chaos/internal/history"
	"github.com/lockstep/lockstep/interop/chaos/internal/netns"
)

// settings make the background tasks frequent. They weaken no guarantee.
const settings = `process.roles=broker,controller
controller.listener.names=CONTROLLER
min.insync.replicas=2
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
rlmm.config.remote.log.metadata.topic.num.partitions=3
`

// ErrCrashed means that a node exited by itself, or did not shut down cleanly.
var ErrCrashed = errors.New("unexpected exit")

// Release is a build of lockstepd.
type Release struct {
	Binary   string
	Settings string // lines with keys that only this release knows
}

// Node is a broker and controller. Only one goroutine at a time may use it.
type Node struct {
	ID      int32
	Host    *netns.Host
	Release Release          // of the next start
	Process *harness.Process // nil while the node is meant to be down

	dir string // of the run
}

// Start starts the process, and does not wait until it is ready.
func (n *Node) Start(ctx context.Context) (err error) {
	if err := os.WriteFile(n.file("properties"), []byte(n.config()), 0o644); err != nil {
		return err
	}
	cmd := n.Host.Command(ctx, n.Release.Binary, "--config", n.file("properties"))
	n.Process, err = harness.Start(cmd, n.file("log"))
	return err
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
		return fmt.Errorf("%w after SIGTERM (%w): see %s", ErrCrashed, err, n.file("log"))
	}
	n.Process = nil
	return nil
}

// Crashed returns ErrCrashed if the process has exited by itself.
func (n *Node) Crashed() error {
	if n.Process == nil || n.Process.Running() {
		return nil
	}
	return fmt.Errorf("%w with code %d: see %s", ErrCrashed, n.Process.ExitCode(), n.file("log"))
}

// probe returns an error unless a health check of the node returns 200.
func (n *Node) probe(ctx context.Context, path string) error {
	url := "http://" + netns.Address(n.ID) + ":9094" + path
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

func (n *Node) file(suffix string) string {
	return filepath.Join(n.dir, fmt.Sprintf("node-%d.%s", n.ID, suffix))
}

func (n *Node) config() string {
	var voters []string
	for id := int32(1); id <= Size; id++ {
		voters = append(voters, fmt.Sprintf("%d@%s:9093", id, netns.Address(id)))
	}
	return settings + n.Release.Settings + fmt.Sprintf(`node.id=%d
listeners=PLAINTEXT://%[2]s:9092,CONTROLLER://%[2]s:9093
http.listeners=%[2]s:9094
controller.quorum.voters=%s
log.dirs=%s
rsm.config.dir=%s
broker.rack=zone-%d
`, n.ID, netns.Address(n.ID), strings.Join(voters, ","),
		history.LogDir(n.dir, n.ID), history.StoreDir(n.dir), Zone(n.ID))
}
