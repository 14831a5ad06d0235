package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// releases are those that a cluster is upgraded from, and goes back to.
var releases = []struct{ version, commit string }{
	{"1.1.0", "50a58d4"}, {"1.2.0", "61ac4f1"}, {"1.3.0", "f5e87f1"}, {"1.4.0", "aff0c4a7"},
	{"1.5.0", "87b72557"},
}

// upgrades are lockstepd with itself.
func upgrades() *suite {
	s := &suite{client: "lockstepd", isOpen: true, version: func() string { return "" }, patience: 5 * time.Minute}
	for _, released := range releases {
		s.cases = append(s.cases, testCase{
			"upgrade from " + released.version + " under load, and back",
			func(ctx context.Context, e *env) error { return rollingUpgrade(ctx, e, released.commit) },
		})
	}
	return s
}

// rollingUpgrade replaces the nodes of a cluster one at a time, first by this lockstepd and then by the released one again, while a
// producer writes. Every record that was acknowledged is there in the end, once and in order.
func rollingUpgrade(ctx context.Context, e *env, released string) error {
	if e.nodes != 3 || e.binary == "" {
		return fmt.Errorf("%w: it takes three nodes of its own", errSkip)
	}
	old, err := harness.BuildCommit(ctx, "lockstepd", released)
	if errors.Is(err, harness.ErrNoCommit) {
		return fmt.Errorf("%w: %w", errLacks, err)
	}
	if err != nil {
		return err
	}
	nodes, err := threeNodes(e)
	if err != nil {
		return err
	}
	defer func() {
		for _, n := range nodes {
			n.stop()
		}
	}()
	if err := startAll(ctx, nodes, old); err != nil {
		return err
	}
	e = e.at(&cluster{nodes: 3, bootstrap: nodes[0].bootstrap + "," + nodes[1].bootstrap + "," + nodes[2].bootstrap})
	topic, err := e.topic(ctx, 3, map[string]*string{"min.insync.replicas": kadm.StringPtr("2")})
	if err != nil {
		return err
	}
	w, err := e.startLoad(ctx, topic, 3)
	if err != nil {
		return err
	}
	defer w.stop()
	for _, binary := range []string{e.binary, old} {
		for i, n := range nodes {
			if err := w.replace(ctx, n, binary); err != nil {
				return fmt.Errorf("node %d with %s: %w", i+1, filepath.Base(filepath.Dir(binary)), err)
			}
		}
	}
	sent, err := w.stop()
	if err != nil {
		return err
	}
	got, err := e.read(ctx, topic, sent)
	if err == nil {
		err = inOrder(got, 3)
	}
	return err
}

// fileNode is a node with a configuration file.
type fileNode struct {
	*cluster
	config string
}

func (n *fileNode) run(ctx context.Context, binary string) error {
	return n.start(ctx, binary, nil, "--config", n.config)
}

// threeNodes writes the files of three combined nodes with static voters.
func threeNodes(e *env) ([]*fileNode, error) {
	port, err := harness.Ports(6)
	if err != nil {
		return nil, err
	}
	var voters []string
	for i := range 3 {
		voters = append(voters, fmt.Sprintf("%d@127.0.0.1:%d", i+1, port+3+i))
	}
	var nodes []*fileNode
	for i := range 3 {
		dir := filepath.Join(e.dir, fmt.Sprint("upgraded-", i+1))
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, err
		}
		text := fmt.Sprintf(`process.roles=broker,controller
node.id=%d
listeners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d
controller.listener.names=CONTROLLER
controller.quorum.voters=%s
log.dirs=%s
`, i+1, port+i, port+3+i, strings.Join(voters, ","), filepath.Join(dir, "data"))
		n := &fileNode{newCluster(dir, port+i, 1), filepath.Join(dir, "server.properties")}
		if err := os.WriteFile(n.config, []byte(text), 0o644); err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
	}
	return nodes, nil
}

// startAll starts nodes at once: none is ready without a quorum.
func startAll(ctx context.Context, nodes []*fileNode, binary string) error {
	errs := make([]error, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() { errs[i] = n.run(ctx, binary) })
	}
	all.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}
