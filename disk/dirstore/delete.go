package dirstore

import (
	"context"
	"os"
	"path"
)

// Delete implements blocking.Backend. It also removes the directories that become empty.
func (d *directory) Delete(_ context.Context, key string) error {
	if err := checkKey(key); err != nil {
		return err
	}
	return d.within(func(root *os.Root) error {
		info, err := root.Lstat(key)
		if err == nil && !info.IsDir() {
			err = root.Remove(key)
		}
		if err != nil && !isMissing(err) {
			return err
		}
		removeEmptyParents(root, key)
		// An earlier Delete may have removed the file and then failed, so a missing file needs the
		// sync too.
		return syncParents(root, key)
	})
}

// removeEmptyParents ignores errors: most say that a directory is not empty, and an empty
// directory does no harm.
func removeEmptyParents(root *os.Root, key string) {
	for dir := path.Dir(key); dir != "."; dir = path.Dir(dir) {
		info, err := root.Lstat(dir)
		if isMissing(err) {
			continue
		}
		if err != nil || !info.IsDir() || root.Remove(dir) != nil {
			return
		}
	}
}
