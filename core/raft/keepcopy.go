package raft

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
)

// chunkSize is how many bytes of a file are read at once.
const chunkSize = 1 << 20

// CopyDir is where a node keeps its metadata log, which ends at end, before a recovery replaces it.
// The path is relative to the log directory. It lies within the metadata log's own directory,
// because Apache Kafka rejects unknown directories next to that.
func CopyDir(end SnapshotID) string {
	return fmt.Sprintf("%s/before-recovery-%d-%d", metadataDir, end.Epoch, end.EndOffset)
}

// keepCopy copies the metadata log's segments, snapshots and quorum-state, and meta.properties,
// to CopyDir. The directory gets its name only when the copy is durable. An existing copy stays.
func keepCopy(d disk.Disk, end SnapshotID, done func(error)) {
	final := CopyDir(end)
	part := final + partSuffix
	d.List(metadataDir, func(names []string, err error) {
		if err != nil {
			done(err)
			return
		}
		syncParent := func(next func(error)) { d.SyncDir(metadataDir, next) }
		if slices.Contains(names, baseName(final)+"/") {
			syncParent(done)
			return
		}
		steps := []func(func(error)){
			func(next func(error)) { d.Remove(part, func(err error) { next(ignoreAbsent(err)) }) },
			func(next func(error)) { d.Mkdir(part, next) },
			func(next func(error)) { copySmallFile(d, storage.MetaPropertiesFile, part, next) },
			func(next func(error)) { copySmallFile(d, quorumStateName, part, next) },
			func(next func(error)) { copySmallFile(d, committedFile, part, next) },
		}
		for _, name := range names {
			if strings.HasSuffix(name, segmentSuffix) || strings.HasSuffix(name, checkpointSuffix) {
				steps = append(steps, func(next func(error)) {
					copyFile(d, metadataDir+"/"+name, part+"/"+name, next)
				})
			}
		}
		async.InOrder(append(steps,
			func(next func(error)) { d.SyncDir(part, next) },
			func(next func(error)) { d.Rename(part, final, next) },
			syncParent), done)
	})
}

// copySmallFile copies a file into dir, if the file exists.
func copySmallFile(d disk.Disk, name, dir string, done func(error)) {
	storage.ReadFile(d, name, func(b []byte, err error) {
		if err != nil {
			done(ignoreAbsent(err))
			return
		}
		storage.WriteFileAtomic(d, dir+"/"+baseName(name), b, done)
	})
}

// copyFile copies an existing file to a new one, and syncs that.
func copyFile(d disk.Disk, from, to string, done func(error)) {
	d.Open(to, func(out disk.File, _ int64, err error) {
		if err != nil {
			done(err)
			return
		}
		write := func(b []byte, pos int64, next func(error)) { out.WriteAt([][]byte{b}, pos, next) }
		async.InOrder([]func(func(error)){
			func(next func(error)) { eachChunk(d, from, write, next) },
			out.Sync,
		}, func(err error) {
			out.Close()
			done(err)
		})
	})
}

// eachChunk reads an existing file from its start, and calls visit with one piece after the other.
func eachChunk(d disk.Disk, name string, visit func(b []byte, pos int64, next func(error)),
	done func(error)) {
	d.Open(name, func(f disk.File, size int64, err error) {
		if err != nil {
			done(err)
			return
		}
		var steps []func(func(error))
		for pos := int64(0); pos < size; pos += chunkSize {
			steps = append(steps, func(next func(error)) {
				b := make([]byte, min(chunkSize, size-pos))
				f.ReadAt(b, pos, func(n int, err error) {
					if err != nil {
						next(err)
						return
					}
					visit(b[:n], pos, next)
				})
			})
		}
		async.InOrder(steps, func(err error) {
			f.Close()
			done(err)
		})
	})
}

func baseName(name string) string { return name[strings.LastIndexByte(name, '/')+1:] }

func ignoreAbsent(err error) error {
	if errors.Is(err, disk.ErrNotExist) {
		return nil
	}
	return err
}
