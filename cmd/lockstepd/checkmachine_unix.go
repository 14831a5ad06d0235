//go:build unix

package main

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// inspectDisk describes the disk of an existing directory, which this user must be able to write.
func inspectDisk(dir string) (diskInfo, error) {
	if unix.Access(dir, unix.W_OK|unix.X_OK) != nil {
		return diskInfo{}, fmt.Errorf("user %d may not write to %s", os.Getuid(), dir)
	}
	var file unix.Stat_t
	var s unix.Statfs_t
	if err := errors.Join(unix.Stat(dir, &file), unix.Statfs(dir, &s)); err != nil {
		return diskInfo{}, err
	}
	return diskInfo{
		id:   fmt.Sprint(file.Dev),
		size: uint64(s.Blocks) * uint64(s.Bsize), free: uint64(s.Bavail) * uint64(s.Bsize),
		inodes: uint64(s.Files), freeInodes: uint64(s.Ffree),
		unfit: unfitFileSystem(&s),
	}, nil
}
