package main

import (
	"encoding/binary"
	"fmt"
	"os"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// writeBackBytes is the step in which a log with retention goes to the disk ahead of its fsync.
const writeBackBytes = 16 * mib

// bareLog is the segments of a partition of a bare broker.
type bareLog struct {
	config *bareConfig
	name   string

	mu         sync.Mutex
	active     *os.File
	size, next int64 // of the active segment; the next offset
	closed     []closedSegment
}

func newBareLog(config *bareConfig, partition int32) *bareLog {
	l := &bareLog{config: config, name: fmt.Sprint(partition, "-")}
	l.active = config.createFile(l.name)
	return l
}

func (c *bareConfig) createFile(prefix string) *os.File {
	file, err := os.CreateTemp(c.Dir, prefix)
	must("creating a file", err)
	return file
}

// append gives a batch its offset, and returns that.
func (l *bareLog) append(batch []byte) (offset int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if most := l.config.SegmentSize; most > 0 && l.size+int64(len(batch)) > most {
		l.roll()
	}
	offset = l.next
	binary.BigEndian.PutUint64(batch, uint64(offset))
	_, err := l.active.Write(batch)
	must("appending", err)
	before := l.size
	l.size += int64(len(batch))
	if l.config.Retained > 0 && l.size/writeBackBytes > before/writeBackBytes {
		go startWriteBack(l.active)
	}
	l.next += int64(binary.BigEndian.Uint32(batch[batchLastDeltaAt:])) + 1
	return offset
}

// roll has the active segment fsynced in the background. Retention waits for that fsync, so every
// byte reaches the disk, and the disk bounds a sustained rate.
func (l *bareLog) roll() {
	file, synced := l.active, make(chan struct{})
	go func() {
		must("fsync", file.Sync())
		close(synced)
	}()
	l.closed = append(l.closed, closedSegment{file, synced})
	l.active, l.size = l.config.createFile(l.name), 0
	if c := l.config; c.Retained > 0 && int64(len(l.closed))*c.SegmentSize > c.Retained {
		oldest := l.closed[0]
		l.closed = l.closed[1:]
		<-oldest.synced
		go func() {
			os.Remove(oldest.file.Name())
			oldest.file.Close()
		}()
	}
}

type closedSegment struct {
	file   *os.File
	synced <-chan struct{}
}

// bareSyncer has all requests that wait share one fsync of one file. With several partitions that
// file is a journal, which has a second copy of each batch.
type bareSyncer struct {
	journal *os.File // nil with one partition
	only    *bareLog
	waiting chan *bareReply
}

func newBareSyncer(config *bareConfig, logs []*bareLog) *bareSyncer {
	const mostWaiting = 4096
	s := &bareSyncer{only: logs[0], waiting: make(chan *bareReply, mostWaiting)}
	if len(logs) > 1 {
		s.journal = config.createFile("journal-")
	}
	go s.run()
	return s
}

func (s *bareSyncer) write(partitions []kmsg.ProduceRequestTopicPartition) {
	if s.journal == nil {
		return
	}
	var entry []byte
	for _, p := range partitions {
		entry = append(entry, p.Records...)
	}
	_, err := s.journal.Write(entry)
	must("appending", err)
}

func (s *bareSyncer) await(r *bareReply) {
	r.waits.Add(1)
	s.waiting <- r
}

func (s *bareSyncer) run() {
	var out outbox
	for first := range s.waiting {
		covered, file := len(s.waiting), s.journal
		if file == nil {
			s.only.mu.Lock()
			file = s.only.active
			s.only.mu.Unlock()
		}
		must("fsync", file.Sync())
		first.release(&out)
		for range covered {
			(<-s.waiting).release(&out)
		}
		out.flush()
	}
}
