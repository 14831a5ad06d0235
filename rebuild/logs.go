package rebuild

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk/datadir"
)

// logCopy is a replica's log as a log directory has it.
type logCopy struct {
	partition event.Partition
	topicID   [16]byte
	path      string
	history   history
	committed int64 // the checkpointed high watermark: all below was committed
	damaged   int64 // bytes at its end that are no whole batches, which the start cuts off

	bases      []int64 // of its segments
	localStart int64   // above history.start if older records are in the remote store

	isJournalSkipped bool // for its last segment
}

// readLogs looks at all logs of a log directory.
func readLogs(
	r *datadir.Reader, root string, keep datadir.Keep, isTiered func(topic string) bool,
) (logs []logCopy, err error) {
	starts := readOffsets(root, storage.LogStartFile)
	committed := readOffsets(root, storage.HighWatermarkFile)
	dirs, files, err := datadir.List(root, keep)
	if err != nil {
		return nil, err
	}
	j, err := readJournal(r, root, files)
	if err != nil {
		return nil, err
	}
	for _, dir := range dirs {
		p, ok := storage.ParseLogDir(dir)
		if !ok || p == event.MetadataPartition {
			continue
		}
		l := logCopy{partition: p, path: filepath.Join(root, dir), committed: committed[p]}
		if id, err := os.ReadFile(filepath.Join(l.path, storage.TopicIDFile)); err == nil {
			l.topicID, _ = storage.ParseTopicID(id) // the start judges damage
		}
		l.bases = segmentsIn(files, dir)
		if err := l.read(r, j, l.bases, starts[p]); err != nil {
			return nil, err
		}
		if l.localStart = l.history.start; isTiered(p.Topic) {
			l.history.start = starts[p]
		}
		logs = append(logs, l)
	}
	return logs, nil
}

// readOffsets reads a checkpoint. One that is missing or damaged says nothing, as for a broker.
func readOffsets(root, name string) map[event.Partition]int64 {
	b, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		return nil
	}
	offsets, _ := storage.ParseOffsets(b)
	return offsets
}

// segmentsIn are the base offsets of a directory's segments, in order.
func segmentsIn(files []datadir.File, dir string) (bases []int64) {
	for _, f := range files {
		name, isIn := strings.CutPrefix(f.Name, dir+"/")
		digits, isSegment := strings.CutSuffix(name, ".log")
		if base, err := strconv.ParseInt(digits, 10, 64); isIn && isSegment && err == nil {
			bases = append(bases, base)
		}
	}
	slices.Sort(bases)
	return bases
}

// read finds where the log begins and ends, and under which leader epochs it was written.
func (l *logCopy) read(r *datadir.Reader, j journal, bases []int64, start int64) error {
	if len(bases) == 0 {
		l.history.start, l.history.end = start, start
		return nil
	}
	var epochs []storage.EpochEntry
	if b, err := os.ReadFile(filepath.Join(l.path, storage.EpochFile)); err == nil {
		epochs, _ = storage.ParseEpochs(b)
	}
	last := bases[len(bases)-1]
	b, err := r.Read(filepath.Join(l.path, segmentName(last)))
	if err != nil {
		return err
	}
	b, l.isJournalSkipped = j.replayed(filepath.Base(l.path)+"/"+segmentName(last), b, epochs)
	end := last
	for len(b) > 0 {
		batch, rest, err := record.Parse(b)
		if err != nil || !batch.CheckCRC() {
			break
		}
		epoch := batch.LeaderEpoch()
		if epoch >= 0 && (len(epochs) == 0 || epochs[len(epochs)-1].Epoch < epoch) {
			epochs = append(epochs, storage.EpochEntry{Epoch: epoch, Start: batch.BaseOffset()})
		}
		end, b = batch.NextOffset(), rest
	}
	l.damaged = int64(len(b))
	l.history = newHistory(max(start, bases[0]), end, epochs)
	return nil
}

func segmentName(base int64) string {
	digits := strconv.FormatInt(base, 10)
	return strings.Repeat("0", 20-len(digits)) + digits + ".log"
}

// history is where a log begins and ends, and which leader epoch wrote what.
type history struct {
	start, end int64
	epochs     []storage.EpochEntry
}

// newHistory leaves out the epochs that begin at the end or after it.
func newHistory(start, end int64, epochs []storage.EpochEntry) history {
	epochs = slices.DeleteFunc(epochs, func(e storage.EpochEntry) bool { return e.Start >= end })
	return history{start, max(start, end), epochs}
}

// lastEpoch is that of the last record; -1 if none is known.
func (h *history) lastEpoch() int32 {
	if len(h.epochs) == 0 {
		return -1
	}
	return h.epochs[len(h.epochs)-1].Epoch
}

// endOf is the offset after the last record of the i-th epoch.
func (h *history) endOf(i int) int64 {
	if i+1 < len(h.epochs) {
		return h.epochs[i+1].Start
	}
	return h.end
}

// sharedWith is the offset up to which another log has the same records. Two logs that have a
// record of one epoch at one offset are the same up to there (KIP-101).
func (h *history) sharedWith(other *history) int64 {
	for i := len(h.epochs) - 1; i >= 0; i-- {
		for j := range other.epochs {
			if h.epochs[i].Epoch != other.epochs[j].Epoch {
				continue
			}
			shared := min(h.endOf(i), other.endOf(j))
			if shared > max(h.epochs[i].Start, other.epochs[j].Start) {
				return shared
			}
		}
	}
	if len(h.epochs) == 0 && len(other.epochs) == 0 {
		return min(h.end, other.end) // messages from before there were epochs
	}
	return math.MinInt64
}

// missingIn are the offsets of records that this log has and another one has not. What the other
// one has deleted since, as retention does, is not missing.
func (h *history) missingIn(other *history) (from, to int64) {
	from = max(h.sharedWith(other), h.start, min(other.start, h.end))
	return from, max(from, h.end)
}
