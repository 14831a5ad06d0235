package main

import (
	"context"
	"time"
)

// measureStartup reports the start of a new node, and its memory and CPU use without clients.
func measureStartup(ctx context.Context, t *trial) ([]result, error) {
	n := t.cluster.nodes[0]
	sleep(ctx, t.row.For)
	before, err := cpuOf(n.PID())
	if err != nil {
		return nil, err
	}
	sleep(ctx, t.row.For)
	after, err := cpuOf(n.PID())
	if err != nil {
		return nil, err
	}
	r := result{StartSeconds: t.cluster.startup.Seconds()}
	r.CPUMsPerSecond = ms(after-before) / t.row.For.Seconds()
	r.ResidentMB, err = n.residentMB()
	return []result{r}, err
}

// measureRestart stops, starts, kills and starts a node that has a record in each of many
// partitions. A start ends when the node serves all of them. The node is down between its rounds,
// so the servers can take turns without disturbing each other.
func measureRestart(ctx context.Context, t *trial) ([]result, error) {
	c, n := t.cluster, t.cluster.nodes[0]
	defer func() { n.Kill() }()
	if !n.Running() {
		if _, err := t.restart(ctx, n); err != nil {
			return nil, err
		}
	}
	if !c.hasTopic {
		if err := t.createTopic(ctx, t.row); err != nil {
			return nil, err
		}
	}
	err := c.writeToAll(ctx, t.row)
	if err != nil {
		return nil, err
	}
	var r result
	began := time.Now()
	if err := n.Stop(ctx); err != nil {
		return nil, err
	}
	r.StopSeconds = time.Since(began).Seconds()
	if r.StartSeconds, err = t.restart(ctx, n); err != nil {
		return nil, err
	}
	sleep(ctx, t.row.For)
	if r.ResidentMB, err = n.residentMB(); err != nil {
		return nil, err
	}
	n.Kill()
	r.RecoverySeconds, err = t.restart(ctx, n)
	return []result{r}, err
}

// restart starts a node again, and returns the time until it leads and serves its partitions.
func (t *trial) restart(ctx context.Context, n *node) (seconds float64, err error) {
	if err = n.start(); err == nil {
		err = n.AwaitListener(ctx, n.Addr)
	}
	if err == nil {
		err = t.cluster.awaitTopic(ctx, t.row)
	}
	return time.Since(n.Started).Seconds(), err
}
