package main

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// TestRollingUpgradeLosesNothing replaces each released lockstepd by this one, node by node, and goes back.
func TestRollingUpgradeLosesNothing(t *testing.T) {
	t.Parallel()
	binary := needLockstepd(t)
	for _, released := range releases {
		t.Run(released.version, func(t *testing.T) {
			t.Parallel()
			work := t.TempDir()
			e, err := newEnv(&cluster{nodes: 3}, work, work, "upgrade", 5*time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			e.binary = binary
			err = rollingUpgrade(t.Context(), e, released.commit)
			if errors.Is(err, errSkip) && os.Getenv("CI") == "" {
				t.Skip(err)
			} else if err != nil {
				t.Fatal(err)
			}
		})
	}
}

// TestNoReleaseIgnoresAJournal rolls back after a power loss, which has left records only in the journal.
func TestNoReleaseIgnoresAJournal(t *testing.T) {
	t.Parallel()
	binary, ctx, work := needLockstepd(t), t.Context(), t.TempDir()
	must := func(err error) {
		t.Helper()
		if errors.Is(err, harness.ErrNoCommit) && os.Getenv("CI") == "" {
			t.Skip(err)
		} else if err != nil {
			t.Fatal(err)
		}
	}
	c, err := harness.NewCluster(ctx, work, nil, 1, 1)
	must(err)
	defer c.Close()
	n, data := c.Nodes[0], c.Nodes[0].DataDir
	run := func(binary string) error {
		n.Broker = harness.Lockstepd{Binary: binary}
		return n.Start(ctx)
	}
	e, err := newEnv(&cluster{nodes: 1, bootstrap: n.Addr}, work, work, "journal", time.Minute)
	must(err)
	var olds []string
	for _, released := range releases {
		old, err := harness.BuildCommit(ctx, "lockstepd", released.commit)
		must(err)
		olds = append(olds, old)
	}
	must(run(olds[0])) // it formats the directory with levels that all releases know
	must(n.Stop(ctx))
	must(run(binary))
	topic, err := e.topic(ctx, 1, map[string]*string{"flush.messages": new("1")})
	must(err)
	must(e.send(ctx, topic, 1, 10))
	must(harness.Poll(ctx, "the journal", func() error {
		if files, _ := filepath.Glob(filepath.Join(data, "*journal*", "[1-9]*")); len(files) < 2 {
			return errors.New("it lacks a file")
		}
		return nil
	}))
	segment := filepath.Join(data, topic+"-0", "00000000000000000000.log")
	synced, sent := int64(0), 10
	for ; sent == 10 || !journalHas(data, topic); sent += 10 { // the first get their own fsyncs
		info, err := os.Stat(segment)
		must(err)
		synced = info.Size()
		must(e.send(ctx, topic, 1, 10))
	}
	n.Kill()
	must(os.Truncate(segment, synced))
	for i, old := range olds {
		if releases[i].version == "1.5.0" {
			break // from that release on, a node replays the journal
		}
		if err := run(old); err == nil || !strings.Contains(err.Error(), "lockstep+journal-0") {
			t.Fatalf("%s starts with the error %v", releases[i], err)
		}
	}
	for _, b := range append([]string{binary}, olds...) {
		must(run(b))
		_, err := e.read(ctx, topic, sent)
		must(errors.Join(err, n.Stop(ctx)))
	}
}

func journalHas(data, topic string) bool {
	files, _ := filepath.Glob(filepath.Join(data, "*journal*", "[1-9]*"))
	content, _ := os.ReadFile(files[0])
	return bytes.Contains(content, []byte(topic))
}
