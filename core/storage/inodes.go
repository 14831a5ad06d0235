package storage

import (
	"errors"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
)

// spareFiles is the number of empty files in the reserve of a disk that has inodes.
const spareFiles = 64

// inodeCounter is a disk that knows its inodes. total is 0 if it has no limit.
type inodeCounter interface {
	Inodes(done func(total, free int64))
}

// keepSpares finds or creates as many of the spent files as it can.
func (r *reserve) keepSpares(done func(error)) {
	var failed error
	names := r.spent
	r.spent = nil
	sequence(len(names), func(i int, next func(error)) {
		readExisting(r.disk, names[i], func(_ []byte, err error) {
			if err == nil {
				r.spares = append(r.spares, names[i])
			} else {
				r.spent, failed = append(r.spent, names[i]), err
			}
			next(nil)
		})
	}, func(error) { done(failed) })
}

// open is Disk.Open, which spends a spare file if it finds no inode.
func (p *PatientDisk) open(name string, done func(f disk.File, size int64, err error)) {
	p.Disk.Open(name, func(f disk.File, size int64, err error) {
		r := &p.reserve
		if !errors.Is(err, disk.ErrNoSpace) || len(r.spares) <= p.sparesDeniedTo(name) {
			done(f, size, err)
			return
		}
		spare := r.spares[0]
		if r.spares = r.spares[1:]; !p.gaveUp {
			p.becomeFull(err)
		}
		p.Disk.Remove(spare, func(error) {
			r.spent = append(r.spent, spare)
			p.Disk.Open(name, done)
		})
	})
}

// sparesDeniedTo is how many spare files the creation of a file must leave. Half of them are for
// checkpoints, the metadata log, and the next start, which writes two indexes for each new segment.
func (r *room) sparesDeniedTo(name string) int {
	switch dir, _, isInLog := strings.Cut(name, "/"); {
	case !isInLog || !r.started || dir == event.MetadataPartition.String():
		return 0
	case strings.HasSuffix(name, logSuffix):
		return spareFiles * 3 / 4
	}
	return spareFiles / 2
}

// keepIfBegun calls keep for a log's directory, or removes it if the disk lacks inodes and the
// log's creation has not reached its first segment. A start could not complete hundreds of those.
func (d *LogDir) keepIfBegun(dir string, keep func(), done func(error)) {
	if p, ok := d.env.Disk.(*PatientDisk); !ok || len(p.reserve.spent) == 0 {
		keep()
		done(nil)
		return
	}
	d.Disk().List(dir, func(names []string, err error) {
		isBegun := func(name string) bool { return !strings.HasPrefix(name, partitionMetadataFile) }
		if err == nil && !slices.ContainsFunc(names, isBegun) {
			d.Disk().Remove(dir, done)
			return
		}
		keep()
		done(err)
	})
}
