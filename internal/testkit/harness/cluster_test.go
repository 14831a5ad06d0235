//go:build unix

package harness

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// fakeLockstepd prints its arguments and properties, and is then ready.
func fakeLockstepd(t *testing.T, flags ...string) Lockstepd {
	file := filepath.Join(t.TempDir(), "lockstepd")
	const script = `echo "$@"; cat server.properties; echo ready on port; exec sleep 600`
	must(t, os.WriteFile(file, []byte(script), 0o644))
	return Lockstepd{Binary: file, Flags: flags}
}

func newFakeCluster(ctx context.Context, t *testing.T, nodes, controllers int) *Cluster {
	c, err := NewCluster(ctx, t.TempDir(), fakeLockstepd(t), nodes, controllers)
	must(t, err)
	t.Cleanup(c.Close)
	for _, n := range c.Nodes {
		n.Spawn = func(cmd *exec.Cmd, logFile string) (*Process, error) {
			cmd.Path, cmd.Args = "/bin/sh", append([]string{"sh"}, cmd.Args...)
			return Start(cmd, logFile)
		}
	}
	return c
}

// expectLog compares a node's log, in which the paths and addresses have names.
func expectLog(t *testing.T, n *Node, want string) {
	t.Helper()
	first, second := n.cluster.Nodes[0], n.cluster.Nodes[1]
	names := strings.NewReplacer(n.Dir, "DIR", n.Addr, "ADDR", n.SecondAddr, "SECOND",
		first.ControllerAddr, "FIRST_VOTER", second.ControllerAddr, "SECOND_VOTER")
	if got := names.Replace(n.Log()); got != want+"ready on port\n" {
		t.Errorf("node %d has logged\n%s\nwant\n%s", n.ID, got, want)
	}
}

func TestNodeGetsOnlyTheTopologyAndItsSettings(t *testing.T) {
	c := newFakeCluster(t.Context(), t, 3, 2)
	c.Settings = []string{"broker.rack=all"}
	c.Nodes[1].SecondListener, c.Nodes[1].Settings = "SSL", []string{"broker.rack=own"}
	must(t, c.Start(t.Context()))
	expectLog(t, c.Nodes[1], `--config DIR/server.properties
node.id=2
process.roles=broker,controller
listeners=PLAINTEXT://ADDR,CONTROLLER://SECOND_VOTER,SSL://SECOND
controller.listener.names=CONTROLLER
controller.quorum.voters=1@FIRST_VOTER,2@SECOND_VOTER
log.dirs=DIR/data
broker.rack=all
broker.rack=own
`)
}

func TestRestartedNodeGetsTheChangedFields(t *testing.T) {
	c := newFakeCluster(t.Context(), t, 3, 2)
	n := c.Nodes[2]
	must(t, n.Start(t.Context()))
	n.Kill()
	c.Dynamic, n.Broker = true, fakeLockstepd(t, "--set", "a=b")
	must(t, n.Start(t.Context()))
	expectLog(t, n, `--config DIR/server.properties --set a=b
node.id=3
process.roles=broker
listeners=PLAINTEXT://ADDR
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=FIRST_VOTER,SECOND_VOTER
log.dirs=DIR/data
`)
}

func TestNodesEndWithTheContextOfTheirCluster(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c := newFakeCluster(ctx, t, 1, 1)
	must(t, c.Start(t.Context()))
	cancel()
	if code := c.Nodes[0].ExitCode(); code != -1 {
		t.Errorf("the node has exited with code %d, and was not killed", code)
	}
}
