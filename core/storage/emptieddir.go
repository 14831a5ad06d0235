package storage

import (
	"errors"
	"path"

	"github.com/lockstep/lockstep/core/internal/journal"
	"github.com/lockstep/lockstep/disk"
)

// emptiedDir is a deleted log's directory, which the start has emptied. Its name may identify the
// future log that has replaced it, so the name must outlast each crash until that log is promoted.
type emptiedDir struct {
	home *LogDir
	name string
}

// clearDeleted frees the space of a deleted log, which the start may need. It keeps the directory
// if that may be of a swap.
func (m *Manager) clearDeleted(d *LogDir, name string, done func(error)) {
	if len(m.dirs) < 2 && !d.IsShort || name == journal.Guard {
		d.Disk().Remove(name, done)
		return
	}
	m.foundDeleted = append(m.foundDeleted, emptiedDir{d, name})
	steps(done,
		// A loss of power must not give the log its name back without its files.
		func(next func(error)) { d.Disk().SyncDir(".", next) },
		func(next func(error)) { removeEntries(d.Disk(), name, next) })
}

func removeEntries(d disk.Disk, dir string, done func(error)) {
	d.List(dir, func(entries []string, err error) {
		if err != nil && !errors.Is(err, disk.ErrNotExist) {
			done(err)
			return
		}
		sequence(len(entries), func(i int, next func(error)) {
			removeFile(d, path.Join(dir, entries[i]), next)
		}, done)
	})
}

// removeEmptied runs when the future logs are settled. An absent directory may have another one.
// An operator may have removed a deleted log's directory meanwhile.
func (m *Manager) removeEmptied(done func(error)) {
	all := m.foundDeleted
	m.foundDeleted = nil
	sequence(len(all), func(i int, next func(error)) {
		if m.lacksDir() {
			next(nil)
			return
		}
		d := all[i].home
		removeFile(d.Disk(), all[i].name, func(err error) { next(m.onLoaded(d, err)) })
	}, done)
}
