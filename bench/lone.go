package main

import (
	"bufio"
	"context"
	"log"
	"maps"
	"os"
	"time"
)

// measureLone measures lone writes to a topic with the row's flush.messages, and to one without.
// The difference, in plain fsyncs, is the number of fsyncs for which a write waits.
func measureLone(ctx context.Context, t *trial) ([]result, error) {
	unflushed := *t.row
	unflushed.Topic = maps.Clone(t.row.Topic)
	delete(unflushed.Topic, "flush.messages")
	unflushed.For /= 3
	without, err := t.onNewTopic(ctx, &unflushed)
	if err != nil {
		return nil, err
	}
	with, err := t.onNewTopic(ctx, t.row)
	if err != nil {
		return nil, err
	}
	r := &with[0]
	r.UnflushedMs = without[0].MedianMs
	r.Fsyncs = (r.MedianMs - r.UnflushedMs) / r.FsyncMs
	return with, nil
}

// loneWrites sends one request at a time to an idle cluster. Between two requests it appends as
// many bytes to a file of its own and fsyncs it, so both meet the disk in the same state.
func loneWrites(j job) result {
	const pause, least = 2 * time.Millisecond, 10
	frame, perBatch := produceFrame(j.Row)
	file, err := os.CreateTemp(j.Dir, "fsync-")
	if err != nil {
		log.Fatal(err)
	}
	defer os.Remove(file.Name())
	defer file.Close()
	c := j.connect(0)
	defer c.Close()
	responses := bufio.NewReader(c)
	timed := func(f func() error) time.Duration {
		time.Sleep(pause)
		began := time.Now()
		if err := f(); err != nil {
			log.Fatal(err)
		}
		return time.Since(began)
	}
	var writes, fsyncs []time.Duration
	m := j.startMeter()
	for len(writes) < least || !m.late.Load() {
		writes = append(writes, timed(func() error {
			_, err := c.Write(frame)
			checkProduced(readAnswer(responses))
			return err
		}))
		fsyncs = append(fsyncs, timed(func() error {
			if _, err := file.Write(frame); err != nil {
				return err
			}
			return file.Sync()
		}))
	}
	r := m.result(int64(len(writes))*perBatch, int64(len(writes)))
	r.summarize(fsyncs)
	r.FsyncMs = max(r.MedianMs, 0.001) // a file system in memory takes no time
	r.summarize(writes)
	return r
}
