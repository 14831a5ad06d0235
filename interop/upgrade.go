package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// releases are those that a cluster is upgraded from, and goes back to.
var releases = []struct{ version, commit string }{
	{"1.1.0", "50a58d4"}, {"1.2.0", "61ac4f1"}, {"1.3.0", "f5e87f1"}, {"1.4.0", "aff0c4a7"},
	{"1.5.0", "87b72557"}, {"1.6.0", "4541800e"},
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
	c, err := e.startThree(ctx, harness.Lockstepd{Binary: old})
	if err != nil {
		return err
	}
	defer c.Close()
	e = e.on(c.Nodes...)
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
		for i, n := range c.Nodes {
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
