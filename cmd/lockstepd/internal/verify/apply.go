package verify

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/base/platform"
)

// keptDir is the subdirectory of a partition in which a broker's repair keeps originals, too.
const keptDir = "corrupt"

// Apply replaces the segment by a new file, and keeps the original. It never reads a corrupt range
// and never writes to the original, so unreadable sectors do no harm. After an interruption the
// partition has the original or the whole new file. No broker may use the directory.
func (p *Repair) Apply(now time.Time, progress func(written, total int64)) error {
	tmp := p.File + ".tmp" // a broker removes what an interruption leaves
	defer os.Remove(tmp)
	info, err := os.Stat(p.File)
	if err == nil && info.Size() != p.segment.size {
		err = errors.New("the file has changed after it was checked")
	}
	if err == nil {
		err = p.write(tmp, info, progress)
	}
	if err == nil {
		err = p.checkResult(tmp)
	}
	if err != nil {
		return err
	}
	dir := filepath.Dir(p.File)
	kept := filepath.Join(dir, keptDir, fmt.Sprintf("%020d.at-%d.log", p.segment.base, now.UnixMilli()))
	for _, step := range []func() error{
		func() error { return makeDirLike(filepath.Dir(kept), dir) },
		func() error { return os.Link(p.File, kept) },
		func() error { return platform.SyncDirAt(filepath.Dir(kept)) },
		p.removeDescriptions,
		func() error { return platform.SyncDirAt(dir) },
		func() error { return os.Rename(tmp, p.File) },
		func() error { p.Original = kept; return platform.SyncDirAt(dir) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// removeDescriptions removes the indexes and checksums of the original, by which a start would take
// the new file for corrupt. The broker builds them again. The caller syncs the log's directory.
func (p *Repair) removeDescriptions() error {
	dir, base := p.segment.dir(), strings.TrimSuffix(p.File, ".log")
	root := filepath.Dir(dir)
	// With its entry in the checkpoint, a log would take the manifest for lost and fetch all again.
	err := errors.Join(removeAll(filepath.Join(root, "manifest-checkpoint")), platform.SyncDirAt(root),
		removeAll(base+".index", base+".timeindex", filepath.Join(dir, storage.ManifestFile)))
	if err != nil || p.segment.end != noEnd || !p.segment.wasClosedCleanly() {
		return err
	}
	// After a clean shutdown a start expects the last segment's indexes, and has their checksums.
	return errors.Join(removeAll(filepath.Join(root, "clean-shutdown-checkpoint")), platform.SyncDirAt(root),
		createLike(base+".index", p.File), createLike(base+".timeindex", p.File))
}

// createLike creates an empty file with the owner and the permissions of another.
func createLike(name, other string) error {
	like, err := os.Stat(other)
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(name, nil, like.Mode().Perm()), chownLike(name, like))
}

// write makes a durable file of the original's valid parts and the copies.
func (p *Repair) write(name string, like fs.FileInfo, progress func(written, total int64)) error {
	if err := removeAll(name); err != nil {
		return err
	}
	out, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, like.Mode().Perm())
	if err != nil {
		return err
	}
	defer out.Close()
	c := copier{out: out, buf: make([]byte, 1<<20), err: chownLike(name, like)}
	c.onWrite = func(written int64) { progress(written, max(written, like.Size())) }
	pos := int64(0)
	for _, change := range p.Changes {
		c.copy(p.File, pos, change.Position)
		for _, b := range change.batches {
			c.copy(b.path, b.Pos, b.End)
		}
		pos = change.Position + change.Length
	}
	if c.copy(p.File, pos, p.segment.size); c.err != nil {
		return c.err
	}
	return out.Sync()
}

// copier appends parts of files to another, until its first error.
type copier struct {
	out     *os.File
	buf     []byte
	written int64
	onWrite func(written int64)
	err     error
}

func (c *copier) copy(name string, pos, end int64) {
	if c.err != nil || pos == end {
		return
	}
	h, read, err := open(name)
	if c.err = err; err != nil {
		return
	}
	defer h.Close()
	for pos < end && c.err == nil {
		chunk := c.buf[:min(int64(len(c.buf)), end-pos)]
		if n, err := read(chunk, pos); n < len(chunk) {
			c.err = fmt.Errorf("cannot read %s at position %d: %w", name, pos+int64(n),
				errors.Join(err, io.ErrUnexpectedEOF))
			return
		}
		_, c.err = c.out.Write(chunk)
		pos, c.written = pos+int64(len(chunk)), c.written+int64(len(chunk))
		c.onWrite(c.written)
	}
}

// checkResult reads the new file back from the device.
func (p *Repair) checkResult(name string) error {
	f := p.segment
	f.path = name
	found, err := checkFile(f, func(int) {})
	if err == nil && len(found.corrupt) > 0 {
		bad := found.corrupt[0]
		err = fmt.Errorf("the new file is corrupt at position %d: %s", bad.Position, bad.Problem)
	}
	return err
}

// makeDirLike creates a directory with the owner and the permissions of another, if it is missing.
func makeDirLike(name, other string) error {
	like, err := os.Stat(other)
	if err != nil {
		return err
	}
	switch err := os.Mkdir(name, like.Mode().Perm()); {
	case errors.Is(err, fs.ErrExist):
		return nil
	case err != nil:
		return err
	}
	return chownLike(name, like)
}

func removeAll(names ...string) error {
	for _, name := range names {
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
