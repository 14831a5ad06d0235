package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
)

// The workspaces of nodes with the smallest budget, and with enough for all batches.
const leastMemory, muchMemory = 5 << 20, 320 << 20

// farBatch has the keys a, gap and b, and a zstd match that reaches so many MiB back.
func farBatch(timestamp int64, mib int) record.Batch {
	noise := make([]byte, 50_000)
	rand.NewChaCha8([32]byte{}).Read(noise)
	plain := keyed(record.BatchOptions{ProducerID: -1}, timestamp,
		kv{"a", noise}, kv{"gap", make([]byte, mib<<20)}, kv{"b", noise})
	packed := bytes.NewBuffer(slices.Clone(plain[:record.HeaderSize]))
	e, _ := zstd.NewWriter(packed, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(32<<20))
	e.Write(plain.Payload())
	e.Close()
	const length, crc, attributes = 8, 17, 21
	b, be := packed.Bytes(), binary.BigEndian
	be.PutUint32(b[length:], uint32(len(b)-length-4))
	be.PutUint16(b[attributes:], uint16(record.Zstd))
	be.PutUint32(b[crc:], crc32.Checksum(b[attributes:], crc32.MakeTable(crc32.Castagnoli)))
	return b
}

func (n *node) keys(l *Log) (all string) {
	for _, r := range n.records(l) {
		all += fmt.Sprintf("%d:%s ", r.offset, r.key)
	}
	return strings.TrimSpace(all)
}

func (n *node) wasOversized(note string) bool {
	return slices.ContainsFunc(n.events, func(e event.Event) bool {
		return e.Kind == event.BatchOversized && e.Offset == 1 && strings.Contains(e.Note, note)
	})
}

// cleanFarBatch compacts, with little memory, a log in which a tombstone follows a farBatch.
func cleanFarBatch(t *testing.T, mib int) (*node, *Log) {
	record.SetMemory(leastMemory)
	t.Cleanup(func() { record.SetMemory(muchMemory) })
	n, cfg := newNode(t, 1), compactConfig()
	cfg.SegmentBytes, cfg.DeleteRetentionMs = 1<<20, 0
	l := n.open(n.options(cfg))
	n.put(l, put("c", "1"))
	n.append(l, farBatch(n.loop.UnixMilli()+1000, mib), 0)
	n.put(l, tombstone("b"))
	for range 2 {
		n.put(l, put("c", "2"))
		n.roll(l)
		n.clean(l)
	}
	return n, l
}

func TestABatchAboveTheLimitForProducersIsCompacted(t *testing.T) {
	n, l := cleanFarBatch(t, 12)
	if got := n.keys(l); got != "1:a 2:gap 6:c" || !n.wasOversized("compacts it") {
		t.Errorf("the log has %s", got)
	}
}

func TestABatchThatNoDecoderCanReadStaysWithLaterTombstones(t *testing.T) {
	n, l := cleanFarBatch(t, 20)
	if got := n.keys(l); got != "1:a 2:gap 3:b 4:b 6:c" || !n.wasOversized("keeps it whole") {
		t.Errorf("the log has %s", got)
	}
	if l.CleanedUpTo() != 1 || l.rewriter.isUncleanable || len(l.corruption.current()) > 0 {
		t.Errorf("cleaned up to %d, uncleanable %t", l.CleanedUpTo(), l.rewriter.isUncleanable)
	}
	latest := n.content(l)[0].MaxTimestamp()
	n.must("lookup", func(done func(error)) {
		l.OffsetForTimestamp(latest, 7, func(at, _ int64, _ int32, err error) {
			if at != 1 || !n.wasOversized("lookup") {
				t.Errorf("the lookup returns offset %d", at)
			}
			done(err)
		})
	})

	record.SetMemory(muchMemory)
	l.cleaned, l.rewriter = l.CleanedUpTo(), rewriter{} // as after a restart
	n.clean(l)
	if got := n.keys(l); got != "1:a 2:gap 6:c" || l.CleanedUpTo() != 7 {
		t.Errorf("with more memory, the log has %s", got)
	}
}

func TestABatchWithMoreKeysThanTheMapIsCompactedInSteps(t *testing.T) {
	n, cfg := newNode(t, 1), DefaultCleanerConfig()
	cfg.DedupeBufferBytes, cfg.LoadPercent = 2*mapSlotSize, 100
	l := n.open(n.options(compactConfig()))
	n.put(l, put("a", "1"), put("b", "1"), put("c", "1"), put("a", "2"), put("d", "1"))
	n.put(l, put("c", "2"))
	n.roll(l)
	for range 3 {
		n.cleanAs(l, &cfg)
	}
	if got := n.keys(l); got != "1:b 3:a 4:d 5:c" || l.CleanedUpTo() != 6 {
		t.Errorf("the log has %s, and is compacted up to %d", got, l.CleanedUpTo())
	}
}
