package dirstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/base/platform"
)

// directory implements blocking.Backend. Each call opens the root by its path, so the store follows
// a volume that is mounted again.
type directory struct {
	path string
	pin  atomic.Pointer[pin] // nil until the path has led to a directory
}

// pin is the directory that the store found first. Its open file keeps the inode number from
// changing or being reused.
type pin struct {
	file *os.File
	info fs.FileInfo
}

// These modes keep other users from the records, as in a log directory.
const (
	dirMode  = 0o750
	fileMode = 0o640
)

// createRoot creates a directory and its missing parents, durably.
func createRoot(path string) error {
	parent := filepath.Dir(path)
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) || parent == path {
		return err
	}
	if err := createRoot(parent); err != nil {
		return err
	}
	if err := os.Mkdir(path, dirMode); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return syncAndClose(os.Open(parent))
}

// within runs use in the root, and classifies its error.
func (d *directory) within(use func(root *os.Root) error) error {
	root, err := d.openRoot()
	if err != nil {
		return classify(err)
	}
	defer root.Close()
	return classify(use(root))
}

func (d *directory) openRoot() (*os.Root, error) {
	// With the dot, the kernel reports a path that is no directory, and does not open a pipe.
	root, err := os.OpenRoot(d.path + string(filepath.Separator) + ".")
	if errors.Is(err, syscall.ENOTDIR) {
		return nil, fmt.Errorf("the path is not a directory: %w", disk.ErrStoreRejected)
	}
	if isMissing(err) {
		return nil, fmt.Errorf("the directory does not exist, or its volume is not mounted: %w",
			disk.ErrStoreRejected)
	}
	if err != nil {
		return nil, err
	}
	if err := d.checkIdentity(root); err != nil {
		root.Close()
		return nil, err
	}
	return root, nil
}

// checkIdentity fails if root is not the directory that the store found first. After an unmount,
// the path may lead to the empty mount point, which must not pass for an empty store.
func (d *directory) checkIdentity(root *os.Root) error {
	info, err := root.Stat(".")
	if err != nil {
		return err
	}
	if d.pin.Load() == nil {
		f, err := root.Open(".")
		if err != nil {
			return err
		}
		if !d.pin.CompareAndSwap(nil, &pin{f, info}) {
			f.Close()
		}
	}
	if !isSameDirectory(info, d.pin.Load().info) {
		return fmt.Errorf("the directory was replaced after the start; mount its volume again, "+
			"or restart the broker to use the new directory: %w", disk.ErrStoreRejected)
	}
	return nil
}

func (d *directory) unpin() {
	if p := d.pin.Load(); p != nil {
		p.file.Close()
	}
}

// checkKey rejects a key that is not a plain path below the root, or names a temporary file.
func checkKey(key string) error {
	if _, err := filepath.Localize(key); err != nil || key == "." {
		return fmt.Errorf(`a key must be a relative path without empty, "." or ".." elements: %w`,
			disk.ErrStoreRejected)
	}
	if strings.HasPrefix(key, tempPrefix) {
		return fmt.Errorf("a key must not begin with %q: %w", tempPrefix, disk.ErrStoreRejected)
	}
	return nil
}

// syncAndClose makes the entries of a directory durable, given the result of opening it.
func syncAndClose(dir *os.File, err error) error {
	if err != nil {
		return err
	}
	defer dir.Close()
	return platform.SyncDir(dir)
}
