package dirstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/platform"
)

// directory implements blocking.Backend. Each call opens the root by its path, so the store follows
// a volume that is mounted again.
type directory struct {
	path     string
	identity fs.FileInfo
	// pin keeps the root's inode number from changing or being reused, and its volume busy.
	pin *os.File
}

func openDirectory(path string) (*directory, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return nil, errors.New("not a directory")
	}
	d := &directory{path: path}
	if d.pin, err = os.Open(path); err != nil {
		return nil, err
	}
	if d.identity, err = d.pin.Stat(); err != nil {
		d.pin.Close()
		return nil, err
	}
	return d, nil
}

// createRoot creates a directory and its missing parents, durably.
func createRoot(path string) error {
	parent := filepath.Dir(path)
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) || parent == path {
		return err
	}
	if err := createRoot(parent); err != nil {
		return err
	}
	if err := os.Mkdir(path, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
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

// openRoot fails if the path no longer leads to the directory that Open saw. After an unmount, the
// path may lead to the empty mount point, which must not pass for an empty store.
func (d *directory) openRoot() (*os.Root, error) {
	root, err := os.OpenRoot(d.path)
	if isMissing(err) {
		return nil, fmt.Errorf("the directory is missing; is its volume mounted? %w",
			disk.ErrStoreRejected)
	}
	if err != nil {
		return nil, err
	}
	info, err := root.Stat(".")
	if err == nil && !isSameDirectory(info, d.identity) {
		err = fmt.Errorf("the directory was replaced after the start; mount its volume again, "+
			"or restart the broker to use the new directory: %w", disk.ErrStoreRejected)
	}
	if err != nil {
		root.Close()
		return nil, err
	}
	return root, nil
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
