//go:build unix

package verify

import (
	"io/fs"
	"os"
	"syscall"
)

// chownLike gives a file that root has made the owner of another, so that the broker can use it.
func chownLike(name string, like fs.FileInfo) error {
	owner, ok := like.Sys().(*syscall.Stat_t)
	if !ok || os.Geteuid() != 0 {
		return nil
	}
	return os.Lchown(name, int(owner.Uid), int(owner.Gid))
}
