package backup

import (
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/lockstep/lockstep/internal/admin/seam"
)

// The sizes of reads. Most files are small, so the first read is, too.
const (
	firstRead   = 16 << 10
	largestRead = 4 << 20
)

// scan passes a file to use in pieces, and returns its size and checksum.
func scan(dir seam.Dir, name string, use func([]byte) error) (f File, err error) {
	for buf := make([]byte, firstRead); ; {
		n, err := dir.ReadAt(name, buf, f.Size)
		if err == nil {
			err = use(buf[:n])
		}
		f.Size, f.CRC = f.Size+int64(n), crc32.Update(f.CRC, castagnoli, buf[:n])
		if err != nil || n < len(buf) {
			return f, err
		}
		if len(buf) < largestRead {
			buf = make([]byte, 4*len(buf))
		}
	}
}

// markUnfinished creates a directory with a marker file, and removes what an earlier try left
// there. The marker stays until markFinished.
func markUnfinished(dir seam.Dir, marker, command string) error {
	if err := dir.Mkdir("."); err != nil {
		return err
	}
	names, err := seam.OwnNames(dir)
	if err == nil && !slices.Contains(names, marker) {
		text := "lockstepd %s has not finished here. It starts over when it is run again.\n"
		err = dir.Append(marker, fmt.Appendf(nil, text, command))
	}
	if err == nil {
		err = dir.SyncDir(".")
	}
	for _, name := range names {
		if err == nil && name != marker {
			err = dir.Remove(name)
		}
	}
	return err
}

func markFinished(dir seam.Dir, marker string) error {
	err := dir.Protect()
	if err == nil {
		err = dir.SyncDir(".")
	}
	if err == nil {
		err = dir.Remove(marker)
	}
	if err != nil {
		return err
	}
	return dir.SyncDir(".")
}

// claim makes sure that a directory is there for a new backup: an empty one, or one with a backup
// that was not finished, which is removed.
func claim(dir seam.Dir) error {
	switch names, err := seam.OwnNames(dir); {
	case err != nil:
		return err
	case slices.Contains(names, unfinishedFile):
	case slices.Contains(names, manifestFile):
		return fmt.Errorf("%s contains a finished backup, which is not overwritten: choose "+
			"another directory",
			dir.Path())
	case len(names) > 0:
		return fmt.Errorf("%s is not empty: choose another directory", dir.Path())
	}
	return markUnfinished(dir, unfinishedFile, "backup")
}
