package verify

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/lockstep/lockstep/core/storage"
)

const otherwise = "use another backup, or --cut alone"

// stored is a valid batch in a file.
type stored struct {
	storage.Span
	path string
}

// findCopies returns the valid batches that a backup or another replica has in the offsets of a
// range. source is a log directory, or the partition's directory in one.
func findCopies(source string, bad Range) (copies []stored, err error) {
	dir, err := partitionIn(source, bad.file)
	if err != nil {
		return nil, err
	}
	files, err := listPartition(dir)
	s := copySearch{bad: bad, epochs: bad.file.epochs(), room: bad.Length}
	for _, f := range files {
		if err == nil && !f.isSnapshot && f.base < bad.span.To && bad.span.From < f.end {
			err = s.searchFile(f.withCheckpoints())
		}
	}
	return s.found, err
}

// partitionIn returns the directory of a file's partition in a source. The topic ids must agree.
func partitionIn(source string, f file) (string, error) {
	name := filepath.Base(f.dir())
	dir, _ := filepath.Abs(source)
	if filepath.Base(dir) != name {
		dir = filepath.Join(dir, name)
	}
	info, err := os.Stat(dir)
	switch self, _ := os.Stat(f.dir()); {
	case errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("%s has no directory %s; %s", source, name, otherwise)
	case err != nil:
		return "", err
	case os.SameFile(info, self):
		return "", fmt.Errorf("%s is the corrupt directory itself, and no copy of it", source)
	}
	own, other := topicID(f.dir()), topicID(dir)
	if own != "" && other != "" && own != other {
		return "", fmt.Errorf("%s is of another topic with that name: its id is %s, not %s; %s", dir,
			other, own, otherwise)
	}
	return dir, nil
}

// topicID returns the id in a partition's directory, or "".
func topicID(dir string) string {
	content, _ := os.ReadFile(filepath.Join(dir, "partition.metadata"))
	_, id, _ := bytes.Cut(content, []byte("topic_id:"))
	return string(bytes.TrimSpace(id))
}

// copySearch collects the copies for one range.
type copySearch struct {
	bad    Range
	epochs []storage.EpochEntry // of the corrupt log
	room   int64                // bytes of a range at the log's end that have no copy yet
	found  []stored
}

func (s *copySearch) searchFile(f file) (problem error) {
	h, read, err := open(f.path)
	if err != nil {
		return err
	}
	defer h.Close()
	f.walk(read, func(int) {}, func(b storage.Span) {
		if b.Kind == storage.SpanValid && s.bad.span.From <= b.From && b.To <= s.bad.span.To {
			problem = cmp.Or(problem, s.take(stored{b, f.path}))
		}
	})
	return problem
}

// take adds a batch within the range's offsets. A batch with the log's leader epoch at its offset is
// the batch that the log had (KIP-101).
func (s *copySearch) take(b stored) error {
	if s.room -= b.End - b.Pos; s.room < 0 && s.bad.span.To == noEnd {
		return nil
	}
	epoch := int32(-1)
	for _, e := range s.epochs {
		if e.Start < b.To {
			epoch = e.Epoch
		}
	}
	if got := b.Header.LeaderEpoch; got != epoch && got >= 0 && epoch >= 0 {
		return fmt.Errorf("%s has other records: offset %d has leader epoch %d there, and %d here",
			b.path, b.From, got, epoch)
	}
	s.found = append(s.found, b)
	return nil
}
