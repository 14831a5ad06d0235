//go:build !linux

package dirstore

import (
	"io/fs"
	"os"

	"github.com/lockstep/lockstep/disk/internal/blocking"
)

// Systems other than Linux copy through a buffer, and leave the page cache to the kernel.

func isSameDirectory(a, b fs.FileInfo) bool { return os.SameFile(a, b) }

func readCached(*os.File, []byte, int64) int { return 0 }

func writeBack(*os.File, int64, int64) error { return nil }

func dropFromCache(*os.File, int64, int64) {}

type kernelCopy struct{}

func newKernelCopy(*blocking.Source) kernelCopy { return kernelCopy{} }

func (kernelCopy) copy(*os.File, int64, int64) int64 { return 0 }

func (kernelCopy) close() {}
