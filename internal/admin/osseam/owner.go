package osseam

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/lockstep/lockstep/internal/base/platform"
)

// owner is the user and the group that a log directory is to belong to.
type owner struct{ uid, gid int }

// ownerOf is that of a directory or, as long as it does not exist, of the nearest one above it that does.
func ownerOf(dir string) (o owner, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return o, err
	}
	info, err := os.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
		return ownerOf(filepath.Dir(dir))
	}
	if err != nil {
		return o, err
	}
	o.uid, o.gid = platform.Owner(info)
	return o, nil
}
