package raft

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
)

// bootstrapFile is where kafka-storage format up to Kafka 4.3 keeps what later ones put into the bootstrap snapshot.
const bootstrapFile = "bootstrap.checkpoint"

// ReadBootstrap gives the records that the metadata log is to begin with: what an operator chose when the directory was formatted.
// None if nothing was chosen, or if the log has begun.
func (n *Node) ReadBootstrap(done func(records [][]byte, err error)) {
	if n.log.LogEndOffset() > 0 || len(n.bootstrap) > 0 {
		done(n.bootstrap, nil)
		return
	}
	storage.ReadFile(n.env.Disk, bootstrapFile, func(b []byte, err error) {
		if errors.Is(err, disk.ErrNotExist) {
			done(nil, nil)
			return
		}
		var records [][]byte
		if err == nil {
			records, err = parseSnapshot(b)
		}
		if err != nil {
			err = fmt.Errorf("%s, the cluster's bootstrap metadata: %w", bootstrapFile, err)
		}
		done(records, err)
	})
}

// HasLog reports whether there is a metadata log on a disk, or a snapshot of one.
func HasLog(d disk.Disk, done func(bool, error)) {
	d.List(metadataDir, func(names []string, err error) {
		if errors.Is(err, disk.ErrNotExist) {
			err = nil
		}
		done(IsLog(names), err)
	})
}

// IsLog reports whether there is a metadata log among the files of its directory.
func IsLog(names []string) bool { return slices.ContainsFunc(names, isPartOfLog) }

// MetadataDir is the metadata log's directory in its log directory.
const MetadataDir = metadataDir

// isPartOfLog tells a file that a controller has written from what a directory is formatted with.
func isPartOfLog(name string) bool {
	id, isSnapshot := parseSnapshotName(name)
	return strings.HasSuffix(name, ".log") || isSnapshot && id.EndOffset > 0
}
