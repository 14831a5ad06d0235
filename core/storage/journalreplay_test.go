package storage

import (
	"bytes"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/journal"
	"github.com/lockstep/lockstep/core/record"
)

const firstSegment = "t-0/00000000000000000000.log"

// batches has two records in each batch.
func batches(from, to int64, epoch int32, size int) (b []byte) {
	for base := from; base < to; base += 2 {
		b = append(b, batch(base, epoch, 2, size, 1)...)
	}
	return b
}

// newReplayScene has lost power. Its segment has offsets 0 and 1, and its journal 2 to 7.
func newReplayScene(t *testing.T) *node {
	n := newNode(t, 1)
	d := oneDir(n.env)[0]
	d.JournalBytes = 1 << 20
	o := n.options(smallConfig())
	o.Config.FlushMessages, o.home = 1, d
	l := n.open(o)
	for range 4 {
		n.must("append", func(done func(error)) { _, _ = n.lead(l, batch(0, 0, 2, 10, 1), 0, done) })
		n.world.RunUntil(n.world.Now().Add(1e8))
	}
	if n.losePower(); !bytes.Equal(n.disk.Peek(firstSegment), batches(0, 2, 0, 10)) {
		t.Fatalf("the segment has %d bytes", len(n.disk.Peek(firstSegment)))
	}
	return n
}

func (n *node) putFile(name string, b []byte) {
	n.must("put", func(done func(error)) { WriteFileAtomic(n.disk, name, b, done) })
}

func (n *node) segmentContents() (all []string) {
	for _, name := range n.disk.Names() {
		if strings.HasPrefix(name, "t-0/") && path.Ext(name) == logSuffix {
			all = append(all, name, string(n.disk.Peek(name)))
		}
	}
	return all
}

// replay does the steps of a start up to the replay.
func (n *node) replay() (d *LogDir, isReported bool) {
	d, n.events = oneDir(n.env)[0], nil
	n.must("replay", func(done func(error)) {
		n.disk.List(".", func(names []string, _ error) {
			steps(done,
				func(next func(error)) { d.readMarks(names, next) },
				func(next func(error)) { d.replayJournal(names, next) })
		})
	})
	return d, slices.ContainsFunc(n.events, func(e event.Event) bool {
		return e.Kind == event.FileCorrupt && strings.Contains(e.Note, JournalDir)
	})
}

func TestReplayChangesNoSegmentThatIsNewerThanTheJournal(t *testing.T) {
	put := func(parts ...[]byte) func(*node) {
		return func(n *node) { n.putFile(firstSegment, slices.Concat(parts...)) }
	}
	for name, change := range map[string]func(*node){
		"compacted":                 put(batches(4, 8, 0, 10)),
		"compacted to other sizes":  put(batches(4, 8, 0, 33)),
		"compacted to nothing":      put(),
		"rewritten":                 put(batches(0, 4, 0, 10), batches(4, 6, 1, 20)),
		"rewritten in a next epoch": put(batches(0, 4, 0, 10), batches(4, 8, 1, 10)),
		"deleted":                   func(n *node) { n.disk.Lose(firstSegment) },
		"deleted with its topic":    func(n *node) { n.disk.Lose("t-0") },
		"with one batch rewritten in a next epoch": func(n *node) {
			put(batches(0, 4, 0, 10), batches(4, 6, 1, 10))(n)
			n.putFile("t-0/"+epochFile, marshalEpochs([]EpochEntry{{0, 0}, {1, 4}}))
		},
		"with its last batch rewritten, and an outdated checkpoint": func(n *node) {
			put(batches(0, 6, 0, 10), batches(6, 10, 1, 10))(n)
			n.putFile("t-0/"+epochFile, marshalEpochs([]EpochEntry{{0, 0}}))
		},
		"deleted by retention": func(n *node) {
			n.disk.Lose(firstSegment)
			n.putFile("t-0/"+fileName(8, logSuffix), nil)
		},
		"compacted to its first batch": func(n *node) {
			m := manifest{segments: []description{{size: int64(len(batches(0, 2, 0, 10)))}}}
			n.putFile("t-0/"+ManifestFile, m.marshal(testPartition))
		},
		"of a recreated topic": func(n *node) {
			n.disk.Lose("t-0/" + ManifestFile)
			n.putFile("t-0/"+partitionMetadataFile, marshalPartitionMetadata([16]byte{9}))
		},
	} {
		for _, hasMark := range []bool{false, true} {
			n := newReplayScene(t)
			if change(n); hasMark {
				n.putFile(cleanShutdownFile, marshalCleanShutdown(7))
			}
			before := n.segmentContents()
			d, isReported := n.replay()
			if !slices.Equal(n.segmentContents(), before) || !isReported || d.cleanEpoch != -1 {
				t.Errorf("%s: reported %t, clean epoch %d, segments %q", name, isReported,
					d.cleanEpoch, n.segmentContents())
			}
		}
	}
}

