package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// bareConfig is what a bare broker knows. It has one topic, and no request changes that.
type bareConfig struct {
	Index                 int
	Addrs                 []string // of all nodes; each has a replica of every partition
	TLSAddrs              []string // of all nodes; nil if clients use Addrs
	Certificate           string
	Dir                   string
	Partitions            int32
	Flush                 bool     // flush.messages=1
	SegmentSize, Retained int64    // in bytes; 0 is no limit
	Objects               []string // the paths or URLs of the segments that a consumer gets
}

// restartBare gives a cluster of bare brokers the empty topic of a row.
func (c *cluster) restartBare(ctx context.Context, r *row) error {
	c.bareRow = r
	config := bareConfig{
		Certificate: c.certificateFile(), Partitions: r.partitions(), Objects: r.objects,
		Flush: r.Topic["flush.messages"] == "1", SegmentSize: r.Segment, Retained: r.retention,
	}
	for _, n := range c.nodes {
		config.Addrs = append(config.Addrs, n.Addr)
		if r.TLS {
			config.TLSAddrs = append(config.TLSAddrs, n.SecondAddr)
		}
	}
	if err := c.stopBare(); err != nil {
		return err
	}
	return c.onEach(func(n *node) error { return n.startBare(ctx, config) })
}

// alterBare is restartBare with other settings of the topic.
func (c *cluster) alterBare(ctx context.Context, settings map[string]string) error {
	r := *c.bareRow
	r.Topic = maps.Clone(r.Topic)
	maps.Copy(r.Topic, settings)
	return c.restartBare(ctx, &r)
}

// stopBare kills the nodes and deletes their logs.
func (c *cluster) stopBare() error {
	return c.onEach(func(n *node) error {
		if n.Running() {
			n.Kill()
		}
		return os.RemoveAll(n.DataDir)
	})
}

func (n *node) startBare(ctx context.Context, config bareConfig) error {
	config.Index, config.Dir = int(n.ID-1), n.DataDir
	arg, err := json.Marshal(config)
	if err = errors.Join(err, os.Mkdir(n.DataDir, 0o755)); err != nil {
		return err
	}
	cmd := child(context.Background(), "serve-bare", string(arg))
	if n.Process, err = harness.Start(cmd, n.LogFile()); err != nil {
		return fmt.Errorf("starting a bare broker: %w", err)
	}
	return n.await(ctx, "to listen", func() error {
		c, err := net.Dial("tcp", n.Addr)
		if err == nil {
			c.Close()
		}
		return err
	})
}
