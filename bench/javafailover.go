package main

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

//go:embed Writer.java
var writerSource []byte

// shortTimeouts are the settings that docs/failover.md recommends.
var shortTimeouts = []string{"request.timeout.ms=5000", "socket.connection.setup.timeout.ms=3000"}

// measureJavaFailover kills or pauses the nodes of a zone, which in most rows has only one. A Java
// client writes to each partition that they led, and the last acknowledgement counts.
func measureJavaFailover(ctx context.Context, t *trial) ([]result, error) {
	victim, err := t.chooseVictim(ctx)
	if err != nil {
		return nil, err
	}
	var partitions []int32
	for p := range t.row.partitions() {
		if t.cluster.preferredLeader(p).zone() == victim.zone() {
			partitions = append(partitions, p)
		}
	}
	settings := [][]string{nil}
	if t.row.silent {
		settings = append(settings, shortTimeouts)
	}
	var writers []*javaWriter // by setting, and then by partition
	for _, s := range settings {
		for _, p := range partitions {
			w, err := t.startWriter(ctx, p, s)
			if err != nil {
				return nil, err
			}
			defer w.stop()
			if err := w.write(); err != nil {
				return nil, err
			}
			writers = append(writers, w)
		}
	}
	sleep(ctx, t.row.For) // a client that has just fetched metadata would back off
	if err := t.settle(ctx); err != nil {
		return nil, err
	}
	failed := time.Now()
	if t.row.silent {
		defer t.cluster.onZone(victim.zone(), (*node).Resume)
	}
	if err := t.failZone(ctx, victim.zone()); err != nil {
		return nil, err
	}
	seconds, err := writeOnAll(writers, failed)
	r := result{FailoverSeconds: slices.Max(seconds[:len(partitions)])}
	if t.row.silent {
		r.TunedClientSeconds = slices.Max(seconds[len(partitions):])
	}
	return []result{r}, err
}

func (t *trial) failZone(ctx context.Context, zone int32) error {
	return t.cluster.onZone(zone, func(n *node) error {
		if t.row.silent {
			return n.pause(ctx)
		}
		n.Kill()
		return nil
	})
}

// writeOnAll returns for each writer the seconds from an instant until its next acknowledgement.
func writeOnAll(writers []*javaWriter, since time.Time) ([]float64, error) {
	seconds, errs := make([]float64, len(writers)), make([]error, len(writers))
	var wg sync.WaitGroup
	for i, w := range writers {
		wg.Go(func() {
			errs[i] = w.write()
			seconds[i] = time.Since(since).Seconds()
		})
	}
	wg.Wait()
	return seconds, errors.Join(errs...)
}

// javaWriter is a process of Writer.java.
type javaWriter struct {
	cmd *exec.Cmd
	in  io.Writer
	out io.Reader
	log bytes.Buffer
}

func (t *trial) startWriter(
	ctx context.Context, partition int32, settings []string,
) (*javaWriter, error) {
	source := filepath.Join(t.runner.dir, "Writer.java")
	err := os.WriteFile(source, writerSource, 0o644)
	if err != nil {
		return nil, err
	}
	servers := "bootstrap.servers=" + strings.Join(t.cluster.addrs(), ",")
	args := append([]string{topic, fmt.Sprint(partition), servers}, settings...)
	// The JVM's own warnings must not pass for an acknowledgement.
	const options = shortLivedJVM + " -Xlog:disable -XX:+DisplayVMOutputToStderr"
	clients := harness.Kafka{Lib: t.runner.kafkaLib, JVM: options}
	w := &javaWriter{cmd: clients.Tool(ctx, source, args...)}
	w.cmd.Stderr = &w.log
	if w.in, err = w.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	if w.out, err = w.cmd.StdoutPipe(); err != nil {
		return nil, err
	}
	return w, w.cmd.Start()
}

// write returns when a record is acknowledged.
func (w *javaWriter) write() error {
	signal := []byte{0}
	_, err := w.in.Write(signal)
	if err == nil {
		_, err = io.ReadFull(w.out, signal)
	}
	if err == nil && signal[0] != '.' {
		err = fmt.Errorf("it printed %q", signal)
	}
	if err != nil {
		w.stop()
		return fmt.Errorf("the Java client failed (%w): %s", err, harness.Tail(w.log.String()))
	}
	return nil
}

func (w *javaWriter) stop() {
	w.cmd.Process.Kill()
	w.cmd.Wait()
}