// Only the checkpoint tells a truncation from a power loss.
func TestJournalThatHasEndedIsIgnoredWhenItComesBack(t *testing.T) {
	n := newReplayScene(t)
	old := map[string][]byte{}
	for _, name := range n.disk.Names() {
		if path.Dir(name) == JournalDir {
			old[name] = slices.Clone(n.disk.Peek(name))
		}
	}
	d, _ := n.replay()
	n.must("checkpoint", func(done func(error)) { d.checkpoint(offsets{}, done) })
	n.putFile(firstSegment, batches(0, 4, 0, 10))
	n.putFile(cleanShutdownFile, marshalCleanShutdown(7))
	n.must("mkdir", func(done func(error)) { n.disk.Mkdir(JournalDir, done) })
	for name, b := range old {
		n.putFile(name, b)
	}
	d, isReported := n.replay()
	if !bytes.Equal(n.disk.Peek(firstSegment), batches(0, 4, 0, 10)) || !isReported || !d.clean {
		t.Errorf("reported %t, clean %t, segments %q", isReported, d.clean, n.segmentContents())
	}
}

func TestReplayMendsCorruptionAndOutranksAnOlderMark(t *testing.T) {
	n, whole := newReplayScene(t), batches(0, 8, 0, 10)
	corrupt := batches(0, 6, 0, 10)
	corrupt[len(corrupt)/2+record.HeaderSize/4] ^= 0x55
	n.putFile(firstSegment, corrupt)
	n.putFile(cleanShutdownFile, marshalCleanShutdown(7))
	d, isReported := n.replay()
	if !bytes.Equal(n.disk.Peek(firstSegment), whole) || isReported || d.clean || d.cleanEpoch != -1 {
		t.Errorf("reported %t, clean %t, segments %q", isReported, d.clean, n.segmentContents())
	}
}

// The CRC does not cover these bytes, and only the journal has the batches after the power loss.
func TestReplayMendsACorruptOffsetOrEpoch(t *testing.T) {
	size := len(batches(0, 2, 0, 10))
	for _, flips := range [][]int{
		{size}, {size + 7}, {size + 12}, {size + 15}, {2*size + 7}, {2*size + 15},
		{size + 15, 3*size - 1},
	} {
		n, corrupt := newReplayScene(t), batches(0, 6, 0, 10)
		for _, pos := range flips {
			corrupt[pos] ^= 1
		}
		n.putFile(firstSegment, corrupt)
		n.putFile("t-0/"+epochFile, marshalEpochs([]EpochEntry{{0, 0}, {1, 8}}))
		_, isReported := n.replay()
		if !bytes.Equal(n.disk.Peek(firstSegment), batches(0, 8, 0, 10)) || isReported {
			t.Errorf("bytes %v: reported %t, segments %q", flips, isReported, n.segmentContents())
		}
	}
}

func TestReplayRestoresALogThatAnOlderReleaseHasEmptied(t *testing.T) {
	for _, start := range []int64{4, 5} {
		n := newReplayScene(t)
		n.disk.Lose(firstSegment)
		n.putFile("t-0/"+fileName(start, logSuffix), nil)
		_, isReported := n.replay()
		n.losePower()
		want := []string{"t-0/" + fileName(4, logSuffix), string(batches(4, 8, 0, 10))}
		if got := n.segmentContents(); !slices.Equal(got, want) || isReported {
			t.Errorf("log start %d: reported %t, segments %q", start, isReported, got)
		}
	}
}

func TestGuardStaysAsLongAsTheJournal(t *testing.T) {
	n := newReplayScene(t)
	hasGuard := func() bool { _, has := n.disk.Dir(journal.Guard); return has }
	clear := func(names ...string) {
		n.must("clear", func(done func(error)) { (&Manager{}).removeDeleted(oneDir(n.env)[0], names, done) })
	}
	if clear(JournalDir+"/", journal.Guard+"/"); !hasGuard() {
		t.Error("the guard is gone before the replay")
	}
	if n.replay(); hasGuard() {
		t.Error("the guard outlasts the replay")
	}
	n.must("mkdir", func(done func(error)) { n.disk.Mkdir(journal.Guard, done) })
	if clear(journal.Guard + "/"); hasGuard() {
		t.Error("a guard without a journal stays")
	}
}
