package dirstore

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path"

	"github.com/lockstep/lockstep/disk/internal/blocking"
)

const (
	// writeStep is how many bytes a Put copies before it starts their write-back. At most two steps
	// wait for the device, so an fsync of a log on the same device does not wait for a segment.
	writeStep = 1 << 20
	// maxRenames bounds the attempts of a Put whose directory concurrent Deletes keep removing.
	maxRenames = 100
)

// Put implements blocking.Backend.
func (d *directory) Put(ctx context.Context, key string, body *blocking.Source) error {
	if err := checkKey(key); err != nil {
		return err
	}
	return d.within(func(root *os.Root) error {
		temp := tempPrefix + rand.Text()
		err := writeTemp(ctx, root, temp, body)
		if err == nil {
			err = ctx.Err() // the caller may have changed the body after a Cancel
		}
		if err == nil {
			err = publish(root, temp, key)
		}
		if err != nil {
			_ = root.Remove(temp) // if this fails too, a sweep removes the file
			return err
		}
		return syncParents(root, key)
	})
}

func writeTemp(ctx context.Context, root *os.Root, name string, body *blocking.Source) error {
	f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return err
	}
	if err = copyBody(ctx, f, body); err == nil {
		err = f.Sync()
	}
	if body.IsFile() {
		dropFromCache(f, 0, body.Len())
	}
	return errors.Join(err, f.Close())
}

// copyBody writes the body to the empty file f, step by step.
func copyBody(ctx context.Context, f *os.File, body *blocking.Source) error {
	direct := newKernelCopy(body)
	defer direct.close()
	buffer := buffers.Get().(*[bufferSize]byte)
	defer buffers.Put(buffer)
	for pos := int64(0); pos < body.Len(); pos += writeStep {
		if err := ctx.Err(); err != nil {
			return err
		}
		size := min(writeStep, body.Len()-pos)
		if n := direct.copy(f, pos, size); n < size {
			// The buffered copy tells an error of the segment from an error of the store.
			rest := io.LimitReader(body.Reader(pos+n), size-n)
			if _, err := io.CopyBuffer(io.NewOffsetWriter(f, pos+n), rest, buffer[:]); err != nil {
				return err
			}
		}
		if err := writeBack(f, pos, size); err != nil {
			return err
		}
		body.Moved(pos + size)
	}
	return nil
}

// publish renames a temporary file to its key.
func publish(root *os.Root, temp, key string) (err error) {
	for range maxRenames {
		if err = root.Rename(temp, key); !errors.Is(err, os.ErrNotExist) {
			return err
		}
		if _, err := root.Lstat(temp); err != nil {
			return err
		}
		// MkdirAll reports either of these errors if a Delete removes a directory meanwhile.
		err := root.MkdirAll(path.Dir(key), dirMode)
		if err != nil && !errors.Is(err, os.ErrNotExist) && !errors.Is(err, os.ErrExist) {
			return err
		}
	}
	return err
}

// syncParents syncs every directory from the key's up to the root. It cannot skip a directory that
// existed: another broker may have created it and not synced its parent yet.
func syncParents(root *os.Root, key string) error {
	for dir := key; dir != "."; {
		dir = path.Dir(dir)
		// A directory is missing if a Delete has removed it, together with the object.
		if err := syncAndClose(root.Open(dir)); err != nil && !isMissing(err) {
			return err
		}
	}
	return nil
}
