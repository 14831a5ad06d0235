package main

import (
	"path/filepath"

	"github.com/lockstep/lockstep/internal/base/platform"
)

// inspectDisk describes the disk of an existing directory.
func inspectDisk(dir string) (diskInfo, error) {
	size, free, err := platform.Space(dir)
	return diskInfo{id: filepath.VolumeName(dir), size: uint64(size), free: uint64(free)}, err
}

func isClockKept() bool { return true }
