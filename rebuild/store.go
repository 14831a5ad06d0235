package rebuild

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/datadir"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// chunkSize is of the segments that simulated brokers copy in Aiven's layout.
const chunkSize = 4 << 20

// storeCopy is a directory with the objects of a remote store.
type storeCopy struct {
	root    string // absolute
	sizes   map[string]int64
	bytes   int64
	layout  remotelog.Layout
	isAiven bool
	prefix  string // of the keys in Aiven's layout

	verified map[[16]byte]error // by segment id
}

// openStore lists a store and finds its layout from the keys of some tiered partitions.
func openStore(path string, topics []string, tiered []remotelog.Partition) (*storeCopy, error) {
	root, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	if _, err := os.ReadDir(root); err != nil {
		return nil, err
	}
	if filepath.Base(root) == datadir.LocalStoreDir {
		root = filepath.Dir(root)
	}
	objects, err := datadir.ListStore(root, topics)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	s := &storeCopy{root: root, layout: remotelog.LocalLayout()}
	s.sizes, s.verified = map[string]int64{}, map[[16]byte]error{}
	for _, o := range objects {
		s.sizes[o.Name], s.bytes = o.Size, s.bytes+o.Size
		if !s.isAiven && strings.HasSuffix(o.Name, ".rsm-manifest") {
			s.findPrefix(o.Name, tiered)
		}
	}
	return s, nil
}

// findPrefix takes Aiven's layout if a key belongs to one of the partitions.
func (s *storeCopy) findPrefix(key string, tiered []remotelog.Partition) {
	bare := remotelog.AivenLayout("", chunkSize)
	for _, p := range tiered {
		if prefix, _, found := strings.Cut(key, bare.Prefix(p)); found {
			s.layout, s.isAiven, s.prefix = remotelog.AivenLayout(prefix, chunkSize), true, prefix
			return
		}
	}
}

// properties make simulated brokers use the store's layout. They name no real bucket.
func (s *storeCopy) properties() []string {
	if !s.isAiven {
		return nil
	}
	return []string{
		"remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager",
		"rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.s3.S3Storage",
		"rsm.config.storage.s3.bucket.name=simulated", "rsm.config.storage.s3.region=simulated",
		"rsm.config.key.prefix=" + s.prefix, fmt.Sprint("rsm.config.chunk.size=", chunkSize),
	}
}

// verify returns nil if a broker could read all records of a segment. The error wraps
// remotelog.ErrUnsupported if the segment is compressed or encrypted.
func (s *storeCopy) verify(segment *remotelog.Segment) error {
	err, isKnown := s.verified[segment.ID]
	if !isKnown {
		r := &datadir.Reader{}
		defer r.Close()
		if err = s.verifyIndexes(r, segment); err == nil {
			err = s.verifyLog(r, segment)
		}
		s.verified[segment.ID] = err
	}
	return err
}

func (s *storeCopy) read(r *datadir.Reader, key string) ([]byte, error) {
	if _, exists := s.sizes[key]; !exists {
		return nil, missingObject(key)
	}
	return r.Read(filepath.Join(s.root, filepath.FromSlash(key)))
}

// missingObject is the key of an object that the store lacks.
type missingObject string

func (key missingObject) Error() string { return "the store has no object " + string(key) }
func (key missingObject) Unwrap() error { return disk.ErrNotExist }

func (s *storeCopy) verifyIndexes(r *datadir.Reader, segment *remotelog.Segment) (result error) {
	get := func(key string, done func([]byte, error)) { done(s.read(r, key)) }
	s.layout.ReadIndexes(segment, get, func(x remotelog.Indexes, err error) {
		if result = err; err == nil {
			result = remotelog.CheckIndexes(segment, &x)
		}
	})
	return result
}

func (s *storeCopy) verifyLog(r *datadir.Reader, segment *remotelog.Segment) error {
	key := s.layout.LogKey(segment)
	content, err := s.read(r, key)
	if err != nil {
		return err
	}
	if len(content) != int(segment.Size) {
		return fmt.Errorf("%s has %d bytes instead of %d", key, len(content), segment.Size)
	}
	for rest, last := content, segment.Start-1; len(rest) > 0; {
		b, after, err := record.Parse(rest)
		if err != nil || !b.CheckCRC() || b.LastOffset() <= last || b.LastOffset() > segment.End {
			return fmt.Errorf("%s is corrupt at position %d", key, len(content)-len(rest))
		}
		rest, last = after, b.LastOffset()
	}
	return nil
}

func isUnsupported(err error) bool { return errors.Is(err, remotelog.ErrUnsupported) }
