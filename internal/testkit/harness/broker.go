package harness

import (
	"context"
	"os/exec"
)

// Broker is the program of a node: Lockstepd or Kafka. It runs in the node's directory, so its
// paths and the cluster's directory must be absolute.
type Broker interface {
	storageTool(ctx context.Context, args []string) *exec.Cmd
	server(ctx context.Context, properties string) *exec.Cmd
	awaitStart(ctx context.Context, n *Node) error
}

// Lockstepd is a build of lockstepd, from Build or BuildCommit.
type Lockstepd struct {
	Binary string
	Flags  []string // in addition to --config
}

func (l Lockstepd) storageTool(ctx context.Context, args []string) *exec.Cmd {
	return Command(ctx, l.Binary, args...)
}

func (l Lockstepd) server(ctx context.Context, properties string) *exec.Cmd {
	return Command(ctx, l.Binary, append([]string{"--config", properties}, l.Flags...)...)
}

func (Lockstepd) awaitStart(ctx context.Context, n *Node) error { return n.AwaitReady(ctx, 1) }
